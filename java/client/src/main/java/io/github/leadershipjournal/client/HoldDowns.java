package io.github.leadershipjournal.client;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Computes how long a candidate must not contend after a yield: until the
 * group's {@code holdDown} has expired and its checks pass. A hold-down ends
 * early if no other candidate can lead, or if journald has been silent for
 * {@code staleAfter}: an unhealthy leader is better than none. The same limit
 * applies to an order to stand back. Not thread-safe.
 *
 * <p>A component that the candidate has not joined for shares its election with
 * those that it has joined for. It counts as covered while one of them is.
 *
 * <p>Times are in milliseconds of a monotonic clock.
 */
final class HoldDowns {
  private final Collection<String> joined;
  private final Map<String, Long> startedAt = new HashMap<>(); // by component
  private Set<String> covered = Collections.emptySet();
  private Map<String, String> standBack = Collections.emptyMap();
  private long holdDown;
  private long staleAfter;
  private long lastContact;

  /** Creates an empty set for a candidate that joins for these components. */
  HoldDowns(Collection<String> joined) {
    this.joined = joined;
  }

  /** Records an answer from journald. */
  void contacted(long now) {
    lastContact = now;
  }

  void update(Standing standing, long now) {
    covered = standing.covered;
    standBack = standing.standBack;
    holdDown = standing.holdDown;
    staleAfter = standing.staleAfter;
    lastContact = now;
  }

  void start(String component, long now) {
    startedAt.put(component, now);
  }

  void cancel(String component) {
    startedAt.remove(component);
  }

  Set<String> components() {
    return startedAt.keySet();
  }

  /** Returns why the candidate must stand back now, by component. */
  Map<String, String> standBack(long now) {
    return untilStale(now) > 0 ? standBack : Collections.emptyMap();
  }

  /** Returns the time until journald's last word no longer counts. */
  long untilStale(long now) {
    return lastContact + staleAfter - now;
  }

  /**
   * Returns the time left for a component; zero or less once it has expired.
   */
  long remaining(String component, boolean healthy, long now) {
    long untilStale = untilStale(now);
    if (standBack.containsKey(component)) {
      return untilStale;
    }
    boolean shared = !joined.contains(component) && !Collections.disjoint(covered, joined);
    if (!covered.contains(component) && !shared) {
      return 0;
    }
    if (!healthy) {
      return untilStale;
    }
    return Math.min(untilStale, startedAt.get(component) + holdDown - now);
  }
}
