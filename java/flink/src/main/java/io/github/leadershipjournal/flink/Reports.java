package io.github.leadershipjournal.flink;

import io.github.leadershipjournal.client.Reporter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.flink.runtime.leaderelection.LeaderInformation;

/**
 * Tells journald what becomes of each component. Flink elects a process, so
 * that all of its components have the same session; jobs come and go within it.
 */
final class Reports implements Terms {
  private final Reporter reporter;
  private final Entries entries;
  private final List<StorageCheck> checks;
  private final LockReader reader;

  // Guarded by this. The sessions don't change while reports wait in the reader.
  private boolean leads;
  private boolean hasRecovered; // the dispatcher of the session
  private String session; // the newest of the process; null before its first
  private String unreported; // the newest that has ended before its lock was read
  private String predecessor; // the session that it follows
  private final Set<String> led = new HashSet<>(); // components of the session

  /** The reporter and its checks are closed with the reports. */
  Reports(Reporter reporter, Entries entries, List<StorageCheck> checks) {
    this.reporter = reporter;
    this.entries = entries;
    this.checks = checks;
    this.reader = new LockReader(entries);
  }

  /**
   * A process that was killed has ended no term. The grants of its successor
   * end them, by naming the session that they follow.
   */
  @Override
  public synchronized void granted(UUID id) {
    // The REST endpoint confirms first, so its entry has the newest session.
    Map<String, UUID> shown = entries.sessions();
    UUID former = shown.get("restserver");
    boolean isUnknown = former == null || former.toString().equals(unreported);
    predecessor = isUnknown ? Reporter.UNKNOWN_SESSION : former.toString();
    if (predecessor.equals(session)) {
      predecessor = ""; // the process has ended its own terms
    }
    leads = true;
    hasRecovered = false;
    session = id.toString();
    reader.begin(session);
    Components.PERMANENT.forEach(this::publishing);

    // A job gets its grant when it has recovered, which may be never.
    shown.forEach((component, s) -> {
      if (Components.isJob(component) && s.toString().equals(predecessor)) {
        reader.report(lock -> reporter.revoked(component, predecessor, "expired"));
      }
    });
  }

  @Override
  public synchronized void publishing(String id) {
    String component = Components.name(id);
    if (leads && led.add(component)) {
      reader.report(lock -> reporter.granted(component, session, predecessor, lock));
    }
  }

  /**
   * Flink skips a write in silence if the lock is lost. So only an entry that
   * the backend shows counts as confirmed.
   */
  @Override
  public synchronized void shown(String id, LeaderInformation information) {
    String component = Components.name(id);
    if (led.contains(component)
        && !information.isEmpty()
        && information.getLeaderSessionID().toString().equals(session)) {
      reader.report(lock -> reporter.confirmed(component, session, information.getLeaderAddress()));
      if (component.equals("dispatcher") && !hasRecovered) { // it confirms after its recovery
        hasRecovered = true;
        String own = session;
        reader.report(lock -> reader.readJobs(jobs -> reporter.recovered(component, own, jobs)));
      }
    }
  }

  @Override
  public synchronized void retrying(String id, String error, Duration after) {
    String component = Components.name(id);
    if (led.contains(component)) {
      reader.report(lock -> reporter.retrying(component, session, error, after));
    }
  }

  /**
   * The address of a JobManager that shuts down stays until the next one has
   * confirmed, or until the cluster turns out to be finished.
   */
  @Override
  public synchronized void ended(String id) {
    String component = Components.name(id);
    if (!led.remove(component)) {
      return;
    }
    if (Components.isJob(component)) {
      reader.report(lock -> reporter.ended(component, session, Reporter.FINISHED));
    } else {
      reader.report(lock -> reporter.revoked(component, session, Reporter.SHUTDOWN));
    }
  }

  @Override
  public synchronized void revoked(String reason) {
    if (reader.end()) {
      led.forEach(component -> reporter.revoked(component, session, reason));
    } else {
      unreported = session;
    }
    led.clear();
    leads = false;
  }

  @Override
  public void close(boolean finished) {
    checks.forEach(StorageCheck::close);
    reader.close();
    if (finished) {
      endElections();
    }
    reporter.close();
  }

  private synchronized void endElections() {
    if (session != null) {
      Components.PERMANENT.forEach(
          component -> reporter.ended(component, session, Reporter.FINISHED));
    }
  }
}
