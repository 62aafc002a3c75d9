package io.github.leadershipjournal.druid;

import java.time.Duration;
import java.util.Arrays;

/**
 * Samples for how long a start has stood still, as one does that waits for a worker (druid #20339).
 *
 * <p>The time in which it computes, or in which the node waits for its database, does not count.
 * The next leader would need that time too, so giving the start up would only prolong the outage.
 */
final class Stall {
  private final Thread starter;
  private long sampledAt = System.nanoTime();
  private Duration total = Duration.ZERO;

  Stall(Thread starter) {
    this.starter = starter;
  }

  /** Returns the time so far. The state of this moment counts for all since the last call. */
  synchronized Duration sample() {
    long now = System.nanoTime();
    if (starter.getState() != Thread.State.RUNNABLE && !usesDatabase()) {
      total = total.plusNanos(now - sampledAt);
    }
    sampledAt = now;
    return total;
  }

  /** A Coordinator's start leaves its queries to other threads. All of Druid's go through Jdbi. */
  private static boolean usesDatabase() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getClassName().contains(".jdbi."));
  }
}
