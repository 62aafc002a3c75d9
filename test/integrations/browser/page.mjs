// Uses the web page as people do in an incident. The arguments are the URL of
// a journald, the start of its day with incidents (history_test.go), and the
// path of the program.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { browser, check, newPage, Proxy, publish, server, step } from "./browser.mjs";

const hour = (n) => new Date(Date.parse(process.argv[3]) + n * 3_600_000).toISOString();
const proxy = new Proxy();
await proxy.start();
const page = await newPage({ baseURL: `http://127.0.0.1:${proxy.port}`, permissions: ["clipboard-read", "clipboard-write"] });

const has = (text, within = page) => within.getByText(text).first().waitFor();
const link = (name) => page.getByRole("link", { name, exact: true });
const button = (name) => page.getByRole("button", { name, exact: true });
const region = (name) => page.getByRole("region", { name });
const lane = (key) => page.locator(`.lane[data-key="${key}"]`);
const parameter = (name) => new URL(page.url()).searchParams.get(name);
const range = () => [Date.parse(parameter("from")), Date.parse(parameter("to"))];
const read = async (path) => (await fetch(server + path)).json();
const dialog = page.getByRole("dialog");
const hint = page.locator(".hint");

async function type(text) {
  await page.keyboard.insertText(text);
  await page.keyboard.press("Enter");
}

/** Opens a view without loading the scripts again. */
const open = (address) => page.evaluate(async (to) => (await import("/assets/address.js")).go(to), address);

/** Runs the commands that the page offers, in a shell. */
async function runCommands() {
  const commands = await page.locator(".command code").allTextContents();
  return (await promisify(execFile)("sh", ["-ec", ['journald() { "$0" "$@"; }', ...commands].join("\n"), process.argv[4]])).stdout;
}

/** Points at a time in a lane. */
async function pointAt(key, time) {
  const track = lane(key).getByRole("img");
  const [from, to] = range();
  const x = ((await track.boundingBox()).width * (Date.parse(time) - from)) / (to - from);
  await track.hover({ position: { x, y: 16 } });
  return x;
}

/** Waits until a lane has a color near a point. */
const hasColor = (key, x, y, color) => page.waitForFunction(([key, x, y, color]) => {
  const canvas = document.querySelector(".plot canvas");
  const top = document.querySelector(`.lane[data-key="${key}"] .track`).getBoundingClientRect().top - canvas.getBoundingClientRect().top;
  const { data } = canvas.getContext("2d").getImageData(x - 8, Math.round(top) + y, 16, 1);
  return data.some((_, i) => i % 4 === 0 && color.every((c, n) => Math.abs(data[i + n] - c) < 30));
}, [key, x, y, color]);
const [red, amber, ink] = [[176, 35, 24], [122, 82, 0], [26, 32, 39]];

await step(page, "problems come first", async () => {
  await page.goto("/");
  await has(/No leader payments\/ledger for [12] h/, region("Needs a look").getByRole("listitem").first());
  await has("druid/overlord", region("Needs a look"));
  assert.match(await page.locator("time").first().getAttribute("title"), /\d\d:\d\d:\d\d UTC/);
  await has("2 with a leader", page.locator('.group[data-key="shop"]'));
  const sick = page.getByRole("row", { name: /^overlord/ });
  await has("led", sick.locator('[data-label="State"]'));
  await has("unhealthy", sick.locator('[data-label="Health"]'));
  assert.doesNotMatch(await page.locator("main").innerText(), /\dT\d\d:/, "alerts have the page's form of time");
  await has("nobody", region("Recent failovers").getByRole("row", { name: "payments/ledger" }));
  await link("5 to look at").waitFor(); // once the alerts of the start have ended
  assert.equal(await region("Needs a look").locator(".count").textContent(), "5");
  await check(page, "overview", [390, "light"]);
  await link("1 without leader").click();
  await link("shard-1").waitFor({ state: "detached" });
  assert.equal(parameter("state"), "leaderless");
  await page.goBack();
});

