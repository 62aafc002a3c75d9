package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, unit = TimeUnit.SECONDS)
final class ReporterStateTest {
  private long now = 1_000_000;
  private long sequence;
  private ReporterState state;

  @BeforeEach
  void join() throws Exception {
    state = state(1000);
    assertEquals(Arrays.asList("join"), sent());
  }

  @Test
  void anyReasonFitsIntoAnEvent() throws Exception {
    String endless = String.join("", Collections.nCopies(5000, "x"));
    state.revoked("rest", "S1", "a\r\n\u001bb" + endless);
    String reason = state.nextBatch().get(0).text("reason");
    assertTrue(reason.startsWith("a \n bx"), reason);
    assertTrue(reason.length() <= 4096);
  }

  private ReporterState state(int queue) {
    Options options =
        Options.of("http://journald:8086", "flink", "jm-1")
            .components("rest", "web")
            .queueSize(queue)
            .build();
    return new ReporterState(options, () -> now);
  }

  /** What is sent now, which journald stores. */
  private List<String> sent() throws InterruptedException {
    List<Event> batch = state.nextBatch();
    sequence += batch.size();
    state.acknowledged(batch, sequence);
    return names(batch);
  }

  private static List<String> names(List<Event> batch) {
    List<String> names = new ArrayList<>();
    for (Event event : batch) {
      names.add(event.toString());
    }
    return names;
  }

  /** What journald says, with the terms and the covered components as JSON. */
  private boolean stand(long at, String terms, String covered) throws IOException {
    return stand(at, state.incarnation, true, terms, covered);
  }

  private boolean stand(long at, String life, boolean joined, String terms, String covered)
      throws IOException {
    return state.update(standing(at, life, joined, terms, covered));
  }

  private static Standing standing(
      long at, String life, boolean joined, String terms, String covered) throws IOException {
    return new Standing(
        Json.read(
            "{\"sequence\":"
                + at
                + ",\"time\":\"2026-01-01T00:00:00Z\",\"incarnation\":\""
                + life
                + "\",\"joined\":"
                + joined
                + ",\"health\":\"pass\",\"terms\":["
                + terms
                + "],\"covered\":["
                + covered
                + "],\"policy\":{\"health\":{\"successThreshold\":2,\"holdDown\":\"1m\","
                + "\"staleAfter\":\"1m30s\"},\"lease\":{\"renewEvery\":\"5s\"}}}"));
  }

  private static String term(String component, String session, int yield) {
    String order = ",\"yield\":{\"sequence\":" + yield + ",\"reason\":\"disk\",\"to\":\"jm-2\"}";
    return "{\"component\":\""
        + component
        + "\",\"session\":\""
        + session
        + "\""
        + (yield == 0 ? "" : order)
        + "}";
  }

  @Test
  void passesOnTheHighestTokenOfItsOwnSession() throws Exception {
    String open = "{\"component\":\"rest\",\"session\":\"%s\",\"epoch\":7%s}";
    state.granted("rest", "S1");
    stand(2, open.formatted("S0", ",\"token\":9"), "");
    assertEquals(0, state.epoch("rest", "S1"));
    stand(3, open.formatted("S1", ""), "");
    assertEquals(7, state.epoch("rest", "S1"));
    stand(4, open.formatted("S1", ",\"token\":3218841468954"), "");
    stand(5, open.formatted("S1", ",\"token\":9"), "");
    stand(6, "", ""); // displaced: the fence must see the old number
    assertEquals(3218841468954L, state.epoch("rest", "S1"));
    assertEquals(0, state.epoch("rest", "S0"));
    state.revoked("rest", "S1", "lost");
    assertEquals(0, state.epoch("rest", "S1"));
  }

