// What an operator does on the page.
import assert from "node:assert/strict";

export const button = (page, name) => page.getByRole("button", { name, exact: true });
export const has = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor();

/** Presses a button, and fills in its dialog. actor is for a journald without identities. */
export async function openDialog(page, title, reason, actor) {
  await button(page, title).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill(reason);
  if (actor) await dialog.getByLabel("Your name").fill(actor);
  else assert.equal(await dialog.getByLabel("Your name").count(), 0);
  return dialog;
}

/** Confirms a dialog, after its dry run. It returns the outcome, and closes the dialog. */
export async function confirm(dialog) {
  const submit = dialog.locator("[type=submit]");
  await button(dialog, "Dry run").click();
  await has(dialog, /would be|Not done/);
  assert.notEqual(await submit.textContent(), "Dry run", await dialog.innerText());
  await submit.click();
  const outcome = await dialog.getByRole("status").filter({ hasText: /^(?!In progress)./ }).textContent();
  await button(dialog, "Close").click();
  await dialog.waitFor({ state: "detached" });
  return outcome;
}

/** Waits until a tab is signed out, and requires that it shows nothing else. */
export async function isSignedOut(page) {
  await has(page, "You are signed out");
  await page.locator("dialog").waitFor({ state: "detached" });
  assert.equal(await page.title(), "Signed out · journald");
  assert.match(await page.locator("body").innerText(), /^journald\s+You are signed out\s+You have signed out[^\n]*\s+Sign in$/);
}
