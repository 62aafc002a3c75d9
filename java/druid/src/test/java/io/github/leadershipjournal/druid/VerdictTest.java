package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class VerdictTest {
  private final Verdict verdict = new Verdict(3);

  @Test
  void nothingIsKnownBeforeTheFirstRun() {
    assertFalse(verdict.known());
    assertNull(verdict.failure());
    assertFalse(verdict.settled());
  }

  @Test
  void theFirstRunCountsAtOnce() {
    verdict.add("full");
    assertEquals("full", verdict.failure());
  }

  @Test
  void onlyFailuresInARowChangeTheVerdict() {
    add(null, "full", "full", null, "full", "full");
    assertNull(verdict.failure());
    verdict.add("fuller");
    assertEquals("fuller", verdict.failure());
  }

  @Test
  void oneRunThatPassesDoesNotMakeADiskWell() {
    add("hangs", null, null, "hangs", null, null);
    assertEquals("hangs", verdict.failure());
    verdict.add(null);
    assertNull(verdict.failure());
  }

  @Test
  void aRunThatContradictsIsToBeConfirmed() {
    verdict.add(null);
    assertTrue(verdict.settled());
    verdict.add("full");
    assertFalse(verdict.settled());
    verdict.add(null);
    assertTrue(verdict.settled());
  }

  private void add(String... failures) {
    for (String failure : failures) {
      verdict.add(failure);
    }
  }
}
