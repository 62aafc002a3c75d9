// Signs in and out at a real Keycloak, for a test in ../interop. The argument is the URL of a journald.
import assert from "node:assert/strict";
import { browser, newPage, newTab, server, step } from "./browser.mjs";
import { button, has, isSignedOut } from "./operator.mjs";

const page = await newPage();
const status = server + "/?view=status";

await step(page, "alice signs in, and signs out of two tabs", async () => {
  await page.goto(status);
  await page.locator("#username").fill("alice");
  await page.locator("#password").fill("pw");
  await page.keyboard.press("Enter");
  await has(page, "oidc:alice@example.org");
  assert.equal(page.url(), status);
  const other = await newTab(page.context());
  await other.goto(server + "/");
  await button(other, "Sign out").click();
  await Promise.all([page, other].map(isSignedOut));
  assert.equal(await page.evaluate(async () => (await fetch("./v1/groups")).status), 401);
});

await step(page, "Keycloak has its own session, and asks for no password", async () => {
  await page.getByRole("link", { name: "Sign in" }).click();
  await has(page, "oidc:alice@example.org");
  assert.equal(page.url(), status);
});

await browser.close();
