// Uses the page while a cluster loses its active member. The arguments are the
// URL of a member that stays, and the URL, name and process id of the active one.
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { browser, newPage, server, step } from "./browser.mjs";
import { confirm, has, openDialog } from "./operator.mjs";

const [lostURL, lostName, lostPID] = process.argv.slice(3);
const web = "/?group=shop&component=web";
const [page, lost] = [await newPage(), await newPage({ baseURL: lostURL })];

/** Waits until a standby can take over from a working leader, and returns the leader. */
async function settledLeader() {
  for (;; await setTimeout(50)) {
    const { phase, term, chances } = await (await fetch(server + "/v1/groups/shop/components/web")).json();
    if (phase === "confirmed" && chances.some((one) => one.candidate !== term.candidate && !one.obstacles?.length)) return term.candidate;
  }
}

async function targetsShow(tab, leader) {
  for (const name of [/^znode/, /^lease/]) {
    const row = tab.getByRole("region", { name: "Where it is shown" }).getByRole("row", { name });
    await row.filter({ hasText: `http://${leader}:8080` }).filter({ hasText: /in.sync/i }).waitFor();
  }
}

const first = await settledLeader();
await step(page, "both members show the leader in both targets", async () => {
  for (const tab of [page, lost]) {
    await tab.goto(web);
    await targetsShow(tab, first);
  }
});

await step(lost, "the page of the lost member says that it is out of date", async () => {
  process.kill(Number(lostPID), "SIGKILL");
  await has(lost, "Out of date");
  await has(lost, /No connection since/);
});

await step(page, "the other page tells of the loss, and a transfer reaches both targets", async () => {
  for (; ; await setTimeout(50)) {
    const { records } = await (await fetch(server + "/v1/events?kind=takeover")).json();
    if (records && records.at(-1).event.data.instance !== lostName) break;
  }
  await settledLeader();
  await has(page, "● Live");
  const outcome = await confirm(await openDialog(page, "Transfer shop/web", "new disks", "alice"));
  const [, next] = outcome.match(/Done: (\S+) leads/) ?? assert.fail(outcome);
  assert.notEqual(next, first);
  await targetsShow(page, next);
  await page.getByRole("link", { name: "Overview" }).click();
  await has(page.getByRole("region", { name: "Needs a look" }), lostName);
  console.log(next);
});

await browser.close();
