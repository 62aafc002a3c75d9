package io.github.leadershipjournal.flink;

import io.github.leadershipjournal.client.LockRevision;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the reports of a term back until the revision of its lock is read.
 * Flink's electors don't tell it, and Flink must not wait for the read.
 */
final class LockReader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LockReader.class);

  private final Entries entries;
  private final ScheduledThreadPoolExecutor reads =
      new ScheduledThreadPoolExecutor(
          1, Daemons.named("journald-flink-lock"), new ThreadPoolExecutor.DiscardPolicy());

  // Guarded by this.
  private final List<Consumer<LockRevision>> waiting = new ArrayList<>();
  private String reading; // the session whose reports wait; null if none do
  private LockRevision lock;

  LockReader(Entries entries) {
    this.entries = entries;
  }

  synchronized void begin(String session) {
    reading = session;
    reads.execute(() -> read(session));
  }

  /** Runs a report after the earlier ones. It gets null if the lock could not be read. */
  synchronized void report(Consumer<LockRevision> report) {
    if (reading == null) {
      report.accept(lock);
    } else {
      waiting.add(report);
    }
  }

  /**
   * Ends the term, and returns whether it was reported. Otherwise it never is,
   * because a grant without a revision could displace the successor now.
   */
  synchronized boolean end() {
    boolean wasReported = reading == null;
    reading = null;
    waiting.clear();
    return wasReported;
  }

  /** Reads the stored jobs in the background. */
  void readJobs(Consumer<Set<String>> report) {
    reads.execute(() -> {
      try {
        report.accept(entries.readJobs());
      } catch (Exception | LinkageError e) {
        LOG.warn("Jobs that no longer exist may stay in journald: {}", e.toString());
      }
    });
  }

  private void read(String session) {
    try {
      Optional<LockRevision> held = entries.readLock();
      if (held.isPresent()) {
        release(session, held.get());
      } else {
        readLater(session);
      }
    } catch (Exception | LinkageError e) {
      LOG.warn("The revision of the lock is not known to journald: {}", e.toString());
      release(session, null);
    }
  }

  /** The process has lost the lock and does not know yet, as after a long pause. */
  private synchronized void readLater(String session) {
    if (session.equals(reading)) {
      LOG.info("The term is not reported, since the backend does not show its lock as held");
      ScheduledFuture<?> unused = reads.schedule(() -> read(session), 1, TimeUnit.SECONDS);
    }
  }

  private synchronized void release(String session, LockRevision found) {
    if (session.equals(reading)) {
      reading = null;
      lock = found;
      waiting.forEach(this::report);
      waiting.clear();
    }
  }

  @Override
  public void close() {
    reads.shutdownNow();
  }
}