  @Test
  void tellsWhatIsNews() throws Exception {
    state.granted("rest", "S1");
    state.granted("rest", "S1");
    state.confirmed("rest", "S1", "a");
    state.confirmed("rest", "S1", "a");
    state.retrying("rest", "S1", "", 5);
    state.confirmed("rest", "S1", "a");
    state.confirmed("job", "S1", "b");
    assertEquals(
        Arrays.asList(
            "grant of rest",
            "confirm of rest",
            "retry of rest",
            "confirm of rest",
            "grant of job",
            "confirm of job"),
        sent());
  }

  @Test
  void repeatsWhatWasNotAnswered() throws Exception {
    state.granted("rest", "S1");
    List<Event> first = state.nextBatch();
    state.revoked("rest", "S1", "lost");
    List<Event> again = state.nextBatch();
    assertEquals(first.get(0), again.get(0));
    assertEquals(Arrays.asList("grant of rest", "revoke of rest"), names(again));
    state.acknowledged(first, ++sequence);
    assertEquals(Arrays.asList("revoke of rest"), sent());
  }

  /** Failures of an outage go together with what came after them. */
  @Test
  void runsOfChecksGoLast() throws Exception {
    for (int i = 0; i < 150; i++) {
      state.health("disk", false, "full");
      state.granted("rest", "S" + i);
    }
    state.health("disk", true, "");
    List<Event> batch = state.nextBatch();
    assertEquals(250, batch.size(), "100 runs are kept, whatever the queue holds");
    assertEquals("grant of rest", batch.get(149).toString());
    assertEquals("pass", Json.object(batch.get(249).json.get("data")).get("status"));
  }

  @Test
  void saysInTheEndWhatHolds() throws Exception {
    state = state(3);
    state.confirmed("rest", "S1", "a");
    state.confirmed("web", "S1", "b");
    state.revoked("rest", "S1", "lost");
    assertEquals(2, state.dropped());
    List<Event> batch = state.nextBatch();
    assertEquals(2, state.acknowledged(batch, 1), "they are told of once");
    assertEquals(Arrays.asList("grant of web", "confirm of web"), sent());
    assertEquals(2, state.dropped());
  }

  @Test
  void keepsALockThatComesAfterTheConfirmation() throws Exception {
    state.confirmed("rest", "S1", "a");
    assertEquals(2, sent().size());
    state.granted("rest", "S1", "", LockRevision.of("zk", Long.MAX_VALUE));
    String grant = Json.write(state.nextBatch().get(0).json);
    assertTrue(grant.contains("{\"kind\":\"zk\",\"revision\":9223372036854775807}"), grant);
  }

  @Test
  void followsAPredecessor() throws Exception {
    state.granted("rest", "S2", "S1", null);
    state.granted("web", "S2", Reporter.UNKNOWN_SESSION, null);
    assertEquals("S1", Json.object(state.nextBatch().get(0).json.get("data")).get("follows"));
    assertEquals(Arrays.asList("grant of rest", "revoke of rest", "grant of web"), sent());
  }

  @Test
  void reportsAgainWhatWasForbidden() throws Exception {
    state.confirmed("rest", "S1", "a");
    state.nextBatch().forEach(state::forbidden);
    state.contacted();
    state.ready("rest", "S1", true, "");
    assertEquals(Arrays.asList("ready of rest"), sent());
    now += 30_000;
    state.contacted();
    assertEquals(Arrays.asList("grant of rest", "confirm of rest"), sent());
  }

  private void standBack(String life) throws IOException {
    Standing standing = standing(++sequence, life, true, "", "");
    standing.standBack.put("rest", "excluded");
    state.update(standing);
    ReporterState.Order order = assertDoesNotThrow(state::nextOrder);
    assertEquals("rest", order.component);
    assertEquals(life.equals(state.incarnation) ? "excluded" : null, order.standBack);
    assertTrue(state.isValid(order));
  }

  @Test
  void standsBackOnlyAsLongAsJournaldSaysSo() throws Exception {
    standBack(state.incarnation);
    stand(++sequence, "", "");
    assertNull(state.nextOrder().standBack, "the order is over");

    standBack(state.incarnation);
    now += 90_000;
    assertNull(state.nextOrder().standBack, "journald is silent");

    standBack(state.incarnation);
    standBack("another process");
  }

