// Compares the page with the command line, and types what the page prints. The
// arguments are the URL of a journald (states_test.go), and the path of the program.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { browser, check, newPage, publish, server, step } from "./browser.mjs";

const page = await newPage({ timezoneId: "Europe/Berlin" });
const dialog = page.getByRole("dialog");
const has = (text, within = page) => within.getByText(text).first().waitFor();
const click = (name) => page.getByRole("button", { name, exact: true }).click();
const read = async (path) => (await fetch(server + path)).json();
const rowOf = async (group) => (await read(`/v1/groups?group=${group}&component=web`)).groups?.[0].components[0];
const timeIn = async (within) => Date.parse(await within.locator("time").first().getAttribute("datetime"));
const finding = (title) => page.locator(".findings li").filter({ hasText: title }).first();

/** Returns all that a command prints, whatever its exit code. */
async function journald(line) {
  const { stdout, stderr } = await promisify(execFile)(process.argv[3], [...line.split(" "), "--server", server]).catch((err) => err);
  return stdout + stderr;
}

async function until(condition) {
  for (let tries = 0; !await condition(); tries++) {
    assert.ok(tries < 1000, String(condition));
    await setTimeout(200);
  }
}

/** Lets a lead GROUP/web by a route, and report a few times. Then it stops, as if it was killed. */
async function leadAndDie(group, route, fields) {
  let [answer, reports] = [{}, 0];
  await until(async () => {
    const { cursor, epoch } = answer;
    const body = { candidate: "a", incarnation: "1", address: "a:80", cursor, ...(fields ?? { epoch }) };
    const response = await fetch(`${server}/v1/groups/${group}/components/web/${route}`, {
      method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body),
    });
    answer = await response.json();
    return (await rowOf(group))?.availability === "led" && ++reports > 10;
  });
}

async function dryRun(order, actor = "alice") {
  await click(order);
  await dialog.getByLabel("Reason").fill("retired");
  await dialog.getByLabel("Your name").fill(actor);
  await click("Dry run");
}

await until(async () => (await Promise.all(["managed", "locks", "silent", "guarded", "unheard"].map((g) => read("/v1/groups/" + g)))).every((g) => g.configured));
await Promise.all([
  leadAndDie("locks", "lock", { session: "1" }), leadAndDie("silent", "lock", { session: "1" }),
  leadAndDie("managed", "campaign").then(() => journald("pause managed --reason test")),
]);

await step(page, "a vacancy has its length", async () => {
  await page.goto("/?group=shop");
  await page.getByRole("row", { name: /^lost/ }).waitFor();
  assert.match(await page.getByRole("row", { name: /^lost/ }).locator('[data-label="For"]').innerText(), /^1 h/);
  assert.match(await journald("get leaders shop/lost"), /vacant .* (1h|6\dm)/);
});

await step(page, "an outage has its own length and cause", async () => {
  await until(async () => (await rowOf("managed")).availability === "down");
  await page.goto("/?group=managed&component=web");
  const [term] = (await read("/v1/groups/managed/components/web/history")).terms;
  assert.ok(await timeIn(page.locator(".facts")) > Date.parse(term.since));
  await has("a has stopped renewing", page.locator(".facts"));
  assert.match(await journald("describe managed/web"), /Cause: +a has stopped renewing/);
});

await step(page, "a leader whose reports have stopped is not healthy", async () => {
  await until(async () => (await rowOf("locks")).missedReports);
  await page.goto("/?group=locks&component=web");
  await has("a has missed three lock reports", page.locator(".facts"));
  await has("and may be gone", finding("Reports stopped"));
  assert.doesNotMatch(await page.locator(".facts").innerText(), /healthy/);
  assert.match(await journald("check locks"), /a has missed three lock reports, and may be gone/);
  assert.match(await journald("get leaders locks"), /reports stopped/);
});

await step(page, "an alert is as old as its text says", async () => {
  await until(async () => (await rowOf("silent")).alerts?.some((a) => a.name === "LeaderSilent"));
  await page.goto("/?group=silent&component=web");
  const lastSign = Date.parse((await rowOf("silent")).unobservedSince);
  assert.ok(Math.abs(await timeIn(finding("Leader silent")) - lastSign) < 1000);
  assert.equal(await timeIn(page.locator(".facts")), lastSign);
});

await step(page, "a mute warns of an open alert", async () => {
  const warning = "NoLeader of shop/lost is open already, so it is not muted";
  await page.goto("/?group=shop&component=lost");
  await dryRun("Mute shop/lost");
  await has(warning, dialog);
  await check(page, "warning");
  assert.ok((await journald("mute shop/lost --for 1h --dry-run")).includes(warning));
  await click("Mute now");
  await has("Done", dialog);
  await has(warning, dialog);
});

