package io.github.leadershipjournal.client;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff from 100 ms to 10 s, with jitter of up to one half. The
 * first attempt at each other server follows at once.
 */
final class Backoff {
  private static final long MIN_MILLIS = 100;
  private static final long MAX_MILLIS = 10_000;

  private final int servers;
  private int failures;
  private long next = MIN_MILLIS;

  Backoff(int servers) {
    this.servers = servers;
  }

  void succeeded() {
    failures = 0;
    next = MIN_MILLIS;
  }

  /** Records a failure, and returns how long to wait, in milliseconds. */
  long failed() {
    failures++;
    if (failures % servers != 0) {
      return 0;
    }
    long pause = next;
    next = Math.min(2 * next, MAX_MILLIS);
    return ThreadLocalRandom.current().nextLong(pause / 2, pause + 1);
  }

  /**
   * Returns whether all servers were down at once. One round of failures does
   * not show that: in a rolling restart, the first server is back when the last
   * one fails. So the others must have failed again.
   */
  boolean allFailed() {
    return failures >= 2 * servers - 1;
  }
}