  @Test
  void givesEachOrderOnce() throws Exception {
    state.confirmed("rest", "S1", "a");
    sent();
    stand(sequence + 1, term("rest", "S1", 7), "\"rest\"");
    stand(sequence + 2, term("rest", "S1", 7), "\"rest\"");
    ReporterState.Order order = state.nextOrder();
    assertEquals("rest (session S1): disk", order.yield.toString());
    assertEquals("jm-2", order.yield.successor());
    assertTrue(state.isValid(order));
    state.revoked("rest", "S1", "yielded");
    assertFalse(state.isValid(order));
    now += 60_000; // the hold-down
    assertEquals("rest", state.nextOrder().component);
    stand(sequence + 3, term("rest", "S1", 9), "");
    state.leaveGroup();
    assertNull(state.nextOrder());
  }

  /** An operator's newer order takes the place of one that was not followed. */
  @Test
  void givesNewerOrders() throws Exception {
    state.confirmed("rest", "S1", "a");
    sent();
    stand(sequence + 1, term("rest", "S1", 7), "");
    state.nextOrder();
    stand(sequence + 2, term("rest", "S1", 8), "");
    assertEquals("rest", state.nextOrder().yield.component());
  }

  /** journald has started again, and is behind for a moment. */
  @Test
  void takesNothingOlder() throws Exception {
    state.confirmed("rest", "S1", "a");
    sent();
    stand(100, term("rest", "S1", 0), "");
    stand(50, term("rest", "S0", 7), "");
    assertEquals(Long.toString(100), state.streamHeaders().get("Last-Event-ID"));
    now += 29_000;
    stand(51, "", "");
    assertEquals(Long.toString(100), state.streamHeaders().get("Last-Event-ID"));
    stand(101, term("rest", "S1", 0), "");
    now += 29_000;
    stand(52, "", "");
    assertEquals(Long.toString(101), state.streamHeaders().get("Last-Event-ID"));
  }

  /** The journal was lost, or restored to what it was a day ago. */
  @Test
  void joinsARestoredJournal() throws Exception {
    state.confirmed("rest", "S1", "a");
    sent();
    stand(100, term("rest", "S1", 0), "");
    stand(5, "", false, "", "");
    now += 30_000;
    stand(6, "", false, "", "");
    assertEquals(
        Arrays.asList("join", "grant of rest", "confirm of rest"), names(state.nextBatch()));
  }

  /** The restored journal has grown past the join, and names an earlier process. */
  @Test
  void leavesItToTheStreamToTellOfAReplacement() throws Exception {
    Standing seen = standing(100, state.incarnation, true, "", "");
    state.streamed(seen);
    state.update(seen);
    assertFalse(stand(200, "earlier", true, "", ""));
    assertFalse(state.isNewest(), "it must not take the key of a successor");
    assertEquals("100", state.streamHeaders().get("Last-Event-ID"));

    Standing next = standing(150, "later", true, "", "");
    state.streamed(next);
    assertTrue(state.update(next));
  }

  @Test
  void joinsAnewWhereItWasPutOut() throws Exception {
    stand(sequence + 1, state.incarnation, false, "", "");
    assertEquals(Arrays.asList("join"), sent());
  }

  @Test
  void endsTermsOfAnEarlierLife() throws Exception {
    state.granted("web", "S2");
    stand(sequence + 1, term("rest", "S1", 0), "");
    assertEquals(Arrays.asList("grant of web"), sent(), "not while something is still to be told");
    stand(sequence + 1, term("rest", "S1", 0) + "," + term("web", "S2", 0), "");
    now += 14_999;
    stand(sequence + 1, term("rest", "S1", 0) + "," + term("web", "S2", 0), "");
    state.ready("web", "S2", true, "");
    assertEquals(Arrays.asList("ready of web"), sent(), "a namesake may still lead");
    now += 1;
    stand(sequence + 1, term("rest", "S1", 0) + "," + term("web", "S2", 0), "");
    stand(sequence + 2, term("rest", "S1", 0) + "," + term("web", "S2", 0), "");
    assertEquals(Arrays.asList("revoke of rest"), sent());
  }

