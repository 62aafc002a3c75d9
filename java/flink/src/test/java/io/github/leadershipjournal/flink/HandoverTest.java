package io.github.leadershipjournal.flink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class HandoverTest {
  private final FakeElection flink = new FakeElection();
  private final Handover handover = new Handover(Duration.ZERO);
  private GuardedDriver driver;

  @BeforeEach
  void join() throws Exception {
    driver =
        new GuardedDriver(
            flink, flink, Terms.IGNORED, Entries.NONE, FakeElection.DONE, Duration.ofHours(1));
    handover.ready(driver);
  }

  @AfterEach
  void close() throws Exception {
    driver.close();
  }

  @Test
  void aStandbyStandsBackUntilAllComponentsAreFree() {
    handover.onStandBack("restserver", "excluded");
    handover.onStandBack("dispatcher", "excluded");
    handover.onReleased();
    handover.onContend("restserver");
    handover.onContend("job-1");
    flink.last().win();
    assertFalse(driver.hasLeadership());
    assertEquals(1, flink.drivers.size());

    handover.onContend("dispatcher");
    flink.last().win();
    assertTrue(driver.hasLeadership());
  }

  @Test
  void anOrderToStandBackThatComesAfterAWinHasNoEffect() {
    flink.last().win();
    handover.onStandBack("restserver", "transfer");
    assertTrue(driver.hasLeadership());

    flink.last().listener.onRevokeLeadership();
    handover.onStandBack("dispatcher", "excluded");
    handover.onContend("dispatcher");
    assertEquals(2, flink.drivers.size());
  }
}
