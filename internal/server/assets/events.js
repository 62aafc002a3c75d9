// @ts-check
// Records as sentences and as a table.
import { momentLink, recordLink } from "./address.js";
import { h, name, table } from "./dom.js";
import { badge } from "./findings.js";
import { exact } from "./time.js";
import { sentence } from "./words.js";

/** @typedef {import("./api.js").JournalRecord} JournalRecord */

/** @param {Record<string, any>} d */
const to = (d) => (d.to ? " to " + d.to : "");

/** @param {Record<string, any>} d */
const until = (d) => (Date.parse(d.until) ? " until " + exact(Date.parse(d.until)) : "");

/**
 * The server has the words for what has happened. These are for orders that wait for an approval.
 * @type {Record<string, (data: Record<string, any>) => string>}
 */
const plans = {
  withdraw: (d) => (d.ends ? "End of the election" : "The leader's address is withdrawn"),
  transfer: (d) => `${d.force ? "Forced transfer" : "Transfer"}${to(d)}`,
  schedule: (d) => `Transfer${to(d)} on ${exact(Date.parse(d.at))}`,
  exclude: (d) => `Exclusion of ${d.candidate}${until(d)}`,
  include: (d) => `Inclusion of ${d.candidate}`,
  pause: (d) => `Pause${until(d)}`,
  resume: () => "End of the pause",
  mute: (d) => `Mute${until(d)}`,
  unmute: () => "End of the mute",
  policy: () => "New policy",
};

/** @param {Pick<JournalRecord, "kind" | "event">} record */
export function describePlan({ kind = "", event }) {
  const data = event?.data ?? {};
  return (plans[kind]?.(data) ?? kind) + (data.reason ? ": " + data.reason : "");
}

/** @param {JournalRecord} record */
export const describe = (record) => sentence(record.says ?? "Not a valid event");

/** @param {JournalRecord} record */
export function senderOf({ kind, event }) {
  if (!kind || typeof event?.source !== "string") return "unknown";
  if (event.principal) return `${event.principal} (verified)`;
  return event.source.startsWith("projector/") ? event.source : `claimed by ${event.data?.actor ?? event.source}`;
}

/** @param {JournalRecord} record */
export const verdictOf = (record) => [badge(record.verdict ?? "unknown"), record.reason && h("small", {}, " ", name(record.reason))];

/**
 * Returns a link to this view right after a record.
 * @param {string} time
 * @param {number} sequence
 */
export const timeLink = (time, sequence) =>
  h("a", { href: momentLink(sequence ? "seq:" + sequence : time), class: "when", title: "Show everything at " + time }, exact(Date.parse(time)));

/** @param {JournalRecord[]} records */
export const eventsTable = (records) => table(["Record", "Time", "Event", "Verdict", "Sender", "Proof"], records.map((r) => [
  r.sequence, h("a", { href: recordLink(r.sequence), class: "when" }, r.sequence), timeLink(r.time, r.sequence),
  describe(r), verdictOf(r), name(senderOf(r)),
  h("a", { href: recordLink(r.sequence), "aria-label": `Check the proof of record ${r.sequence}` }, "Check"),
]));
