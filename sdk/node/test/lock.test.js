import assert from "node:assert/strict";
import { test } from "node:test";
import { Reporter } from "leader-journald";
import { Monitor } from "../src/clock.js";
import { recorder, scripted } from "./fixtures.js";
/** @import { TestContext } from "node:test" */

/** Returns a reporter whose second request is open. @param {TestContext} t */
async function joined(t) {
  const [server, logger] = [await scripted(t), recorder()];
  const reporter = new Reporter("shop/beat", { server: server.url, logger });
  t.after(() => reporter.close());
  (await server.next()).answer();
  return { server, logger, reporter, open: await server.next() };
}

test("a change is reported at once and exactly", async (t) => {
  const { server, reporter } = await joined(t);
  let serial = 2;
  for (const revision of ["9223372036854775809", 9223372036854775809n]) {
    await reporter.holding({ revision, kind: "lease" }, async () => {
      const held = await server.next();
      assert.equal(held.headers["content-type"], "application/json");
      assert.match(held.raw, /"lock":\{"kind":"lease","revision":9223372036854775809\}/);
      assert.deepEqual([held.body.serial, held.body.cursor], [++serial, "c"]);
    });
    const { body } = await server.next();
    assert.deepEqual([body.serial, body.session, body.reason], [++serial, undefined, "released"]);
  }
  await reporter.close();
  assert.equal(server.resignations[0].reason, "shutdown");
});

test("a wrong revision is refused", async (t) => {
  const { reporter } = await joined(t);
  for (const revision of [-1, 2n ** 64n, "x", "", 2 ** 53, 1.5]) await assert.rejects(reporter.holding({ revision }, () => {}), RangeError);
  await reporter.close();
});

test("orders reach the term", async (t) => {
  const { server, reporter } = await joined(t);
  await reporter.holding({}, async (term) => {
    (await server.next()).answer({ epoch: 7, doubted: true });
    const request = await server.next();
    assert.deepEqual([term.leads, term.epoch, term.doubted], [true, 7, true]);
    request.answer({ epoch: 7, stepDown: true, standBack: true, successor: "b" });
    await term.wait();
    assert.deepEqual([term.signal.aborted, term.successor, reporter.standsBack], [true, "b", true]);
  });
  await reporter.close();
});

test("the election goes on without journald", async (t) => {
  const { server, logger, reporter, open } = await joined(t);
  open.answer({ standBack: true });
  (await server.next()).reply(503, '{"detail": "no majority"}');
  assert.equal(await reporter.waitTurn(), true);
  assert.deepEqual(logger.warnings, [`shop/beat: ${server.url}: 503 no majority`]);
  await reporter.close();
});

test("the pause after a failure is random", async (t) => {
  const { server, reporter, open } = await joined(t);
  t.mock.method(Math, "random", () => 0.75);
  const wait = t.mock.method(Monitor.prototype, "wait");
  open.reply(503, "{}");
  await server.next();
  assert.ok(wait.mock.calls.some((call) => call.arguments[1] === 625));
  await reporter.close();
});

test("a resignation hides no loss", async (t) => {
  const { server, reporter } = await joined(t);
  await reporter.holding({}, (term) => {
    term.lost();
    assert.equal(term.leads, false);
  });
  await reporter.close();
  assert.equal(server.resignations[0].reason, "lost");
});
