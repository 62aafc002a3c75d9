// @ts-check
// Times and durations as text.
import { place } from "./address.js";
import { now } from "./clock.js";
import { h } from "./dom.js";

const second = 1000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;
const units = /** @type {const} */ ({ s: second, m: minute, h: hour, d: day, w: 7 * day });

/** The moment that the page shows, if it is in the past. */
let shownMoment = 0;

/** @param {number} at milliseconds, or 0 for the present */
export function showMoment(at) {
  shownMoment = at;
}

/** Returns the moment that the page shows. */
export const moment = () => shownMoment || now();

/**
 * Returns a duration as short text, such as 2 min or 3 h 5 min.
 * @param {number} length milliseconds
 */
export function duration(length) {
  if (length < second) return Math.max(0, Math.round(length)) + " ms";
  if (length < minute) return Math.floor(length / second) + " s";
  if (length < 10 * minute) return parts(length, minute, "min", second, "s");
  if (length < hour) return Math.floor(length / minute) + " min";
  if (length < day) return parts(length, hour, "h", minute, "min");
  return parts(length, day, "d", hour, "h");
}

/**
 * Returns a duration to the second, such as 1 h 10 min 59 s.
 * @param {number} length milliseconds
 */
export function fullDuration(length) {
  if (length < minute) return duration(length);
  return Object.entries({ d: length / day, h: (length % day) / hour, min: (length % hour) / minute, s: (length % minute) / second })
    .filter(([, n]) => n >= 1).map(([unit, n]) => `${Math.floor(n)} ${unit}`).join(" ");
}

/**
 * @param {number} length
 * @param {number} large
 * @param {string} largeName
 * @param {number} small
 * @param {string} smallName
 */
function parts(length, large, largeName, small, smallName) {
  const rest = Math.floor((length % large) / small);
  return Math.floor(length / large) + " " + largeName + (rest ? ` ${rest} ${smallName}` : "");
}

const fields = /** @type {const} */ ({ day: "numeric", month: "short", hour: "2-digit", minute: "2-digit", second: "2-digit", timeZoneName: "short" });
const formats = [undefined, "UTC"].map((timeZone) => ({
  thisYear: new Intl.DateTimeFormat("en-GB", { ...fields, timeZone }),
  otherYear: new Intl.DateTimeFormat("en-GB", { ...fields, timeZone, year: "numeric" }),
}));

/** Reports whether the zone of the page is UTC, and not that of the browser. */
export const isUTC = () => place().zone === "utc";

/**
 * Returns the milliseconds by which the zone of the page is behind UTC.
 * @param {number} at
 */
export const zoneOffset = (at) => (isUTC() ? 0 : new Date(at).getTimezoneOffset() * minute);

/** @param {number} at */
const wallClock = (at) => new Date(at - zoneOffset(at));

/**
 * Returns a time in the one form of the page: in its zone, to the second.
 * If it is typed in again, it is thus slightly before its event.
 * @param {number} at
 */
export function exact(at) {
  const { thisYear, otherYear } = formats[Number(isUTC())];
  return (wallClock(at).getUTCFullYear() === wallClock(now()).getUTCFullYear() ? thisYear : otherYear).format(at);
}

/**
 * Returns a time as people type it, see parseMoment.
 * @param {number} at
 */
export const typedTime = (at) => wallClock(at).toISOString().slice(0, 19).replace("T", " ");

/** @param {number} months from the present one */
export function startOfMonth(months) {
  const today = wallClock(now());
  return parseMoment(formatTime(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() + months)).slice(0, 7));
}

/**
 * Returns an element with the age of a time. The exact time is its title.
 * @param {string | undefined} time RFC 3339
 */
export function age(time) {
  if (!time) return null;
  const at = Date.parse(time);
  return h("time", { datetime: time, title: `${exact(at)} = ${time}` }, ageText(at));
}

/** @param {number} at */
const ageText = (at) => (moment() - at < second ? "0 s" : duration(moment() - at));

/** Renews the ages on the page. */
export function renewAges() {
  for (const element of document.querySelectorAll("time")) {
    if (element.checkVisibility?.({ contentVisibilityAuto: true }) === false) continue;
    const text = ageText(Date.parse(element.dateTime));
    if (element.textContent !== text) element.textContent = text;
  }
}

/**
 * Returns the milliseconds of a time as in the API: RFC 3339, or a duration
 * before now such as -15m. It returns NaN for other text.
 * @param {string} text
 */
