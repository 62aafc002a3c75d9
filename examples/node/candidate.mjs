// Works while journald elects it: node candidate.mjs GROUP COMPONENT NAME
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const [group, component, name] = process.argv.slice(2);
if (!name) throw new Error("usage: node candidate.mjs GROUP COMPONENT NAME");
const servers = (process.env.JOURNALD_SERVER ?? "http://127.0.0.1:8086").split(",");
const tokenFile = process.env.JOURNALD_TOKEN_FILE;
const me = { candidate: name, incarnation: randomUUID() };
let cursor = "", logged = "", epoch = 0, deadline = 0, stopped = false;

/** @param {string} route @param {object} [fields] */
async function post(route, fields) {
  const url = `${servers[0]}/v1/groups/${group}/components/${component}/${route}`;
  try {
    const headers = new Headers({ "Content-Type": "application/json" });
    if (tokenFile) headers.set("Authorization", `Bearer ${readFileSync(tokenFile, "utf8").trim()}`);
    const body = JSON.stringify({ ...me, ...fields });
    const response = await fetch(url, { method: "POST", headers, body, signal: AbortSignal.timeout(2500) });
    if (!response.ok) throw new Error(await response.text());
    return await response.json();
  } catch (error) {
    console.error(url, String((error instanceof Error && error.cause) || error));
    servers.push(...servers.splice(0, 1));
  }
}

setInterval(() => { // one short, synchronous step of your work
  if (!stopped && performance.now() < deadline) console.log(`${(Date.now() / 1000).toFixed(3)} ${name} works in epoch ${epoch}`);
}, 100);

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, async () => {
  stopped = true;
  for (let i = 0; i < servers.length; i++) if (await post("resign")) break;
  process.exit();
});

while (!stopped) {
  const sent = performance.now();
  const answer = await post("campaign", { address: `http://${name}:8080`, cursor, epoch: sent < deadline ? epoch : 0, waitMs: 1000 });
  if (answer) [cursor, epoch, deadline] = [answer.cursor, answer.epoch, sent + answer.validForMs];
  const note = [answer?.reason, answer?.warning].filter(Boolean).join("; ");
  if (note && note !== logged) console.error(note);
  logged = note;
  await sleep(answer?.askAgainInMs ?? 200);
}