  @Test
  void aLeaderTakesItsNameBack() throws Exception {
    String first = state.incarnation;
    state.confirmed("rest", "S1", "a");
    sent();
    stand(++sequence, "namesake", true, term("rest", "S2", 0), "");
    assertFalse(state.isActive(), "its term was superseded");
    stand(++sequence, "namesake", true, term("rest", "S1", 0) + "," + term("web", "S2", 0), "");
    assertFalse(state.isActive(), "the namesake leads too");
    stand(++sequence, "namesake", true, term("rest", "S1", 0), "");
    assertEquals(Arrays.asList("join", "grant of rest", "confirm of rest"), sent());
    assertFalse(first.equals(state.incarnation));
    stand(++sequence, term("rest", "S1", 7), "");
    assertEquals("S1", state.nextOrder().yield.session());
  }

  @Test
  void onlyTheLeaveTellsOfAnUpgrade() throws Exception {
    state.granted("rest", "S1");
    sent();
    state.upgrading();
    state.leaveGroup();
    assertEquals(
        List.of("shutdown", "shutdown: upgrade"),
        state.nextBatch().stream().map(event -> event.text("reason")).toList());
  }

  @Test
  void aJoinNamesTheLock() throws Exception {
    Options options = Options.of("http://j", "g", "c").components("web").lock("zk:/a").build();
    String join = Json.write(new ReporterState(options, () -> now).nextBatch().get(0).json);
    assertTrue(join.contains("\"leadership-journal.io/lock\":\"zk:/a\","), join);
  }

  @Test
  void repeatsARefusedGrantWithTheNextHeartbeat() throws Exception {
    state.granted("rest", "S1", "", LockRevision.of("zk", 2));
    state.granted("web", "S1"); // without a revision, a repetition could displace a successor
    state.nextBatch().forEach(grant -> assertNull(state.stale(grant)));
    sent();
    state.contacted();
    state.contacted();
    assertEquals(Arrays.asList("grant of rest"), sent());
  }

  @Test
  void endsOtherJobsOnlyAsTheJournalsLeader() throws Exception {
    state.granted("rest", "S2");
    state.recovered("rest", "S2", Collections.emptySet());
    state.granted("job-new", "S2");
    sent();
    state.endOtherJobs(
        Collections.singletonMap("rest", "S3"), Collections.singletonMap("job-next", "S3"));

    Map<String, String> jobs = new HashMap<>();
    jobs.put("job-new", "S2");
    jobs.put("job-old", "S1");
    Map<String, String> open = new HashMap<>(jobs);
    open.put("rest", "S2");
    state.endOtherJobs(open, jobs);
    assertEquals(Arrays.asList("withdraw of job-old", "revoke of job-old"), sent());
    assertFalse(state.hasRecovered());
  }

  /** Two hosts that both claim to lead must not take turns quickly. */
  @Test
  void waitsEverLongerToReportAClosedTerm() throws Exception {
    state.confirmed("rest", "S1", "a");
    assertNull(state.stale(state.nextBatch().get(0)), "its successor may have been quicker");
    sent();
    for (int turn = 1; turn <= 3; turn++) {
      stand(sequence, "", "");
      now += (15_000 << (turn - 1)) - 1;
      stand(sequence, "", "");
      state.ready("rest", "S1", true, "");
      assertEquals(Arrays.asList("ready of rest"), sent());
      now++;
      stand(sequence, "", "");
      assertEquals("S1~" + turn, state.stale(state.nextBatch().get(0)));
      assertEquals(Arrays.asList("grant of rest", "grant of rest", "confirm of rest"), sent());
    }
  }