await step(page, "a muted election that is forgotten leaves the lists", async () => {
  await page.goto("/?group=shop&component=lost");
  await dryRun("Forget shop/lost");
  await has("shop/lost stays muted until", dialog);
  assert.doesNotMatch(await dialog.innerText(), /may be alive/);
  await click("Forget now");
  await has("alice ended the election: retired", dialog);
  await page.goto("/?group=shop");
  await has("Nothing needs a look");
  assert.doesNotMatch(await page.locator(".groups, .findings").allInnerTexts().then(String), /lost/);
});

await step(page, "a second unmute changes nothing", async () => {
  await page.goto("/?group=shop&component=lost");
  await dryRun("Unmute shop/lost");
  await has("would be applied", dialog);
  await journald("unmute shop/lost");
  await click("Unmute now");
  await has("nothing has changed", dialog);
});

await step(page, "a forget warns of what is alive", async () => {
  const [job, web] = [{ group: "cron", component: "web", candidate: "a", session: "1" }, { group: "paused", component: "web" }];
  await publish([
    { kind: "join", group: "cron", candidate: "a", incarnation: "1", components: ["web"], job: true, oncePer: "24h" },
    { kind: "grant", ...job }, { kind: "confirm", ...job, address: "a:80" }, { kind: "revoke", ...job, reason: "finished" },
    { kind: "leave", group: "cron", candidate: "a", incarnation: "1" },
    { kind: "join", group: web.group, candidate: "b", incarnation: "1", components: ["web"] },
  ]);
  for (const [group, warning] of [["cron", "cron/web is a job that has missed no run"], ["paused", "paused/web may be alive, with b standing by"]]) {
    await page.goto(`/?group=${group}&component=web`);
    await dryRun(`Forget ${group}/web`);
    await has(warning, dialog);
    assert.ok((await journald(`forget ${group}/web`)).includes("warning: " + warning));
  }
});

await step(page, "an extension does not shorten a mute that somebody else has given meanwhile", async () => {
  for (const [scope, query, title] of [["cron/web", "&component=web", "cron/web"], ["cron", "", "group cron"]]) {
    await journald(`mute ${scope} --for ${query ? "1h" : "6h"}`);
    await page.goto("/?group=cron" + query);
    await dryRun("Extend mute " + title);
    await has("would be applied", dialog);
    await journald(`mute ${scope} --for ${query ? "5h" : "9h"}`);
    const { mute } = await rowOf("cron");
    await click("Extend mute now");
    await has(/Done|Not done/, dialog);
    assert.match(await dialog.getByRole("status").innerText(), /Not done: .* has muted it until .* CES?T/);
    assert.deepEqual((await rowOf("cron")).mute, mute);
  }
});

await step(page, "a button stays the same when its neighbour goes", async () => {
  await publish([{ kind: "join", group: "waiting", candidate: "b", incarnation: "1", components: ["web"] }]);
  await journald("mute waiting/web --for 1h");
  await page.goto("/?group=waiting&component=web");
  await page.getByRole("button", { name: "Forget waiting/web" }).focus();
  await journald("unmute waiting/web");
  await page.getByRole("button", { name: "Unmute waiting/web" }).waitFor({ state: "detached" });
  assert.equal(await page.evaluate(() => document.activeElement.ariaLabel), "Forget waiting/web");
});

await step(page, "an approver sees the warnings first", async () => {
  await publish([{ kind: "join", group: "guarded", candidate: "b", incarnation: "1", components: ["web"] }]);
  await page.goto("/?group=guarded&component=web");
  await dryRun("Forget guarded/web");
  await click("Ask for approval");
  await has(/^Record \d+ needs the approval .* CES?T\.$/, dialog);
  await click("Close");
  const [{ sequence }] = (await read("/v1/approvals")).approvals;
  await dryRun("Approve record " + sequence, "bob");
  await has("guarded/web may be alive, with b standing by", dialog);
  await has(`journald approve ${sequence} --reason retired --actor bob`, dialog);
  assert.equal((await read("/v1/approvals")).approvals.length, 1);
  await click("Approve now");
  await has("Done", dialog);
  assert.deepEqual((await read("/v1/approvals")).approvals, []);
});

await step(page, "a leader without signs of life has the time at which it was last heard", async () => {
  await publish(["grant", "confirm"].map((kind) =>
    ({ kind, group: "unheard", component: "web", candidate: "a", session: "1", ...(kind === "confirm" && { address: "a:80" }) })));
  await until(async () => (await journald("get leaders unheard")).includes("(last heard "));
  await page.goto("/?group=unheard");
  await has(/^Last heard .* CES?T$/, page.getByRole("row", { name: /^web/ }));
});

await step(page, "the help explains each state of the overview", async () => {
  await page.goto("/?view=help");
  for (const state of ["led", "down", "unknown", "not-wanted"]) await page.getByRole("rowheader", { name: state, exact: true }).waitFor();
});

