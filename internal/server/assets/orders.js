// @ts-check
// Plans and sends the requests of an order. A drain is an exclusion, and then a
// transfer of each component that the candidate leads.
import { componentPath, get, groupPath, post, readGroups, Refusal } from "./api.js";
import { exact } from "./time.js";

/**
 * @typedef {object} Subject
 * @property {"transfer" | "drain" | "exclude" | "include" | "pause" | "resume" | "mute" | "unmute" | "forget" | "approve" | "reject"} kind
 * @property {string} group
 * @property {string} [component]
 * @property {string} [candidate]
 * @property {string} [session] of the last leader, so that a forget can't hit its successor
 * @property {string} [mutedUntil] the end of the mute that a new one extends
 * @property {import("./api.js").Chance[]} [chances] the choices of a transfer
 * @property {number} [sequence] of the order to approve or reject
 * @property {string} [summary] of that order
 */
/** @typedef {{reason: string, actor?: string, to?: string, force?: boolean, until?: string}} Input */
/**
 * @typedef {object} DryRun
 * @property {number} asOf
 * @property {string} verdict
 * @property {string} says
 * @property {string[]} [warnings]
 * @property {string} [reason]
 * @property {string} [remedy]
 * @property {string} [advice]
 * @property {{says: string, component?: string}[]} decided
 * @property {{component: string, holder?: string, next?: string}[]} prospects
 */
/** @typedef {Subject & {input: Input, id: string, dryRun?: DryRun, isDone?: boolean}} Step */

/**
 * Returns a step. Its id lets it be repeated without a second effect.
 * @param {Subject} subject
 * @param {Input} input
 * @returns {Step}
 */
const newStep = (subject, input) => ({ ...subject, input, id: crypto.getRandomValues(new Uint32Array(4)).join("-") });

/**
 * @param {Step} step
 * @param {string} query
 */
function send({ kind, group, component, candidate, session, sequence, input, id }, query) {
  if (sequence) return post(`/v1/approvals/${sequence}/${kind}?${query}`, { ...input, id });
  const path = component ? componentPath(group, component) : groupPath(group);
  if (kind === "forget") return post(`${path}/withdraw?${query}`, { ...input, ends: true, session, id });
  return post(`${path}/${kind}?${query}`, { ...input, candidate, id });
}

/**
 * Returns the components that the candidate of a drain leads.
 * @param {Subject} subject
 * @param {AbortSignal} signal
 */
async function ledBy({ group, candidate }, signal) {
  const rows = (await readGroups({ group, candidates: "none" }, signal)).groups.get(group)?.components ?? [];
  return rows.filter((row) => row.candidate === candidate).map((row) => row.component);
}

/**
 * @param {Subject} subject
 * @param {AbortSignal} signal
 */
const isExcluded = async ({ group, candidate }, signal) =>
  (await readGroups({ group, candidates: "living" }, signal)).groups.get(group)?.candidates.some((k) => k.name === candidate && k.excluded);

/**
 * Throws if the step would shorten a mute. A mute replaces the one before it,
 * which somebody else may have given since the dialog was opened.
 * @param {Step} step
 * @param {AbortSignal} signal
 */
export async function protectLaterMute({ kind, group, component, input }, signal) {
  if (kind !== "mute") return;
  /** @type {import("./api.js").Groups} */
  const { groups: [found] } = await get("/v1/groups", { group, component, limit: 1 }, signal);
  const mute = component ? found?.components[0] && ownMute(found, found.components[0]) : found?.mute;
  if (mute && Date.parse(mute.until) > Date.parse(input.until ?? "")) {
    const detail = `meanwhile ${mute.actor} has muted it until ${exact(Date.parse(mute.until))}, and this order would shorten that`;
    throw new Refusal(409, detail, "later-mute");
  }
}

/**
 * Returns the mute of a component, unless it is that of its group.
 * @param {import("./api.js").Group} group
 * @param {import("./api.js").Row} row
 */
export const ownMute = (group, row) => (row.mute?.sequence === group.mute?.sequence ? undefined : row.mute);

/**
 * Returns the steps of an order, each with its dry run. It stores nothing.
 * @param {Subject} subject
 * @param {Input} input
 * @param {AbortSignal} signal
 */
export async function plan(subject, input, signal) {
  const isDrain = subject.kind === "drain";
  const steps = [newStep(isDrain ? { ...subject, kind: "exclude" } : subject, input)];
  for (const component of isDrain ? await ledBy(subject, signal) : []) {
    steps.push(newStep({ kind: "transfer", group: subject.group, component }, { ...input, until: undefined }));
  }
  for (const step of steps) {
    signal.throwIfAborted();
    await protectLaterMute(step, signal);
    step.dryRun = await send(step, "dryRun=true");
  }
  // After the approval of its exclusion, a drain must not ask for that again.
  if (steps.length > 1 && steps[0].dryRun?.verdict === "pending" && await isExcluded(subject, signal)) steps.shift();
  return steps;
}

/**
 * Sends the steps that are not done yet, and waits for each. It returns the
 * outcome, and the last record that belongs to it.
 * @param {Subject} subject
 * @param {Step[]} steps
 * @param {AbortSignal} signal
 * @returns {Promise<{isDone: boolean, text: string, asOf: number, warnings?: string[]}>}
 */
export async function carryOut(subject, steps, signal) {
  const isDrain = subject.kind === "drain";
  let answer;
  for (const step of steps.filter((one) => !one.isDone)) {
    if (isDrain && step.component) { // it may have moved along with another one
      const { term } = await get(componentPath(step.group, step.component), {}, signal);
      if (term?.candidate !== subject.candidate) continue;
    }
    answer = await send(step, step.sequence ? "" : "wait=done&timeout=50s"); // proxies often wait 60 s
    if (answer.verdict === "pending") {
      const rest = isDrain ? " Drain again after the approval." : "";
      return { isDone: false, text: `Record ${answer.sequence} ${answer.reason}.${rest}`, asOf: answer.sequence, warnings: answer.warnings };
    }
    step.isDone = true;
  }
  const asOf = answer?.asOf ?? Infinity;
  if (isDrain) {
    const left = await ledBy(subject, signal);
    const text = left.length ? `still leads ${left.join(", ")}. Drain it again.` : "is excluded and leads nothing.";
    return { isDone: !left.length, text: `${subject.candidate} ${text}`, asOf };
  }
  if (subject.kind === "transfer") return { isDone: true, text: `${answer.leader.candidate} leads, and all targets show it.`, asOf };
  const { sequence, verdict, reason, warnings } = answer;
  if (verdict === "duplicate") return { isDone: true, text: "it was so already, and nothing has changed.", asOf, warnings };
  return { isDone: verdict === "applied", text: `record ${sequence} is ${verdict}${reason ? ": " + reason : ""}.`, asOf, warnings };
}
