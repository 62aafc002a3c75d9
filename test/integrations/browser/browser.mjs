// Chromium, and the journald whose URL is the first argument of the script.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import http from "node:http";
import { createRequire } from "node:module";
import { chromium } from "playwright-core";

export const server = process.argv[2];
export const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--disable-gpu"] });

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const screenshots = process.env.JOURNALD_SCREENSHOTS;
const viewport = { width: 1280, height: 900 };
const errors = [];

/** Returns the first tab of a new browser. */
export const newPage = async (options = {}) => newTab(await browser.newContext({ baseURL: server, viewport, timezoneId: "UTC", ...options }));

export async function newTab(context) {
  const page = await context.newPage();
  page.setDefaultTimeout(180_000);
  page.on("pageerror", (err) => errors.push(err.stack));
  page.on("console", (message) => /Content Security Policy/.test(message.text()) && errors.push(message.text()));
  return page;
}

/** Runs a part of a test. After a failure it prints the text of the page. */
export async function step(page, title, run) {
  console.error(title);
  try {
    await run();
    assert.deepEqual(errors, []);
  } catch (err) {
    console.error(page.url(), errors, await page.locator("body").innerText());
    throw err;
  }
}

/** Returns the words of ordinary length that run over two lines. It runs in the page. */
function brokenWords() {
  const [texts, range, broken] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), new Range(), []];
  for (let text; (text = texts.nextNode());) {
    if (text.parentElement.closest("pre, code, .spoken, .skip, thead") || /\S{40}/.test(text.data)) continue;
    for (const { 0: word, index } of text.data.matchAll(/[A-Za-z]+/g)) {
      range.setStart(text, index);
      range.setEnd(text, index + word.length);
      if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) broken.push(word);
    }
  }
  return broken;
}

/** Fails if the page has an accessibility problem, breaks a word, or is wider than the window. */
export async function check(page, what, layout = [1280, "light"]) {
  const layouts = screenshots ? [390, 1280, 2560].flatMap((width) => [[width, "light"], [width, "dark"]]) : [layout];
  await page.locator("main:not([aria-busy])").waitFor();
  if (!await page.evaluate(() => "axe" in window)) await page.evaluate(axe);
  for (const [width, colorScheme] of layouts) {
    await page.setViewportSize({ ...viewport, width });
    await page.emulateMedia({ colorScheme });
    const found = await page.evaluate(async () => (await axe.run({ preload: false, resultTypes: ["violations"] })).violations
      .flatMap((v) => v.nodes.map((n) => `${v.id}: ${n.html} ${n.failureSummary}`)));
    if (screenshots) await page.screenshot({ path: `${screenshots}/${what}-${width}-${colorScheme}.png`, caret: "initial" });
    assert.deepEqual(found, [], `${what}, ${width} px, ${colorScheme}`);
    const tooWide = await page.evaluate(() => [...document.querySelectorAll("html, dialog, .card")]
      .filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.ariaLabel ?? e.nodeName));
    assert.deepEqual(tooWide, [], `${what}, ${width} px`);
    assert.deepEqual(await page.evaluate(brokenWords), [], `${what}, ${width} px`);
  }
  await page.setViewportSize(viewport);
  await page.emulateMedia({ colorScheme: "light" });
}

/** Publishes events, and returns the sequence of the last one. */
export async function publish(events, headers = {}) {
  const response = await fetch(server + "/v1/events?require=applied&timeout=2m", {
    method: "POST", headers: { "Content-Type": "application/json", ...headers }, body: JSON.stringify(events),
  });
  const answer = await response.json();
  assert.equal(response.status, 201, JSON.stringify(answer));
  return answer.at(-1).sequence;
}

/** A proxy that can refuse connections, or answer in place of the server. */
export class Proxy {
  /** If it is set, it gets the responses in place of the server. */
  fault;
  #server = http.createServer((request, response) => {
    if (this.fault) {
      this.fault(response);
      return;
    }
    const forward = http.request(server + request.url, { method: request.method, headers: { ...request.headers, host: new URL(server).host } }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers);
      response.flushHeaders();
      answer.pipe(response);
    });
    forward.on("error", () => response.destroy());
    response.on("close", () => forward.destroy());
    request.pipe(forward);
  });

  async start(port = 0) {
    await new Promise((done) => this.#server.listen(port, "127.0.0.1", done));
    this.port = this.#server.address().port;
  }

  async stop() {
    const closed = new Promise((done) => this.#server.close(done));
    this.#server.closeAllConnections();
    await closed;
  }

  disconnect() {
    this.#server.closeAllConnections();
  }
}
