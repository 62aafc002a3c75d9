package io.github.leadershipjournal.flink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.runtime.leaderelection.LeaderInformation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class GuardedDriverTest {
  private static final LeaderInformation ADDRESS =
      LeaderInformation.known(FakeElection.SESSION, "http://jm:8081");
  private static final UUID FORMER = new UUID(0, 1);
  private final RuntimeException refused = new IllegalStateException("403");

  private final FakeElection flink = new FakeElection();
  private final FakeEntries entries = new FakeEntries();
  private final CompletableFuture<Void> storesDone = new CompletableFuture<>();
  private GuardedDriver driver;

  @BeforeEach
  void join() throws Exception {
    driver =
        new GuardedDriver(flink, flink, Terms.IGNORED, entries, storesDone, Duration.ofMillis(10));
  }

  @AfterEach
  void close() {
    storesDone.complete(null);
    driver.close();
  }

  private void lead() throws Exception {
    flink.last().win();
    assertEquals("grant " + FakeElection.SESSION, flink.next());
  }

  @Test
  void anEntryStaysUntilItsComponentConfirms() throws Exception {
    lead();
    driver.publishLeaderInformation("restserver", LeaderInformation.empty());
    driver.publishLeaderInformation("restserver", ADDRESS);
    assertEquals("restserver http://jm:8081", flink.last().nextWrite());
  }

  private void assertWritten(String... expected) {
    assertEquals(Arrays.asList(expected), new ArrayList<>(flink.last().written));
    flink.last().written.clear();
  }

  @Test
  void theEntriesOfFormerJobsGoBeforeTheResourceManagersIsWritten() throws Exception {
    entries.shown.put("dispatcher", FORMER);
    entries.shown.put("job-1", FORMER);
    entries.shown.put("job-2", FORMER);
    lead();
    driver.publishLeaderInformation("job-2", ADDRESS);
    driver.publishLeaderInformation("resource_manager", ADDRESS);
    assertWritten("job-2 http://jm:8081", "job-1 erased", "resource_manager http://jm:8081");
  }

  @Test
  void aFormerJobGoesAlthoughTheWatchHasNotShownIt() throws Exception {
    lead();
    driver.publishLeaderInformation("job-1", LeaderInformation.known(FORMER, "old"));
    driver.publishLeaderInformation("resourcemanager", ADDRESS);
    assertWritten("job-1 old", "job-1 erased", "resourcemanager http://jm:8081");
  }

  @Test
  void flinkMayEraseTheEntryOfAJob() throws Exception {
    lead();
    driver.publishLeaderInformation("job-1", LeaderInformation.empty());
    assertWritten("job-1 erased");
  }

  @Test
  void flinkIsAnsweredWhileADriverStarts() throws Exception {
    driver.release();
    CompletableFuture<Boolean> leads = new CompletableFuture<>();
    CompletableFuture<Void> answered = new CompletableFuture<>();
    flink.starting =
        started -> {
          started.win();
          new Thread(() -> leads.complete(driver.hasLeadership())).start();
          answered.join();
        };
    CompletableFuture<Void> contends = CompletableFuture.runAsync(driver::contend);
    try {
      assertTrue(leads.get(20, TimeUnit.SECONDS));
    } finally {
      answered.complete(null);
    }
    contends.join();
  }

  @Test
  void anInterfaceWithANewMethodIsNoticed() {
    GuardedDriver.requireKnownInterfaces();
    assertThrows(
        UnsupportedOperationException.class,
        () -> GuardedDriver.requireAllMethods(GuardedDriver.class, Runnable.class));
  }

  @Test
  void theEntryOfAnEndedComponentIsRemoved() throws Exception {
    lead();
    driver.deleteLeaderInformation("job-1");
    assertEquals("job-1 removed", flink.last().nextWrite());
  }

  @Test
  void aRefusedReadLeavesTheLastWordToTheElector() throws Exception {
    flink.last().failure = refused;
    assertFalse(driver.hasLeadership());
    lead();
    assertTrue(driver.hasLeadership());
    flink.last().listener.onRevokeLeadership();
    assertFalse(driver.hasLeadership());
  }

  @Test
  void aFailedWriteIsRepeatedByFlinkAndEndsNothing() throws Exception {
    lead();
    flink.last().failure = refused;
    driver.publishLeaderInformation("restserver", ADDRESS);
    assertEquals("restserver is empty", flink.next(), "so that Flink publishes what it confirmed");
  }

  @Test
  void aFailedRemovalIsRepeated() throws Exception {
    lead();
    flink.last().failure = refused;
    driver.deleteLeaderInformation("job-1");
    flink.last().failure = null;
    assertEquals("job-1 removed", flink.last().nextWrite());
    assertTrue(flink.heardNothingMore());
  }

  @Test
  void otherErrorsAreFlinksBusiness() throws Exception {
    flink.last().listener.onError(new IllegalStateException("the ConfigMap is gone"));
    assertEquals("error the ConfigMap is gone", flink.next());
  }

  @Test
  void aSecondGrantOfOneElectionIsIgnored() throws Exception {
    lead();
    flink.last().win();
    flink.last().listener.onRevokeLeadership();
    assertEquals("revoke", flink.next());
  }

  @Test
  void theLockIsKeptForTheStoresAndNotTakenAgainAtShutdown() throws Exception {
    lead();
    driver.close();
    assertTrue(flink.last().holdsLock, "a finished job is still to be removed");
    storesDone.complete(null);
    assertEquals("released", flink.last().nextWrite());
    assertFalse(flink.last().holdsLock);
    assertTrue(flink.heardNothingMore(), "the components have been told by Flink itself");
  }

  @Test
  void aShutdownThatHangsReleasesTheLockOnceItsJobsHaveStopped() throws Exception {
    lead();
    driver.publishLeaderInformation("job-1", ADDRESS);
    driver.releaseAtShutdown();
    assertTrue(flink.last().holdsLock, "a job still runs");
    driver.deleteLeaderInformation("job-1");
    flink.last().written.clear();
    driver.releaseAtShutdown();
    assertEquals("released", flink.last().nextWrite());
    assertEquals("revoke", flink.next());
  }

  @Test
  void aShutdownThatHangsAfterTheCloseReleasesTheLock() throws Exception {
    lead();
    driver.close();
    driver.releaseAtShutdown();
    assertWritten("released");
  }

  @Test
  void aReleaseRevokesOnceAndTheProcessStandsBack() throws Exception {
    lead();
    driver.release();
    assertEquals("revoke", flink.next());
    assertEquals("released", flink.last().nextWrite());
    assertFalse(driver.hasLeadership());
    assertTrue(flink.heardNothingMore());
    assertEquals(1, flink.drivers.size());

    driver.contend();
    driver.contend();
    assertEquals(2, flink.drivers.size());
    lead();
    assertTrue(driver.hasLeadership());
  }

  @Test
  void aLockThatIsReleasedIsTriedAtOnce() throws Exception {
    driver.lockReleased();
    assertEquals(2, flink.drivers.size());
    lead();
    driver.lockReleased();
    assertEquals(2, flink.drivers.size(), "it holds the lock");
    assertTrue(driver.hasLeadership());
  }

  @Test
  void aProcessThatStandsBackLeavesTheLockToOthers() throws Exception {
    driver.release();
    driver.lockReleased();
    assertEquals(1, flink.drivers.size());
  }

  @Test
  void anElectionThatCannotBeJoinedIsTriedAgain() throws Exception {
    driver.release();
    flink.away.set(2);
    driver.contend();
    assertTrue(flink.joined.tryAcquire(2, 20, TimeUnit.SECONDS));
  }

  @Test
  void aClosedDriverDoesNotContendAgain() throws Exception {
    driver.release();
    driver.close();
    driver.contend();
    assertEquals(1, flink.drivers.size());
  }
}
