// @ts-check
// journald itself: members, copies, size, observers and targets.
import { place } from "./address.js";
import { get } from "./api.js";
import { command } from "./command.js";
import { card, fact, h, name, plural, table, update } from "./dom.js";
import { badge, findingItem } from "./findings.js";
import { age } from "./time.js";

/** @typedef {{name: string, reachable: boolean, active: boolean, version?: string, applied?: number}} Member */
/** @typedef {{name: string, wanted: number, copies: {server: string, state: string, lag?: number}[]}} Stream */
/**
 * @typedef {object} Status
 * @property {string} instance
 * @property {Member[]} members
 * @property {number} [rules]
 * @property {string} [upgrade]
 * @property {string} active
 * @property {string} renewable
 * @property {Stream[]} streams
 * @property {{sequence: number, bytes: number, maxBytes?: number}} [size]
 * @property {{name: string, state: string, since?: string}[]} observers
 * @property {{name: string, kind: string, groups: number, state: string, components: Record<string, number>}[]} targets
 * @property {{name: string, severity: string, detail: string}[]} concerns
 */

const readPause = 2000; // most of the status changes without a record
const notKnown = "not known";

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Status>}
 */
const readStatus = (signal) => get("/v1/status", {}, signal);

/**
 * @param {Status["concerns"]} concerns
 * @returns {import("./findings.js").Finding[]}
 */
const concernFindings = (concerns) => concerns.filter((c) => c.name !== "targets") // they have their own table
  .map((c) => ({ ...c, says: c.detail })).sort((a, b) => a.severity.localeCompare(b.severity));

export class StatusView {
  title = "Status";

  /** @param {import("./page.js").Host} host */
  constructor(host) {
    this.host = host;
    const timer = setInterval(() => document.hidden || host.refresh(), readPause);
    host.signal.addEventListener("abort", () => clearInterval(timer));
  }

  note() {
    return false;
  }

  async read() {
    const s = await readStatus(this.host.signal);
    if (!s.upgrade) document.getElementById("upgrade")?.remove();
    update(this.host.root,
      h("div", { class: "title" }, h("h1", {}, "Status"), h("small", {}, "as ", name(s.instance), " sees it", place().at && " now")),
      s.concerns.length > 0 && h("section", { "aria-label": "Needs a look", "data-key": "concerns" },
        h("ul", { class: "findings" }, concernFindings(s.concerns).map((finding) => findingItem(finding)))),
      card("Journal", h("dl", { class: "facts" },
        fact("Records", s.size?.sequence.toLocaleString("en") ?? notKnown),
        fact("Size", s.size ? bytes(s.size.bytes) : notKnown),
        fact("Room", s.size?.maxBytes ? `${bytes(Math.max(s.size.maxBytes - s.size.bytes, 0))} of ${bytes(s.size.maxBytes)}` : notKnown),
        fact("Rules", s.upgrade ?? (s.rules ? `version ${s.rules}` : notKnown)),
        fact("Leases", { true: "can be renewed", false: "can't be renewed" }[s.renewable] ?? notKnown))),
      card("Members", table(["Member", "State", "Role", "Version", "Applied"], s.members.map((m) => [
        m.name, name(m.name), badge(m.reachable ? "reachable" : "unreachable"), roleOf(m, s),
        name(m.version ?? notKnown), m.applied ?? notKnown,
      ]))),
      card("Copies", table(["Stream", "Copies", "Servers"], s.streams.map(streamRow))),
      s.observers.length > 0 && card("Observers", table(["Observer", "State"], s.observers.map((o) => [
        o.name, name(o.name), [badge(o.state), o.since && h("small", {}, " for ", age(o.since))],
      ]))),
      s.targets.length > 0 && card("Targets", table(["Target", "Kind", "State", "Used by", "Components"], s.targets.map((t) => [
        `${t.name} ${t.kind}`, name(t.name), name(t.kind), badge(t.state), plural(t.groups, "group"),
        Object.entries(t.components).map(([state, n]) => `${n} ${state}`).join(", ") || "–",
      ]))),
      command(["status"], {}));
    return s.size?.sequence;
  }
}

/**
 * @param {Member} m
 * @param {Status} status
 */
function roleOf(m, status) {
  if (m.active) return "active";
  return m.applied !== undefined || (m.reachable && status.active !== "unknown") ? "standby" : notKnown;
}

/**
 * @param {Stream} stream
 * @returns {[string, ...import("./dom.js").Child[]]}
 */
function streamRow({ name: stream, wanted, copies }) {
  if (!copies.length) return [stream, stream, notKnown, "no leader answers"];
  return [stream, stream, `${copies.filter((c) => c.state !== "away").length} of ${Math.max(wanted, copies.length)}`,
    name(copies.map((c) => `${c.server} ${c.state === "away" ? "unreachable" : c.state}${c.lag ? ` (lag ${c.lag})` : ""}`).join(", "))];
}

/** @param {number} n */
function bytes(n) {
  const unit = ["KiB", "MiB", "GiB"].findIndex((_, i) => n < 1024 ** (i + 2));
  return unit < 0 ? `${(n / 1024 ** 4).toFixed(1)} TiB` : `${(n / 1024 ** (unit + 1)).toFixed(1)} ${"KMG"[unit]}iB`;
}
