// @ts-check
// Commands that show the same as the page.
import { h } from "./dom.js";

/**
 * Returns a command with a button to copy it.
 * @param {string[]} words the command and its arguments
 * @param {Record<string, string | boolean | undefined>} [flags]
 */
export function command([verb, ...operands], flags = {}) {
  const base = location.origin + location.pathname.replace(/\/$/, "");
  const server = base !== "http://127.0.0.1:8086" && base;
  const options = Object.entries(/** @type {typeof flags} */ ({ ...flags, server }))
    .flatMap(([flag, value]) => (!value ? [] : value === true ? ["--" + flag] : ["--" + flag, value]));
  const rest = operands.some((word) => word.startsWith("-")) ? [...options, "--", ...operands] : [...operands, ...options];
  const text = ["journald", verb, ...rest].map(quote).join(" ");
  return h("p", { class: "command" }, h("code", {}, text), h("button", { type: "button", "data-copy": text }, "Copy as command"));
}

/**
 * Quotes a word for sh, bash and zsh, which expands =ls to a path. A terminal acts on
 * control characters before the shell sees the quotes, so such a word becomes a placeholder.
 * @param {string} word
 */
export function quote(word) {
  if (/^(?!=)[\w@%+=:,./-]+$/.test(word)) return word;
  return /\p{Cc}/u.test(word) ? "NAME" : "'" + word.replaceAll("'", "'\\''") + "'";
}

/**
 * Copies the command of a button. Without a secure connection, browsers forbid
 * that: then it selects the text.
 * @param {HTMLElement} button
 */
export async function copy(button) {
  try {
    await navigator.clipboard.writeText(button.dataset.copy ?? "");
    button.textContent = "Copied";
  } catch {
    const text = button.parentElement?.querySelector("code");
    if (text) getSelection()?.selectAllChildren(text);
    button.textContent = "Selected: press Ctrl+C";
  }
  setTimeout(() => { button.textContent = "Copy as command"; }, 2000);
}
