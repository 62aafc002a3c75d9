// Uses the page with identities. The arguments are the URL of a journald, and
// the tokens of an admin, an observer and a reader of shop. The operator of shop signs in.
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { browser, check, newPage, publish, server, step } from "./browser.mjs";

const [admin, observer, team] = process.argv.slice(3).map((token) => ({ Authorization: "Bearer " + token }));
const web = server + "/?group=shop&component=web";
const click = (page, name) => page.getByRole("button", { name, exact: true }).click();
const has = (page, text) => page.getByText(text).first().waitFor();

await publish(["shop", "other"].map((group) => ({ kind: "grant", group, component: "web", candidate: "web-1", session: "1" })), admin);
while (!(await (await fetch(server + "/v1/groups/shop", { headers: admin })).json()).configured) await setTimeout(50);

const operator = await newPage();
await step(operator, "an operator orders in its own group only", async () => {
  await operator.goto(server + "/?group=other&component=web");
  await has(operator, "oidc:admins@example.org (verified)");
  assert.equal(await operator.locator("[data-order]").count(), 0);
  await operator.goto(web);
  await click(operator, "Pause group shop");
  await operator.getByLabel("Reason").fill("maintenance");
  await click(operator, "Dry run");
  await click(operator, "Ask for approval");
  await has(operator, /^Record \d+ needs the approval/);
  await click(operator, "Close");
  await has(operator, "Waiting for approval");
  assert.equal(await operator.getByRole("button", { name: /^Approve/ }).count(), 0);
});

const other = await newPage();
await step(other, "an observer only reads, and an admin approves", async () => {
  await other.setExtraHTTPHeaders(observer);
  await other.goto(web);
  await has(other, "Waiting for approval");
  assert.equal(await other.locator("[data-order]").count(), 0);
  await other.setExtraHTTPHeaders(admin);
  await other.goto(server + "/");
  await has(other, "Pause: maintenance");
  await check(other, "approval");
  await click(other, /^Approve record/);
  await other.getByLabel("Reason").fill("agreed");
  await click(other, "Dry run");
  await click(other, "Approve now");
  await has(other, "Done");
});

await step(other, "a team sees its own group, live and in the past", async () => {
  await other.setExtraHTTPHeaders(team);
  const { sequence } = await (await fetch(server + "/v1/groups", { headers: admin })).json();
  for (const address of ["/?at=seq:" + sequence, "/?view=timeline", "/"]) {
    await other.goto(server + address);
    await other.locator("main:not([aria-busy])").getByText("shop").first().waitFor();
    assert.doesNotMatch(await other.locator("main").innerText(), /\bother\b|can't be shown/);
  }
  await publish([{ kind: "grant", group: "shop", component: "cart", candidate: "cart-1", session: "1" }], admin);
  await has(other, "cart-1");
});

await step(operator, "the pause is in effect, and the operator signs out", async () => {
  await has(operator, "Resume group");
  await click(operator, "Sign out");
  await has(operator, "You are signed out");
  assert.equal(await operator.evaluate(async () => (await fetch("./v1/groups")).status), 401);
  await operator.getByRole("link", { name: "Sign in" }).click();
  await has(operator, "Resume group");
  assert.equal(operator.url(), web);
  await has(operator, "--server " + server);
  await operator.getByRole("link", { name: "Overview" }).click();
  await operator.waitForURL(server + "/");
});

await browser.close();
