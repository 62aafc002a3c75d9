// @ts-check
// Records as sentences and as a table.
import { momentLink, recordLink } from "./address.js";
import { h, name, table } from "./dom.js";
import { badge } from "./findings.js";
import { exact, short } from "./time.js";

/** @typedef {import("./api.js").JournalRecord} JournalRecord */

/** @param {Record<string, any>} d */
const to = (d) => (d.to ? " to " + d.to : "");

/** @param {Record<string, any>} d */
const until = (d) => (Date.parse(d.until) ? " until " + exact(Date.parse(d.until)) : "");

/** @type {Record<string, (data: Record<string, any>) => string>} */
const sentences = {
  grant: (d) => `${d.candidate} is granted leadership`,
  confirm: (d) => `${d.candidate} confirms ${d.address}`,
  ready: (d) => (d.ready ? "The leader is ready" : "The leader is not ready"),
  release: () => "The holder has stopped its work",
  revoke: (d) => (d.candidate ? `The term of ${d.candidate} ends` : "The term ends"),
  withdraw: () => "The address is withdrawn",
  retry: () => "A confirmation has failed",
  join: (d) => `${d.candidate} joins`,
  leave: (d) => `${d.candidate} leaves`,
  health: (d) => `${d.candidate} ${d.status === "pass" ? "passes" : "fails"} the check ${d.check}`,
  stale: (d) => `${d.candidate} is silent`,
  watch: (d) => (d.gap ? `Observations of ${d.target} may be missing` : `${d.target} shows ${d.entry?.address ?? "nothing"}`),
  push: (d) => `Write to ${d.target}: ${d.outcome}`,
  yield: (d) => `${d.candidate ?? "The holder"} is told to yield${to(d)}`,
  hold: () => "The holder stays",
  alert: (d) => `Alert ${d.name}`,
  clear: (d) => `Alert ${d.name} ends`,
  transfer: (d) => `${d.force ? "Forced transfer" : "Transfer"}${to(d)}`,
  exclude: (d) => `Exclusion of ${d.candidate}${until(d)}`,
  include: (d) => `Inclusion of ${d.candidate}`,
  pause: (d) => `Pause${until(d)}`,
  resume: () => "End of the pause",
  policy: () => "New policy",
  reject: (d) => `The order of record ${d.sequence} is rejected`,
  refusal: (d) => `An order to ${d.order} is refused`,
  takeover: (d) => `The instance ${d.instance} takes over`,
  checkpoint: (d) => `Checkpoint of ${d.treeSize} records`,
};

/** @param {Pick<JournalRecord, "kind" | "event">} record */
export function describe({ kind, event }) {
  if (!kind || !event?.data) return "Not a valid event";
  const reason = event.data.reason ?? event.data.error;
  return (sentences[kind]?.(event.data) ?? kind) + (reason ? ": " + reason : "");
}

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
  h("a", { href: momentLink("seq:" + sequence), class: "when", title: "Show everything at " + time }, short(Date.parse(time)));

/** @param {JournalRecord[]} records */
export const eventsTable = (records) => table(["Record", "Time", "Event", "Verdict", "Sender", "Proof"], records.map((r) => [
  r.sequence, h("a", { href: recordLink(r.sequence), class: "when" }, r.sequence), timeLink(r.time, r.sequence),
  name(describe(r)), verdictOf(r), name(senderOf(r)),
  h("a", { href: recordLink(r.sequence), "aria-label": `Check the proof of record ${r.sequence}` }, "Check"),
]));
