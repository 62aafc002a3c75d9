package io.github.leadershipjournal.flink;

import io.github.leadershipjournal.client.Reporter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.flink.runtime.leaderelection.LeaderInformation;

/**
 * Tells journald what becomes of each component. Flink elects a process, so
 * that all of its components have the same session; jobs come and go within it.
 */
final class Reports implements Terms {
  private final Reporter reporter;
  private final Entries entries;
  private final Circumstances circumstances;
  private final Supplier<Optional<String>> fatalError;
  private final List<StorageCheck> checks;
  private final LockReader reader;

  // Guarded by this. The sessions don't change while reports wait in the reader.
  private boolean leads;
  private boolean hasRecovered; // the dispatcher of the session
  private String session; // the newest of the process; null before its first
  private String unreported; // the newest that has ended before its lock was read
  private String predecessor; // the session that it follows
  private final Set<String> led = new HashSet<>(); // components of the session
  private final Set<String> jobs = new HashSet<>(); // of the session, whose elections go on

  /** The reporter, the circumstances and the checks are closed with the reports. */
  Reports(
      Reporter reporter,
      Entries entries,
      Circumstances circumstances,
      Supplier<Optional<String>> fatalError,
      List<StorageCheck> checks) {
    this.reporter = reporter;
    this.entries = entries;
    this.circumstances = circumstances;
    this.fatalError = fatalError;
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
    circumstances.granted();
    jobs.clear();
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
      if (Components.isJob(component)) {
        jobs.add(component);
      }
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
        reader.report(lock -> reader.readJobs(kept -> reporter.recovered(component, own, kept)));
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
    boolean isDying = noteFatalError();
    if (!isDying && jobs.remove(component)) {
      reader.report(lock -> reporter.ended(component, session, Reporter.FINISHED));
    } else {
      reader.report(lock -> stop(component, Reporter.SHUTDOWN));
    }
  }

  /** An end is reported before the lock is released, so that a successor's grant undoes it. */
  private void stop(String component, String reason) {
    if (circumstances.fate() == Fate.END) {
      reporter.ended(component, session, reason);
    } else {
      reporter.revoked(component, session, reason);
    }
  }

  /** Returns whether the process is dying of one, which the reporter knows from then on. */
  private boolean noteFatalError() {
    Optional<String> error = fatalError.get();
    error.ifPresent(reporter::fatalError);
    return error.isPresent();
  }

  @Override
  public synchronized void revoked(String reason) {
    noteFatalError();
    String why =
        reason.equals(Reporter.LOST) ? Reporter.because(reason, circumstances.whyLost()) : reason;
    if (reader.end()) {
      led.forEach(component -> stop(component, why));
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
    noteFatalError();
    Fate fate = circumstances.fate();
    circumstances.close();
    if (finished) {
      endElections(Reporter.FINISHED);
    } else if (fate == Fate.END) {
      endElections(Reporter.SHUTDOWN);
    } else if (fate == Fate.UPGRADE) {
      reporter.upgrading();
    }
    reporter.close();
  }

  /** Only a process that has led can end elections, since that needs a session. */
  private synchronized void endElections(String reason) {
    if (session != null && !session.equals(unreported)) { // journald would refuse an unknown one
      Components.PERMANENT.forEach(component -> reporter.ended(component, session, reason));
      jobs.forEach(job -> reporter.ended(job, session, reason));
    }
  }
}