await step(page, "who led the scheduler then, and why did it change: keyboard only", async () => {
  await page.keyboard.press("/");
  await page.keyboard.insertText("sched");
  await page.reload();
  await link("scheduler").waitFor();
  assert.equal(await link("ledger").count(), 0);
  for (const key of ["/", "Tab", "Tab"]) await page.keyboard.press(key);
  await type("teatime");
  assert.match(await page.evaluate(() => document.activeElement.validationMessage), /^Write 03:12/);
  await page.keyboard.press("Control+a");
  await type(hour(10).slice(11, 16));
  await has("This is the past");
  await has("node-1", page.getByRole("row", { name: "scheduler" }));
  await link("scheduler").press("Enter");
  await has(/node-1 stepped down: .*unhealthy.* node-2 took over/);
  await link("Show why").press("Enter");
  await has("no space left on device", region("Why"));
  assert.equal(await page.locator("[data-order]").count(), 0, "the past takes no orders");
  await has("claimed by candidate/node-2", region("Events"));
  await page.evaluate(() => scrollTo(0, 0));
  await check(page, "component", [1280, "dark"]);
  await region("Why").getByRole("button").press("Enter");
  await has("Copied");
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^journald why batch\/scheduler --at seq:\d+ --server http/);
  assert.match(await runCommands(), /no space left on device/);
  await link("Back to now").press("Enter");
  await has("none: it can take over", page.getByRole("row", { name: /^node-3/ }));
  await has("unhealthy", region("Who could take over"));
  await has("zk /batch/", region("Where it is shown"));
});

await step(page, "typed moments", async () => {
  const parse = (...texts) => page.evaluate(async (all) => all.map((await import("/assets/time.js")).parseMoment), texts);
  assert.deepEqual(await parse(" 2026-08-01 3:12 ", "2026-08-01T05:12:00+02:00", "2026-08-01 03:12 UTC"), Array(3).fill("2026-08-01T03:12:00Z"));
  assert.deepEqual(await parse("25:00", "2026-02-30 10:00", "2026-13-01 10:00", "seq:", "9999999999w"), Array(5).fill(undefined));
});

await step(page, "the timeline has targets and marks", async () => {
  await link("Timeline").click();
  assert.equal(await page.inputValue("#q"), "sched");
  await page.fill("#q", "");
  await button("Last day").click();
  await lane("flink-prod/restserver").getByRole("img", { name: /3 terms/ }).waitFor();
  assert.equal(parameter("from"), "-1d");
  await check(page, "timeline", [2560, "light"]);
  await page.goto(`/?view=timeline&from=${hour(7)}&to=${hour(16)}`);
  await page.locator("#connection").evaluate((e) => { e.hidden = true; }); // on a slow machine it would move the lanes
  for (const [key, at, text, y, color] of [
    ["flink-prod/restserver", 7.02, "alert NoLeader", 28, red],
    ["flink-prod/restserver", 7.4, "no leader", 16, red],
    ["flink-prod/restserver", 7.73, "confirmed after", 27, ink],
    ["flink-prod/restserver", 14, "drift zookeeper", 38, amber],
    ["flink-prod/restserver", 15, "zookeeper shows nothing (drifted)", 32, red],
    ["batch/scheduler", 10.05, "failed check disk of node-1: no space", 3, red],
    ["batch/scheduler", 12.2, "journald was unavailable for up to 30 min", 1, [243, 207, 122]],
    ["batch/scheduler", 10.15, "told to step down", 3, ink],
  ]) {
    await hasColor(key, await pointAt(key, hour(at)), y, color);
    await has(text, hint);
  }
});