await step(page, "departed candidates are read when they are shown", async () => {
  const pod = { group: "rolled", candidate: "old-pod", incarnation: "1" };
  await publish([
    { kind: "join", ...pod, components: ["web"] }, { kind: "leave", ...pod },
    { kind: "grant", group: "rolled", component: "web", candidate: "new-pod", session: "1" },
  ]);
  const answer = page.waitForResponse(/v1\/groups\?.*candidates=living/);
  await page.goto("/");
  assert.ok(!(await (await answer).text()).includes("old-pod"));
  await page.locator('[data-key="rolled"]').getByText("1 departed candidate").click();
  await has("old-pod");

  await page.goto("/");
  await has("new-pod");
  await page.getByRole("searchbox").fill("old-pod");
  await page.locator('[data-key="rolled"]').getByText("1 departed candidate").click();
  await has("old-pod", page.locator('[data-key="rolled"]'));
});

await step(page, "a dry run says that it waits", async () => {
  await page.goto("/?group=shop&component=steady");
  await page.route(/dryRun=true/, () => {}, { times: 1 });
  await dryRun("Mute shop/steady");
  await has("Waiting for the server", dialog);
});

const [moved, first] = (await read("/v1/groups/shop/components/moved/history")).terms;

await step(page, "Show why lands after the takeover", async () => {
  await page.goto(`/?group=shop&component=moved&at=seq:${first.endedBy - 1}`);
  await page.getByRole("link", { name: "Show why" }).click();
  await has("http://b:8081", page.locator(".facts"));
  await has(/^.? ?led$/, page.locator(".facts"));
});

await step(page, "the page takes the times that it prints", async () => {
  await page.goto("/?group=shop&component=moved");
  await page.fill("#at", await page.getByRole("region", { name: "History" }).locator("a.when").first().innerText());
  await click("Go to time");
  await has("This is the past");
  assert.equal(Date.parse(new URL(page.url()).searchParams.get("at")), Math.floor(Date.parse(moved.since) / 1000) * 1000);

  await page.goto("/?at=2001-01-01T00:00:00Z");
  const [began] = (await page.getByText("before the first record").innerText()).match(/\S+Z$/);
  await page.fill("#at", began);
  await click("Go to time");
  assert.equal(new URL(page.url()).searchParams.get("at"), began);
  assert.deepEqual(await page.evaluate(async () => ["2025-01-04T10:00:00.000123456Z", "2025-01-04 11:00:00,123456"]
    .map((await import("/assets/time.js")).parseMoment)), ["2025-01-04T10:00:00.000123456Z", "2025-01-04T10:00:00.123456Z"]);

  // The clocks of Berlin were put back between the first two.
  const times = ["2025-10-26T00:30:00Z", "2025-10-26T01:30:00Z", "2025-09-04T22:33:50Z", "2024-02-29T23:00:00Z"];
  for (const timezoneId of ["Europe/Berlin", "America/St_Johns", "Asia/Kolkata", "Europe/London"]) {
    const other = await newPage({ timezoneId });
    for (const zone of ["", "utc"]) {
      await other.goto("/?view=help&zone=" + zone);
      const parsed = await other.evaluate(async (all) => {
        const { exact, parseMoment } = await import("/assets/time.js");
        return [...all.map((t) => exact(Date.parse(t))), "record 7", "30 Feb 2025, 10:00:00 CET", "4 Jan 2025, 10:00:00 XYZ"].map(parseMoment);
      }, times);
      assert.deepEqual(parsed, [...times, "seq:7", undefined, undefined], timezoneId + zone);
    }
    await other.close();
  }
});

await step(page, "a range takes sequences", async () => {
  for (const view of ["report", "timeline"]) {
    await page.goto("/?view=" + view);
    await page.getByLabel("From", { exact: true }).fill("seq:" + first.epoch);
    await page.getByLabel("To", { exact: true }).fill("seq:" + moved.epoch);
    await click("Show");
    await page.waitForURL(/to=/);
    const range = ["from", "to"].map((name) => Date.parse(new URL(page.url()).searchParams.get(name)));
    assert.deepEqual(range, [first.since, moved.since].map(Date.parse));
  }
});

await step(page, "a report ends at the sequence that the page shows", async () => {
  for (const sequence of [1, moved.epoch]) { // Date.parse takes these for a month or a year
    await page.goto("/?view=report&at=seq:" + sequence);
    assert.match(await page.locator(".command code").innerText(), new RegExp(`--to seq:${sequence} `));
  }
});

await step(page, "a download has the rows that are shown", async () => {
  await page.goto("/?view=report&q=STEADY+shop");
  const csv = await (await fetch(server + (await page.getByRole("link", { name: "Download as CSV" }).getAttribute("href")).slice(1))).text();
  assert.equal(await page.getByRole("region", { name: "Components" }).locator("tbody tr").count(), 1);
  assert.match(csv, /^group,.*\nshop,steady,.*\n$/);
});

await step(page, "the header has one row at 1280 px", async () => {
  await page.goto("/");
  await has("steady");
  const tops = await Promise.all(["#q", "#at"].map(async (field) => (await page.locator(field).boundingBox()).y));
  assert.equal(tops[0], tops[1]);
  assert.ok(tops[0] < (await page.locator("#status").boundingBox()).y);
});

await browser.close();