export function parseTime(text) {
  const before = /^-(\d+(?:\.\d+)?)([smhdw])$/.exec(text);
  if (before) return now() - Number(before[1]) * units[/** @type {keyof typeof units} */ (before[2])];
  return /^\d{4}-/.test(text) ? Date.parse(text) : NaN; // Date.parse would take seq:40 for the year 2040
}

/**
 * Returns the text that parseTime reads, without needless digits.
 * @param {number} at
 */
export const formatTime = (at) => new Date(at).toISOString().replace(".000Z", "Z");

/**
 * Converts a typed moment to a position of the API, or returns undefined. A
 * time without a zone is in that of the page, and one without a date is the last such time.
 * @param {string} typed
 */
export function parseMoment(typed) {
  const text = fromExact(typed.trim().toLowerCase().replace(/\s+/g, " "))
    .replace(/^record (?=\d+$)/, "seq:")
    .replace(/^(\d{4})\/(\d\d)\//, "$1-$2-").replace(",", ".").replace(/([+-]\d\d)(\d\d)( [a-z]+)?$/, "$1:$2") // from logs
    .replace(/^\d{4}-\d\d(?= |$)/, "$&-01").replace(/^(yesterday|\d{4}-\d\d-\d\d)(?= utc$|$)/, "$& 00:00");
  if (/^seq:\d+$/.test(text)) return text;
  if (/^-?(\d{1,5} ?(s|m|min|h|d|w) ?){1,2}( ago)?$/.test(text)) {
    const lengths = [...text.matchAll(/(\d+) ?(\w)/g)].map(([, n, unit]) => Number(n) * units[/** @type {keyof typeof units} */ (unit)]);
    return formatTime(now() - lengths[0] - (lengths[1] ?? 0));
  }
  const found = /^(?:(yesterday|\d{4}-\d\d-\d\d)[ t])?(\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?) ?(z|utc|[+-]\d\d:\d\d)?$/.exec(text);
  if (!found) return undefined;
  const [, date, hours, rest, zone = isUTC() ? "z" : ""] = found;
  const on = (/** @type {string} */ d) => Date.parse(`${d}T${hours.padStart(2, "0")}${rest}${zone.replace(/z|utc/, "Z")}`);
  const at = date ? on(date === "yesterday" ? localDate(-1) : date) : [1, 0, -1, -2].map(localDate).map(on).find((t) => t <= now());
  const isDay = !date || date === "yesterday" || new Date(date).toJSON()?.startsWith(date); // not 30 February
  if (!at || !isDay) return undefined;
  const finer = /\.\d{3}(\d{1,6})/.exec(rest)?.[1]; // a record's time has nanoseconds, which a Date drops
  return finer ? new Date(at).toISOString().replace("Z", finer + "Z") : formatTime(at);
}

const monthNames = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/**
 * Rewrites the result of exact with a date in digits and an offset. Other text stays as it is.
 * @param {string} text in lower case
 */
function fromExact(text) {
  const found = /^(\d\d?) ([a-z]{3})t?(?: (\d{4}))?(?:,| at)? (\d\d:\d\d(?::\d\d)?)(?: (\S+))?$/.exec(text);
  if (!found) return text;
  const [, date, month, year = wallClock(now()).getUTCFullYear(), clock, zone = ""] = found;
  const twoDigits = (/** @type {string | number} */ n) => String(n).padStart(2, "0");
  const wall = `${year}-${twoDigits(monthNames.indexOf(month) + 1)}-${twoDigits(date)}t${clock}`;
  const offset = /^gmt(?:([+-])(\d\d?)(:\d\d)?)?$/.exec(zone);
  if (offset) return `${wall}${offset[1] ?? "+"}${twoDigits(offset[2] ?? 0)}${offset[3] ?? ":00"}`;
  // A name such as CET is known only for the browser's zone. It tells which hour is meant when the clocks are put back.
  const asUTC = Date.parse(wall.toUpperCase() + "Z");
  const isMeant = (/** @type {number} */ t) => {
    const shown = formats[0].thisYear.format(t).toLowerCase();
    return parseInt(shown) === Number(date) && shown.includes(" " + clock) && shown.endsWith(" " + zone);
  };
  const at = [-day, day].map((near) => asUTC + new Date(asUTC + near).getTimezoneOffset() * minute).find((t) => t && isMeant(t));
  return at ? formatTime(at).toLowerCase() : wall + zone;
}

/** @param {number} days from today */
function localDate(days) {
  return formatTime(wallClock(now()).getTime() + days * day).slice(0, 10);
}
