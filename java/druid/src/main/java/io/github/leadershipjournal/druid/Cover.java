package io.github.leadershipjournal.druid;

import java.time.Duration;

/**
 * Tells whether another node leads or is about to, so that this one can stay
 * out of the latch. Thread-safe. Times are those of {@link System#nanoTime}.
 */
final class Cover {
  /**
   * How long a fit node may be missing from the latch. Druid's selector stays
   * away for up to 5 s after it has lost ZooKeeper.
   */
  static final Duration ABSENCE = Duration.ofSeconds(15);

  /** How much later than this node the others may find ZooKeeper again. */
  static final Duration RECONNECTION = Duration.ofSeconds(5);

  private final String self;
  private boolean wasConnected;
  private long disconnectedAt;
  private long absentSince; // from then on there were fit nodes, all outside the latch

  Cover(String self, long now) {
    this.self = self;
    absentSince = now;
    disconnectedAt = now - RECONNECTION.toNanos();
  }

  synchronized void disconnected(long now) {
    absentSince = now;
    if (wasConnected) {
      disconnectedAt = now;
    }
  }

  /** Whether fit nodes may be missing only because they have yet to reconnect. */
  synchronized boolean isEarly(long now) {
    return now - disconnectedAt < RECONNECTION.toNanos();
  }

  /** Whether another node is fit and contends. Call it for each view. */
  synchronized boolean byFitNode(Latch.View view, long now) {
    wasConnected = true;
    boolean marked = view.fit.stream().anyMatch(id -> !id.equals(self));
    boolean present =
        view.members.stream().anyMatch(m -> !m.id.equals(self) && view.fit.contains(m.id));
    if (present || !marked) {
      absentSince = now;
    }
    return marked && now - absentSince < ABSENCE.toNanos();
  }

  /**
   * Whether another node is the first in the latch. Those further back don't
   * count: two nodes would leave for each other, again and again.
   */
  boolean byLeader(Latch.View view) {
    return !view.members.isEmpty() && !view.members.get(0).id.equals(self);
  }
}
