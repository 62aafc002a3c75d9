// @ts-check
// Shows the server's sentences and names, which are exact, in the form for a reader.
import { h, printable } from "./dom.js";
import { exact } from "./time.js";

/**
 * Leaves four digits of the UUID in the ids of client-go's electors, as the command line does.
 * @param {string} text
 */
export const shortID = (text) => text.replace(/(_[0-9a-f]{4})[0-9a-f]{4}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, "$1");

/**
 * Returns the name of a candidate. If that is shortened, the whole id is its title.
 * @param {string} id
 */
export const holder = (id) => h("bdi", { title: shortID(id) !== id && id }, printable(shortID(id)));

/**
 * Returns a sentence with short names, and with its times in the zone of the page.
 * A suggested command is shown as code and left unchanged, so that it can be pasted.
 * @param {string} text
 */
export const sentence = (text) => h("bdi", {}, text.split(/`(journald [^`]*)`/).map((part, i) => (i % 2 ? h("code", {}, printable(part))
  : printable(shortID(part).replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (time) => (Date.parse(time) ? exact(Date.parse(time)) : time))))));
