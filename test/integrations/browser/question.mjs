// Answers "who led the scheduler at that time, and why did it change?" at the
// pace of a person, and prints the seconds as JSON. The arguments are the URL of
// a journald and the time, see bench_test.go.
import { browser, newPage } from "./browser.mjs";

// Milliseconds for each action, after the keystroke-level model.
const [think, point, click, key, moveHand] = [1350, 1100, 200, 280, 400];

const page = await newPage();
let paused = 0;

async function pause(ms) {
  paused += ms;
  await page.waitForTimeout(ms);
}

/** Finds and reads an element. It must be in sight without scrolling. */
async function read(locator) {
  await locator.waitFor();
  const { y, height } = await locator.boundingBox();
  if (y < 0 || y + height > page.viewportSize().height) throw new Error(`${locator} is out of sight`);
  await pause(think);
}

async function choose(locator) {
  await read(locator);
  await pause(point + click);
  await locator.click();
}

const began = performance.now();
await page.goto("/");
await choose(page.getByPlaceholder("03:12"));
await pause(moveHand);
for (const name of [...process.argv[3], "Enter"]) {
  await pause(key);
  await page.keyboard.press(name);
}
await pause(moveHand);
await read(page.getByRole("row", { name: "scheduler" }).getByText("node-1").first());
await choose(page.getByRole("link", { name: "scheduler", exact: true }));
await read(page.getByText(/node-1 stepped down: .*unhealthy.* node-2 took over/));
await choose(page.getByRole("link", { name: "Show why" }));
await read(page.getByRole("region", { name: "Why" }).getByText("no space left on device").first());

const took = performance.now() - began;
console.log(JSON.stringify({ "answer-s": took / 1000, "page-s": (took - paused) / 1000, "x-person": took / paused }));
await browser.close();