await step(page, "zoom, drag and time travel are in the address", async () => {
  async function changeRange(act) {
    const before = page.url();
    await act();
    await page.waitForURL((url) => url.href !== before);
    return range();
  }
  assert.deepEqual(await changeRange(() => button("Zoom in").click()), [hour(9.25), hour(13.75)].map(Date.parse));
  await pointAt("batch/scheduler", hour(10));
  const [from, to] = await changeRange(async () => {
    await page.mouse.down();
    await page.mouse.move(900, 300);
    await page.mouse.up();
  });
  assert.ok(from < Date.parse(hour(8.5)) && !parameter("at"));
  await pointAt("batch/scheduler", hour(9.5));
  await page.keyboard.down("Control");
  const zoomed = await changeRange(() => page.mouse.wheel(0, -100));
  await page.keyboard.up("Control");
  assert.ok(zoomed[0] > from && zoomed[1] < to);
  await page.mouse.down();
  await page.mouse.up();
  await has("node-1", lane("batch/scheduler"));
  assert.ok(Math.abs(Date.parse(parameter("at")) - Date.parse(hour(9.5))) < 60_000);
  await lane("batch/scheduler").getByRole("link").press(".");
  await has("failed check", page.locator("#news"));
  assert.match(await runCommands(), /node-1/);
  await link("Back to now").click();
  await page.getByRole("button", { name: "Last hour", pressed: true }).waitFor();
});

async function dryRun(order) {
  await button(order).click();
  await dialog.getByLabel("Reason").fill("kernel update");
  await dialog.getByLabel("Your name").fill("on-call");
  await button("Dry run").click();
  await has("Dry run: nothing is stored yet");
}

async function carryOut(verb, outcome) {
  await button(verb + " now").click();
  await has(outcome, dialog.getByRole("status"));
}

const holderOf = async (component) => (await read(`/v1/groups/shop/components/${component}/leader`)).candidate;

await step(page, "a transfer: reason, dry run, steps", async () => {
  await open("/?group=shop&component=web");
  await page.getByText("none: it can take over").nth(1).waitFor();
  const holder = await holderOf("web");
  const next = holder === "web-2" ? "web-3" : "web-2";
  await dryRun("Transfer shop/web");
  await dialog.getByLabel("Next leader").selectOption(next);
  await button("Dry run").click(); // again, for the new input
  await has(`web: ${holder} → ${next}`, dialog);
  assert.deepEqual((await read("/v1/events?kind=transfer")).records, []);
  await check(page, "order", [390, "light"]);
  await page.route(/wait=done/, async (route) => { // stored, but the answer is lost
    await route.fetch({ timeout: 0 });
    await route.fulfill({ status: 502 });
  }, { times: 1 });
  await carryOut("Transfer", "The order may be stored");
  await button("Try again").click();
  await has(`Done: ${next} leads`, dialog);
  for (const text of ["kernel update", "told to step down", "stepped down", `${next} was elected`, `${next} confirmed`]) {
    await has(text, dialog.getByRole("list", { name: "Steps" }));
  }
  await check(page, "steps");
  await page.keyboard.press("Escape");
  await has(next, page.locator(".facts b"));
  await has("claimed by on-call", region("Events"));
  assert.equal((await read("/v1/events?kind=transfer")).records.filter((r) => r.verdict === "applied").length, 1);
});

await step(page, "drain, include, exclude, pause and resume", async () => {
  const holder = await holderOf("web");
  await dryRun("Drain " + holder);
  await has("Transfer shop/web would be applied");
  await carryOut("Drain", `Done: ${holder} is excluded and leads nothing`);
  await page.keyboard.press("Escape");
  assert.ok(![await holderOf("web"), await holderOf("cart")].includes(holder));
  for (const order of ["Include " + holder, "Exclude " + holder, "Pause group shop", "Resume group shop"]) {
    await dryRun(order); // each button appears with the effect of the order before
    await carryOut(order.split(" ")[0], "Done");
    await page.keyboard.press("Escape");
  }
  await open("/?group=druid&component=coordinator");
  await dryRun("Transfer druid/coordinator");
  await has("would be refused", dialog);
  assert.equal(await button("Transfer now").count(), 0);
  await page.keyboard.press("Escape");
});

