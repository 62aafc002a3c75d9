package io.github.leadershipjournal.druid;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.druid.java.util.common.DateTimes;
import org.apache.druid.server.coordinator.duty.DutyGroupStatus;

/**
 * Fails for a Coordinator that leads and assigns no segments. Duties that were paused by an
 * operator still begin.
 */
final class DutyCheck implements LeadershipHealthCheck {
  private static final String ASSIGNING = "HistoricalManagementDuties";

  private final Supplier<List<DutyGroupStatus>> groups;
  private final Supplier<Duration> leading;
  private final Duration timeout;
  private final Consumer<LinkageError> onUnreadable;
  private volatile boolean unreadable;

  /**
   * Makes a check.
   *
   * @param groups the duties, as the Coordinator's own API shows them
   * @param leading for how long this node has led; zero if it does not
   * @param onUnreadable hears, once, that this Druid shows its duties in another way
   */
  DutyCheck(
      Supplier<List<DutyGroupStatus>> groups,
      Supplier<Duration> leading,
      Duration timeout,
      Consumer<LinkageError> onUnreadable) {
    this.groups = groups;
    this.leading = leading;
    this.timeout = timeout;
    this.onUnreadable = onUnreadable;
  }

  @Override
  public String getUnhealthyReason() {
    try {
      return unreadable ? null : idleness();
    } catch (LinkageError e) { // it says nothing about the duties
      unreadable = true;
      onUnreadable.accept(e);
      return null;
    }
  }

  private String idleness() {
    Duration idle = leading.get();
    if (idle.compareTo(timeout) <= 0) {
      return null;
    }
    long now = DateTimes.nowUtc().getMillis();
    for (DutyGroupStatus group : groups.get()) {
      if (group.getName().equals(ASSIGNING) && group.getLastRunStart() != null) {
        idle = Duration.ofMillis(now - group.getLastRunStart().getMillis());
      }
    }
    return idle.compareTo(timeout) <= 0
        ? null
        : "no run of " + ASSIGNING + " has begun for " + idle.toSeconds() + " s";
  }
}