  /** Makes each call for S1 of rest, and expects no event of it, even a minute later. */
  private void assertStaysEnded(String openTerms) throws Exception {
    sent();
    state.confirmed("rest", "S1", "late");
    state.retrying("rest", "S1", "timeout", 5);
    state.ready("rest", "S1", true, "");
    state.granted("rest", "S1", Reporter.UNKNOWN_SESSION, null);
    stand(sequence, openTerms, "");
    now += 60_000;
    stand(sequence, openTerms, "");
    state.ready("other", "S9", true, "");
    assertEquals(Arrays.asList("ready of other"), sent());
  }

  @Test
  void aRevokedSessionStaysEnded() throws Exception {
    state.granted("rest", "S1");
    state.granted("web", "S1");
    state.revoked("rest", "S1", "lost");
    assertStaysEnded(term("web", "S1", 0));
    state.confirmed("web", "S1", "a");
    assertEquals(Arrays.asList("confirm of web"), sent(), "it has ended for one component");
  }

  @Test
  void aRevokeMayOvertakeItsGrant() throws Exception {
    state.revoked("rest", "S1", "lost");
    assertStaysEnded("");
  }

  @Test
  void aReplacedSessionStaysEnded() throws Exception {
    state.granted("rest", "S1");
    state.granted("rest", "S2");
    assertStaysEnded(term("rest", "S2", 0));
    state.ended("rest", "S1", "finished");
    state.confirmed("rest", "S2", "a");
    assertEquals(Arrays.asList("revoke of rest", "confirm of rest"), sent());
  }

  @Test
  void aFollowedSessionStaysEnded() throws Exception {
    state.granted("rest", "S2", "S1", null);
    assertStaysEnded(term("rest", "S2", 0));
  }

  @Test
  void aSessionStaysEndedInARestoredJournal() throws Exception {
    state.granted("rest", "S1");
    state.ended("rest", "S1", "finished");
    state.forgetJournal();
    assertStaysEnded("");
  }

  @Test
  void aComponentReturnsWithAGrantWhileItsElectionIsHeld() throws Exception {
    state.granted("rest", "S1");
    state.confirmed("job", "S1", "a");
    state.ended("job", "S1", "finished");
    sent();
    state.confirmed("job", "S1", "late");
    state.granted("job", "S1");
    state.confirmed("job", "S1", "b");
    assertEquals(Arrays.asList("grant of job", "confirm of job"), sent());
  }

  @Test
  void remembersOnlyTheNewestEndedSessions() throws Exception {
    for (int i = 0; i <= EndedSessions.CAPACITY; i++) {
      state.revoked("job-" + i, "S1", "lost");
    }
    assertFalse(state.confirmed("job-1", "S1", "a"));
    assertTrue(state.confirmed("job-0", "S1", "a"));
  }

  @Test
  void givesWayToALaterLife() throws Exception {
    assertFalse(stand(sequence - 1, "earlier", true, "", ""), "it is from before the join");
    assertTrue(stand(sequence + 1, "later", true, "", ""));
    assertFalse(stand(sequence + 2, "later", true, "", ""), "it is said once");
    assertFalse(state.isActive());
  }

  @Test
  void aProcessThatDiesOfAnErrorDoesNotShutDown() throws Exception {
    Arrays.asList("rest", "web", "job").forEach(component -> state.granted(component, "S1"));
    sent();
    state.fatalError("failed: no\u0000memory");
    state.fatalError("failed: a consequence");
    state.revoked("job", "S1", Reporter.because(Reporter.LOST, "no session"));
    state.revoked("rest", "S1", Reporter.SHUTDOWN);
    state.leaveGroup();
    assertEquals(
        List.of("lost: no session", "failed: no memory", "failed: no memory", "failed: no memory"),
        state.nextBatch().stream().map(event -> event.text("reason")).toList());
  }

  @Test
  void leavesWithAllThatItLeads() throws Exception {
    state.confirmed("rest", "S1", "a");
    sent();
    state.leaveGroup();
    state.granted("web", "S2");
    assertEquals(Arrays.asList("revoke of rest", "leave"), sent());
    assertNull(state.nextBatch());
  }
}