await step(page, "mute, unmute and forget", async () => {
  const term = { group: "trial", component: "web", candidate: "a", session: "1" };
  await publish([{ kind: "grant", ...term }, { kind: "confirm", ...term, address: "a:80" }]);
  await open("/?group=trial&component=web");
  await dryRun("Mute trial/web");
  assert.equal(await dialog.getByRole("option", { name: "Until it is ended" }).count(), 0);
  assert.equal(await button("Forget trial/web").count(), 0);
  await carryOut("Mute", "Done");
  await page.keyboard.press("Escape");
  await has(/muted until .* by on-call: kernel update/, page.getByRole("list", { name: "Muted" }));
  await check(page, "muted", [390, "light"]);
  await open("/");
  await has("trial/web", page.getByRole("list", { name: "Muted" }));
  await publish([{ kind: "revoke", ...term, reason: "shutdown" }]);
  await open("/?group=trial&component=web");
  for (const order of ["Unmute", "Forget"]) {
    await dryRun(order + " trial/web");
    await carryOut(order, "Done");
    await page.keyboard.press("Escape");
  }
  await has("ended", page.locator(".facts"));
  await open("/");
  await page.getByRole("heading", { name: "shop", exact: true }).waitFor();
  assert.equal(await page.getByRole("heading", { name: "trial", exact: true }).count(), 0);
});

await step(page, "a suggested command is code", async () => {
  const shown = await page.evaluate(async () => (await import("/assets/words.js")).sentence("run `journald forget a/<b>` if `it` has ended").innerHTML);
  assert.equal(shown, "run <code>journald forget a/&lt;b&gt;</code> if `it` has ended");
});

const markup = "<img src=x onerror=alert(1)>\"'" + "W".repeat(90);
const odd = { group: "odd", component: "a/%2F:" + "W".repeat(120) };
const reason = "فشل القرص </noscript><b>\u202eevil\u2028\u009b31m" + "W".repeat(300);
const escaped = String.raw`فشل القرص </noscript><b>\u202eevil\u2028\u009b31mWWW`;

await step(page, "hostile text stays text", async () => {
  const record = await publish([
    { kind: "join", group: "odd", candidate: markup, incarnation: "1", components: [odd.component] },
    { kind: "health", group: "odd", candidate: markup, incarnation: "1", check: markup, status: "fail", run: 1, reason: "one\ntwo" },
    { kind: "grant", ...odd, candidate: markup, session: "1" },
    { kind: "revoke", ...odd, session: "1", reason },
    { kind: "grant", ...odd, candidate: markup, session: "2" },
    { kind: "confirm", ...odd, candidate: markup, session: "2", address: "odd:80" },
  ]) - 2;
  await page.goto("/?" + new URLSearchParams(odd));
  for (const [what, query, text] of [
    ["component", odd, escaped], ["record", { record }, escaped],
    ["overview", { group: "odd" }, markup + ": one\\ntwo"], ["timeline", { group: "odd", view: "timeline" }, markup],
  ]) {
    await open("/?" + new URLSearchParams(query));
    await has(text, page.locator("main"));
    assert.equal(await page.locator("main img").count(), 0);
    assert.doesNotMatch(await page.locator("main").textContent(), /[\u202e\u2028\u009b]/);
    await check(page, "hostile-" + what, [390, "dark"]);
  }
});

await step(page, "screen readers get one sentence for many records", async () => {
  await publish(Array.from({ length: 6 }, (_, i) => ({ group: "odd", component: "c" + i, candidate: "new", session: "1" }))
    .flatMap((term) => [{ kind: "grant", ...term }, { kind: "confirm", ...term, address: "new:80" }]));
  await has("new", lane("odd/c5"));
  await has(/^The leaders of \d+ components have changed.$/, page.locator("#news"));
});

