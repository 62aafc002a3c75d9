// @ts-check
// States, and the facts that need a look.
import { h } from "./dom.js";
import { age, exact } from "./time.js";
import { sentence } from "./words.js";

/** @typedef {import("./api.js").Row} Row */
/** @typedef {import("./api.js").Group} Group */
/** @typedef {import("./api.js").Candidate} Candidate */
/** @typedef {{bad: boolean, what: string, detail: string, since?: string}} Finding */

/**
 * Returns the observed target that shows a leader, if the journal has no term.
 * @param {Row} row
 */
export const observedTarget = (row) => (row.epoch ? undefined : row.targets?.find((t) => t.leader));

/**
 * Returns the state of the election, whatever the health of its leader.
 * @param {Row} row
 */
export function stateOf(row) {
  if (observedTarget(row)) return "observed";
  if (row.ended) return "ended";
  if (row.unobservedSince) return "unknown";
  if (row.released) return "released";
  if (row.lapsed) return "lapsed";
  return row.phase;
}

/** @type {Record<string, {sign: string, tone: string}>} */
export const states = {
  confirmed: { sign: "●", tone: "good" },
  observed: { sign: "●", tone: "good" },
  "in-sync": { sign: "✓", tone: "good" },
  healthy: { sign: "✓", tone: "good" },
  pass: { sign: "✓", tone: "good" },
  applied: { sign: "✓", tone: "good" },
  reachable: { sign: "●", tone: "good" },
  observing: { sign: "●", tone: "good" },
  away: { sign: "✕", tone: "bad" },
  interrupted: { sign: "✕", tone: "bad" },
  fail: { sign: "✕", tone: "bad" },
  failing: { sign: "✕", tone: "bad" },
  drifted: { sign: "✕", tone: "bad" },
  invalid: { sign: "✕", tone: "bad" },
  granted: { sign: "◐", tone: "wait" },
  withdrawn: { sign: "◐", tone: "wait" },
  unknown: { sign: "?", tone: "wait" },
  vacant: { sign: "✕", tone: "bad" },
  released: { sign: "✕", tone: "bad" },
  lapsed: { sign: "✕", tone: "bad" },
  unhealthy: { sign: "✕", tone: "bad" },
  blind: { sign: "✕", tone: "bad" },
};

/** @param {Row} row */
export const isLeaderless = (row) =>
  states[stateOf(row)]?.tone === "bad" || (stateOf(row) === "confirmed" && Boolean(row.unhealthy && row.leaderlessSince));

/**
 * Returns the facts about a component that need a look, the worst first.
 * @param {Row} row
 */
export function findingsOf(row) {
  /** @type {Finding[]} */
  const all = [];
  const state = stateOf(row);
  if (isLeaderless(row)) {
    const details = /** @type {Record<string, string>} */ ({
      released: `${row.candidate} has stopped`, lapsed: `the lease of ${row.candidate} has expired`,
      vacant: row.lastHolder ? `last held by ${row.lastHolder}` : "",
    });
    const alert = row.alerts?.find((a) => a.name === "NoLeader");
    const bad = !["released", "finished", "abandoned"].includes(row.vacancy ?? "");
    all.push({ bad, what: "No leader", detail: alert?.reason ?? details[state] ?? "", since: row.leaderlessSince ?? alert?.since });
  }
  if (row.unhealthy) all.push({ bad: true, what: "Unhealthy leader", detail: `${row.candidate} is unhealthy: ${row.unhealthy}` });
  if (row.unfitStandbys) all.push({ bad: false, what: "Unhealthy standby", detail: row.unfitStandbys });
  if (row.unobservedSince) {
    const cause = row.unobservedReason ?? "the election can't be observed";
    all.push({ bad: false, what: "Not observed", detail: `${cause}, so the leader is unknown`, since: row.unobservedSince });
  }
  for (const alert of row.alerts ?? []) {
    if (alert.name === "NoLeader" && isLeaderless(row)) continue;
    all.push({ bad: true, what: alert.name, detail: alert.reason, since: alert.since });
  }
  if (row.yield && !row.alerts?.some((a) => a.name === "YieldIgnored")) {
    const to = row.yield.to ? ` for ${row.yield.to}` : "";
    all.push({ bad: false, what: "Told to step down", detail: `${row.candidate} still leads, and was told to step down${to}: ${row.yield.reason}`, since: row.yield.since });
  }
  for (const target of row.targets ?? []) {
    if (target.state === "in-sync" || target.state === "observed") continue;
    const says = targetTexts[target.state] ?? target.state;
    all.push({ bad: target.state !== "pending", what: `Target ${target.name}`, detail: says + (target.error ? ": " + target.error : "") });
  }
  return all;
}

