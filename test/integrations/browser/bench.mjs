// Measures a view, and prints the medians as JSON. The arguments are the URL of
// a journald and the view, see bench_test.go.
import { browser, newPage, publish } from "./browser.mjs";

const isTimeline = process.argv[3] === "timeline";
const runs = 5;
const page = await newPage();

/** Returns the time from the navigation to the frame after a condition. */
async function timeUntil(page, condition, argument) {
  await page.waitForFunction(condition, argument);
  return page.evaluate(() => new Promise((done) => requestAnimationFrame(() => done(performance.now()))));
}

/** Returns the frames a second while each frame moves the view. */
const frameRate = (page, movement) => page.evaluate(async (movement) => {
  const frames = movement ? 120 : 30;
  const track = document.querySelector(".lanes .track");
  const began = await new Promise(requestAnimationFrame);
  let now;
  for (let i = 0; i < frames; i++) {
    if (movement === "scroll") scrollBy(0, 100);
    if (movement === "drag") track.dispatchEvent(new PointerEvent("pointermove", { bubbles: true, pointerId: 1, clientX: 900 + (i % 30) * 3 }));
    now = await new Promise(requestAnimationFrame);
  }
  return (1000 * frames) / (now - began);
}, movement);

async function measure(run) {
  await page.goto("/livez");
  await page.goto(isTimeline ? "/?view=timeline&from=-1d" : "/", { waitUntil: "commit" });
  const first = await timeUntil(page, () => document.querySelector(".plot canvas")?.width || document.querySelector(".components td"));
  const all = await timeUntil(page, (n) => document.querySelectorAll(".lanes li, .components tbody tr").length === n, isTimeline ? 200 : 5000);
  await page.waitForTimeout(1000);
  const idle = await frameRate(page);

  const candidate = `next-${run}-${Date.now()}`;
  const sent = await page.evaluate(() => performance.now());
  const term = { group: "group-00", component: "job-0000", candidate, session: candidate };
  await publish([{ kind: "grant", ...term }, { kind: "confirm", ...term, address: "http://next" }]);
  const shown = await timeUntil(page, (text) => document.querySelector(".lanes li, .components tbody tr").textContent.includes(text), candidate);

  if (isTimeline) {
    await page.locator(".lanes .track").first().hover();
    await page.mouse.down();
  }
  const fps = await frameRate(page, isTimeline ? "drag" : "scroll");
  await page.waitForFunction(() => scrollY > 10_000 || location.search.includes("to=")); // it has moved
  await page.mouse.up();
  return { "first-ms": first, "all-ms": all, "update-ms": shown - sent, fps, "x-idle": fps / idle };
}

const results = [];
for (let run = 0; run < runs; run++) results.push(await measure(run));
const median = (unit) => results.map((r) => r[unit]).sort((a, b) => a - b)[runs >> 1];
console.log(JSON.stringify(Object.fromEntries(Object.keys(results[0]).map((unit) => [unit, median(unit)]))));
await browser.close();
