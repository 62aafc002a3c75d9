// Works while journald elects it: node candidate.mjs GROUP COMPONENT NAME
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";

const [group, component, name] = process.argv.slice(2);
if (!name) throw new Error("usage: node candidate.mjs GROUP COMPONENT NAME");
const servers = (process.env.JOURNALD_SERVER ?? "http://127.0.0.1:8086").split(",");
const tokenFile = process.env.JOURNALD_TOKEN_FILE;
const me = { candidate: name, incarnation: randomUUID() };
let epoch = 0, workingFor = 0, deadline = 0, killAt = 0, stopped = false, done = false; // workingFor is the epoch of the running step
const leads = () => performance.now() < deadline && !stopped;

/** May await for any time, but should return soon when leads() turns false. It must leave no work running. */
async function step() {
  console.log(`${(Date.now() / 1000).toFixed(3)} ${name} works in epoch ${workingFor}`);
  // Your work goes here.
}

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

// The watchdog has a thread of its own, since a step may block this one.
const watchdog = new Worker(`let timer;
  require("node:worker_threads").parentPort.on("message", (ms) => {
    clearTimeout(timer);
    if (ms !== null) timer = setTimeout(() => {
      try { require("node:fs").writeSync(2, "exiting, since the step would outlast the lease\\n"); }
      finally { process.kill(process.pid, "SIGKILL"); process.exit(); }
    }, ms);
  });`, { eval: true }).on("exit", () => process.exit(1)); // a container's first process survives its own SIGKILL
const tellWatchdog = () => watchdog.postMessage(workingFor ? killAt - performance.now() : null);

async function campaign(cursor = "", logged = "") {
  while (!done) {
    const sent = performance.now();
    const claimed = sent < deadline ? epoch : workingFor; // 0 lets a standby start
    const answer = await post("campaign", { address: `http://${name}:8080`, cursor, epoch: claimed, waitMs: 1000 });
    if (answer) [cursor, epoch, deadline] = [answer.cursor, answer.epoch, sent + answer.validForMs];
    if (answer?.leads) killAt = sent + 1.4 * answer.validForMs; // the lease ends at 1.5
    tellWatchdog();
    const note = [answer?.reason, answer?.warning].filter(Boolean).join("; ");
    if (note && note !== logged) console.error(note);
    logged = note;
    await sleep(answer?.askAgainInMs ?? 200);
  }
}

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => { stopped = true; });
await new Promise((resolve) => watchdog.once("online", resolve));
void campaign();
for (; !stopped; await sleep(100)) {
  if (!leads()) continue;
  workingFor = epoch;
  tellWatchdog();
  await step(); // an error ends the process without resigning, since other promises may still be at work
  workingFor = 0;
  tellWatchdog();
}
done = true;
for (let i = 0; i < servers.length; i++) if (await post("resign", { reason: "shutdown" })) break;
process.exit();
