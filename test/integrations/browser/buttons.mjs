// Presses each button. The arguments are the URL of a journald, how its users
// sign in (none, token or oidc), and their tokens by name as JSON.
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { browser, check, newPage, publish, server, step } from "./browser.mjs";
import { button, confirm, has, openDialog } from "./operator.mjs";

const [kind, tokens] = [process.argv[3], JSON.parse(process.argv[4])];
const admin = kind === "none" ? {} : { Authorization: "Bearer " + tokens.admin };
const read = async (path) => (await fetch(server + path, { headers: admin })).json();
const nameOf = (person) => (kind === "none" ? person : `${kind}:${person}`);
const actor = (person) => kind === "none" && person;

async function until(path, holds) {
  for (;; await setTimeout(50)) {
    const answer = await read(path);
    if (holds(answer)) return answer;
  }
}

async function signIn(person) {
  const page = await newPage(kind === "token" ? { httpCredentials: { username: "any", password: tokens[person] } } : {});
  await page.context().addCookies([{ name: "person", value: person, url: server }]); // for the provider
  await page.goto("/");
  return page;
}

// alice has the role operator for two components only, and bob for their groups.
const pages = { alice: await signIn("alice"), bob: await signIn("bob"), carol: await signIn("carol") };
const reader = kind !== "none" && await signIn("reader");

/** Presses a button, and requires that the reader has none and is refused the same request. */
async function press(person, title, reason, option) {
  const page = pages[person];
  const dialog = await openDialog(page, title, reason, actor(person));
  if (option) await dialog.getByRole("combobox").selectOption(option);
  const sent = page.waitForRequest((r) => r.method() === "POST" && !r.url().includes("dryRun"));
  sent.catch(() => {}); // confirm has the better message
  const outcome = await confirm(dialog);
  if (!reader) return outcome;
  await reader.evaluate(async (to) => (await import("/assets/address.js")).go(to), "./" + new URL(page.url()).search);
  await reader.locator("main:not([aria-busy]) h1").waitFor();
  assert.equal(await reader.locator("[data-order]").count(), 0);
  const request = await sent;
  const refusal = await reader.evaluate(async ([path, body]) =>
    (await import("/assets/api.js")).post(path, body).catch((err) => `${err.status} ${err.message}`),
  [request.url().slice(server.length), request.postDataJSON()]);
  assert.match(refusal, /^403 \w+:reader lacks the right order/, title);
  return outcome;
}

/** Gives an order. If it is in the group bank, carol approves it. It returns the outcome for the asker. */
async function order(person, title, option) {
  const outcome = await press(person, title, "new disks", option);
  if (!pages[person].url().includes("bank") || title.startsWith("Unmute")) {
    assert.match(outcome, /^✓ Done/, title);
    return outcome;
  }
  const [, sequence] = outcome.match(/^Record (\d+) needs the approval/) ?? assert.fail(`${title}: ${outcome}`);
  assert.match(await press("carol", "Approve record " + sequence, "ok"), /^✓ Done/, title);
  const { records } = await read("/v1/events?from=seq:" + sequence);
  const { says } = records.find((r) => r.event?.data?.approves === Number(sequence));
  assert.match(says, new RegExp(`^${nameOf("carol")} approved .*: ok \\(asked by ${nameOf(person)}: new disks\\)$`));
  return outcome;
}

for (const group of ["shop", "bank"]) {
  const { alice, bob } = pages;
  const path = (component) => `/v1/groups/${group}/components/${component}`;
  const settled = (component, former) => until(path(component), (c) => c.phase === "confirmed" && c.term.candidate !== former &&
    c.chances.some((one) => one.candidate !== c.term.candidate && !one.obstacles?.length));
  const holderOf = async (component, former) => (await settled(component, former)).term.candidate;

  await step(alice, `${group}: transfer`, async () => {
    const holder = await holderOf("web");
    await alice.goto(`/?group=${group}&component=web`);
    await order("alice", `Transfer ${group}/web`);
    await holderOf("web", holder);
    if (kind !== "none") assert.equal(await button(alice, "Pause group " + group).count(), 0);
  });

  await step(bob, `${group}: drain, include, exclude, pause, resume and the group's mute`, async () => {
    const holder = await holderOf("web");
    await bob.goto(`/?group=${group}`);
    await order("bob", "Drain " + holder);
    for (const component of ["cart", "web"]) { // each approval allows one further step
      if (await holderOf(component) !== holder) continue;
      await order("bob", "Drain " + holder);
      await holderOf(component, holder);
    }
    assert.equal((await read(`/v1/events?group=${group}&kind=exclude`)).records.length, group === "bank" ? 2 : 1);
    for (const verb of ["Include", "Exclude"]) await order("bob", `${verb} ${holder}`);
    for (const verb of ["Pause", "Resume", "Mute", "Extend mute", "Unmute"]) await order("bob", `${verb} group ${group}`);
  });
}

for (const group of ["shop-old", "bank-old"]) {
  const { alice } = pages;
  const path = `/v1/groups/${group}/components/web`;
  const term = { group, component: "web", candidate: "old-1", session: "1" };

  await step(alice, `${group}: a longer mute keeps its alert, and a dead service is forgotten`, async () => {
    await publish([{ kind: "grant", ...term }, { kind: "confirm", ...term, address: "http://old-1" }], admin);
    await until("/v1/groups/" + group, (g) => g.configured);
    await alice.goto(`/?group=${group}&component=web`);
    await order("alice", `Mute ${group}/web`, "1 hour");
    const asker = `${nameOf("alice")}: new disks`;
    await has(alice.getByRole("list", { name: "Muted" }), group === "bank-old" ? `by ${nameOf("carol")}: ok (asked by ${asker})` : asker);
    await publish([{ kind: "revoke", ...term, reason: "lost" }], admin);
    const before = await until(path, (c) => c.alerts?.length);
    await order("alice", `Extend mute ${group}/web`, "15 minutes");
    const after = await read(path);
    assert.equal(Date.parse(after.mute.until) - Date.parse(before.mute.until), 15 * 60_000);
    assert.ok(after.alerts.every((alert) => alert.mutedBy));
    assert.deepEqual((await read(`/v1/events?group=${group}&kind=unmute`)).records, []);
    await order("alice", `Unmute ${group}/web`);
    await order("alice", `Forget ${group}/web`);
    await until(path, (c) => !c.alerts?.length);
  });
}

await step(pages.carol, "reject", async () => {
  const [, sequence] = (await press("bob", "Pause group bank", "new disks")).match(/^Record (\d+)/);
  assert.match(await press("carol", "Reject record " + sequence, "not today"), /^✓ Done/);
  assert.deepEqual((await read("/v1/approvals")).approvals, []);
});

await step(pages.bob, "the user of a token learns how to sign out", async () => {
  assert.equal(await button(pages.bob, "Sign out…").count(), Number(kind === "token"));
  if (kind !== "token") return;
  await button(pages.bob, "Sign out…").click();
  await has(pages.bob, /your token .* close all of its windows/);
  await check(pages.bob, "token", [390, "dark"]);
});

await browser.close();