/** @type {Record<string, string>} */
const targetTexts = {
  pending: "is not written yet",
  failing: "can't be written",
  drifted: "shows something else",
  unknown: "may show something else",
};

/**
 * Returns the facts about a group itself that need a look.
 * @param {Group} group
 */
export function groupFindings(group) {
  /** @type {Finding[]} */
  const all = (group.alerts ?? []).map((a) => ({ bad: true, what: a.name, detail: a.reason, since: a.since }));
  if (group.paused) {
    const until = group.pausedTill ? "until " + exact(Date.parse(group.pausedTill)) : "until somebody resumes it";
    all.push({ bad: false, what: "Paused", detail: `no failover ${until}` });
  }
  return all;
}

/**
 * Returns the reasons for which a candidate can't be elected.
 * @param {Candidate} k
 */
export function candidateRemarks(k) {
  const until = (/** @type {string | undefined} */ at) => (at ? " until " + exact(Date.parse(at)) : "");
  return [
    !k.joined && "not joined",
    k.lapsed && "lapsed",
    k.excluded && "excluded" + until(k.excludedUntil),
    k.heldDown && "held down" + until(k.heldDownUntil),
    k.silentSince && "silent since " + exact(Date.parse(k.silentSince)),
    k.yields?.length && "told to step down in " + k.yields.join(", "),
    k.stopping?.length && "has not reported that it stopped " + k.stopping.join(", "),
    k.failures && `${k.check} failed ${k.failures}×: ${k.reason}`,
  ].filter((text) => typeof text === "string");
}

/** @param {string} state of a component, a target, a candidate or a record */
export function badge(state) {
  const { sign, tone } = states[state] ?? { sign: "◐", tone: "wait" };
  return h("span", { class: "badge " + tone }, h("span", { "aria-hidden": true }, sign + " "), state);
}

/** @param {Row} row */
export function healthBadge(row) {
  if (row.unhealthy) return badge("unhealthy");
  return row.healthy && !row.unobservedSince ? badge("healthy") : h("span", { class: "faint" }, row.candidate ? "not known" : "–");
}

export const observedMark = () => h("small", { class: "observed", title: "journald only reads this election" }, "observed only");

/**
 * @param {Finding} finding
 * @param {HTMLElement} [subject] a link to its component or group
 */
export const findingItem = (finding, subject) =>
  h("li", { "data-key": `${subject?.textContent} ${finding.what}`, class: finding.bad ? "bad" : "wait" },
    h("span", { class: "sign", "aria-hidden": true }, finding.bad ? "✕" : "!"),
    h("div", {}, h("b", {}, finding.what), " ", subject, finding.since && h("small", {}, " for ", age(finding.since)),
      finding.detail && h("p", {}, sentence(finding.detail))));

/** @param {import("./api.js").Obstacle} o */
export function obstacleText(o) {
  const title = { fail: "unhealthy", unknown: "health unknown", leads: "leads already" }[o.name] ?? o.name.replaceAll("-", " ");
  return title + (o.until ? " until " + exact(Date.parse(o.until)) : "") + (o.detail ? ": " + o.detail : "");
}
