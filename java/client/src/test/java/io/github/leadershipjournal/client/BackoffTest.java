package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class BackoffTest {
  @Test
  void serversThatFailInTurnAreNoOutage() {
    Backoff ofTwo = new Backoff(2);
    ofTwo.failed();
    ofTwo.failed();
    assertFalse(ofTwo.allFailed());

    Backoff ofOne = new Backoff(1);
    ofOne.failed();
    assertTrue(ofOne.allFailed());
  }

  @Test
  void pausesGrowOnceAllServersHaveFailed() {
    Backoff backoff = new Backoff(2);
    assertEquals(0, backoff.failed());
    assertFalse(backoff.allFailed());
    for (long longest = 100; longest < 10_000; longest *= 2) {
      long pause = backoff.failed();
      assertTrue(pause >= longest / 2 && pause <= longest, pause + " ms");
      assertEquals(0, backoff.failed());
      assertTrue(backoff.allFailed());
    }
    assertTrue(backoff.failed() >= 5_000);
    backoff.succeeded();
    assertFalse(backoff.allFailed());
  }
}