await step(page, "outages are shown, and end by themselves", async () => {
  await open("/?group=odd");
  await link("c0").waitFor();
  const stale = { type: "urn:journald:problem:stale", detail: "this instance can't reach the journal" };
  for (const [i, [text, fault]] of [
    [/^No connection since .* can't be reached/],
    [/^No connection since .* 502 /, (r) => r.writeHead(502).end("<h1>Bad Gateway</h1>")],
    [/^No connection since .* 503 /, (r) => r.writeHead(503).end()],
    [/^Behind since .* can't reach the journal/, (r) => r.writeHead(503, { "Content-Type": "application/problem+json" }).end(JSON.stringify(stale))],
  ].entries()) {
    proxy.fault = fault;
    await (fault ? proxy.disconnect() : proxy.stop());
    await has(text);
    if (!fault) await check(page, "outage");
    const term = { group: "odd", component: "c0", candidate: "missed-" + i, session: "m" + i };
    await publish([{ kind: "grant", ...term }, { kind: "confirm", ...term, address: "new:80" }]);
    proxy.fault = undefined;
    if (!fault) await proxy.start(proxy.port);
    await has("missed-" + i, page.getByRole("table"));
    await has("● Live");
  }
  proxy.fault = () => {}; // the server hangs, and the stream stays open
  await has(/^No connection since /);
  proxy.fault = undefined;
  proxy.disconnect();
  await has("● Live");
});

await step(page, "the browser checks the proof of a record", async () => {
  await open("/?record=30");
  await has("✓ Included in the checkpoint");
  await check(page, "record");
  await runCommands();
  await open("/?record=" + (await read("/v1/checkpoint")).size);
  await has("✓ Included in the checkpoint");
  await page.route("**/v1/events/30", async (route) => route.fulfill({ json: { ...await read("/v1/events/30"), time: hour(1) } }));
  await open("/?record=30");
  await has("✕ The record does not match");
});

await step(page, "the status shows journald itself", async () => {
  await link("Status").click();
  await has("active", region("Members"));
  await has("LEADERSHIP", region("Copies"));
  await has("can be renewed");
  await check(page, "status");
  assert.match(await runCommands(), /reachable +active/);

  const status = await read("/v1/status");
  status.members.push({ name: "lost", reachable: false, active: false });
  status.concerns.push({ name: "members", severity: "warning", detail: "1 of 2 reachable" });
  await page.route("**/v1/status", (route) => route.fulfill({ json: status }));
  await has("unreachable", region("Members"));
  await has("1 of 2 reachable", region("Needs a look"));
  await page.route("**/v1/findings?*", (route) => route.fulfill({ status: 502 }));
  await link("Overview").click();
  await has("Not known", region("Needs a look"));
  await page.unroute("**/v1/findings?*");
});

await step(page, "the report has the worst first, and leads to the outage", async () => {
  await link("Report").click();
  await has("The journal begins at");
  await open("/?view=report&to=" + hour(20));
  await has("--to " + hour(20).replace(".000", ""));
  const [worst] = (await read("/v1/report?to=" + hour(20))).components;
  const first = region("Components").locator("tbody tr").first();
  await has(`${worst.group}/${worst.component}`, first);
  await check(page, "report");
  assert.match(await runCommands(), new RegExp(`UNHEALTHY\\n${worst.group}/${worst.component} `));
  assert.match(await (await fetch(server + (await link("Download as CSV").getAttribute("href")).slice(1))).text(), /^group,component,/);

  await button("Last 30 days").click();
  await page.getByRole("button", { name: "Last 30 days", pressed: true }).waitFor();
  await page.route("**/v1/report?*", async (route) => route.fulfill({ json: { ...await read("/v1/report"), requestedFrom: hour(-99) } }));
  await button("Last day").click();
  await has("The figures lack the time before");
  assert.equal(await link("Download as CSV").count(), 0);

  await page.fill("#q", "unhealthy sched");
  await has("scheduler", first);
  await first.locator('[data-label="Longest outage"] a').click();
  await has("This is the past");
});

const plain = await newPage({ javaScriptEnabled: false });
await step(plain, "tables without JavaScript", async () => {
  const shows = async (text) => assert.ok((await plain.locator("main").innerText()).includes(text), text);
  const follow = (act) => Promise.all([plain.waitForEvent("load"), act]);
  await plain.goto("/");
  assert.match(await plain.locator("tbody tr").first().innerText(), /payments\/ledger/);
  for (const [field, text] of [["#q", "sched"], ["#at", hour(11)]]) {
    await plain.fill(field, text);
    await follow(plain.press(field, "Enter"));
  }
  await follow(plain.locator("tbody a").click());
  for (const text of ["This is the past", "no space left on device", "stepped down"]) await shows(text);
  await follow(plain.locator('a[href^="./?record="]').first().click());
  await shows("applied");
  await plain.goto("/?view=timeline");
  await shows(escaped);
  await follow(plain.locator('a[href*="cursor="]').click());
  await shows("Terms of payments/ledger");
});

await step(page, "a component has the failed runs of its own candidates only", async () => {
  const ofBoth = (event) => ["other", "mine"].map((name) => ({ group: "own", candidate: name + "-1", incarnation: "1", ...event(name) }));
  const fail = (run) => publish(ofBoth((name) => ({ kind: "health", check: "disk-" + name, status: "fail", run, reason: "full" })));
  await publish(ofBoth((name) => ({ kind: "join", components: [name] })));
  await fail(1);
  const [from, at, to] = [-36e5, 0, 6e5].map((offset) => new Date(Date.now() + offset).toISOString());
  await page.goto("/?" + new URLSearchParams({ group: "own", component: "mine", from, to }));
  await page.locator("main:not([aria-busy])").waitFor();
  await has("disk-mine", region("Who could take over"));
  await has("standby mine-1", lane("own/mine"));
  await hasColor("own/mine", await pointAt("own/mine", at), 38, red);
  await has("disk-mine", hint);
  assert.doesNotMatch(await hint.textContent(), /disk-other/);
  await fail(2);
  await has("disk-mine", region("Events"));
  assert.doesNotMatch(await region("Events").textContent(), /disk-other/);
});

await step(page, "an observed failover has short names, its cause, and lasting colors", async () => {
  const [first, next] = ["cp-1", "cp-2"].map((host) => host + "_60b484e8-d2fd-4925-afc7-fd3f5f4cc10c");
  const seen = (...events) => publish(events.map((e) => ({ source: "observer/kubernetes", group: "seen", component: "lock", ...e })));
  const epoch = await seen({ kind: "grant", candidate: first, session: "1" });
  const cause = { epoch, name: "node-not-ready", reason: "its node cp-1 was not ready", incident: "the failure of cp-1" };
  await seen({ kind: "revoke", session: "1", reason: "expired" }, { kind: "watch", target: "kubernetes (cause)", entry: null, cause });
  const from = new Date().toISOString();
  await seen({ kind: "grant", candidate: next, session: "2" });

  await open("/?group=seen");
  await has("observed only", page.getByRole("row", { name: /^lock/ }));
  await link("lock").click();
  await has(/cp-1_60b4 stopped renewing at .* UTC: its node cp-1 was not ready/, region("Why"));
  await has("its node cp-1 was not ready", region("History"));
  assert.doesNotMatch(await page.locator("main").innerText(), /d2fd|\dT\d\d:/);
  await check(page, "observed");

  const lastColor = async (since) => {
    await page.goto("/?view=help");
    return page.evaluate(async (from) => {
      const pages = (await import("/assets/lanes.js")).readLanes({ group: "seen" }, { from, to: Infinity }, new Set(), new AbortController().signal);
      return (await pages.next()).value.lanes[0].bars.at(-1).color;
    }, since);
  };
  assert.equal(await lastColor(0), await lastColor(Date.parse(from)));

  await page.unrouteAll();
  await link("Report").click();
  await has("the failure of cp-1", region("Incidents"));
  await link("Help").click();
  await has("stopped renewing its lease", region("States"));
  await check(page, "help");
});

await browser.close();
await proxy.stop();
