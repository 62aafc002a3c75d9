package io.github.leadershipjournal.client;

import java.util.EnumSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Logs the start and the end of an outage once, whichever thread notices it.
 *
 * <p>An outage is over after 2 s without failures. That time doubles with each
 * outage that follows another within 10 minutes, up to 10 minutes, so that a
 * server that fails now and then does not flood the log.
 */
final class OutageLog {
  private static final long MIN_CALM_MILLIS = 2_000;
  private static final long MAX_CALM_MILLIS = 600_000;

  /** The kinds of requests. An outage lasts while one of them fails. */
  enum Requests {
    EVENTS,
    HEARTBEATS
  }

  private final Log log;
  private final LongSupplier clock; // milliseconds, monotonic
  private final Set<Requests> failing = EnumSet.noneOf(Requests.class);
  private boolean logged; // the start of an outage, but not its end
  private long start;
  private long lastFailure;
  private long calm; // time without failures that ends the outage; 0: there was none

  OutageLog(Log log, LongSupplier clock) {
    this.log = log;
    this.clock = clock;
  }

  /** Records that no server answers requests of a kind. */
  void failed(Requests kind, Exception cause) {
    synchronized (this) {
      long now = clock.getAsLong();
      boolean relapse = calm != 0 && now - lastFailure < MAX_CALM_MILLIS;
      lastFailure = now;
      failing.add(kind);
      if (logged) {
        return;
      }
      logged = true;
      start = now;
      calm = relapse ? Math.min(2 * calm, MAX_CALM_MILLIS) : MIN_CALM_MILLIS;
    }
    boolean forbidden = cause instanceof HttpException && ((HttpException) cause).isForbidden();
    String state = forbidden ? "refuses this candidate" : "is unreachable; events are buffered";
    log.warn("journald " + state + ": " + cause.getMessage(), null);
  }

  /**
   * Records a success, and returns whether all kinds of requests succeed again.
   */
  boolean succeeded(Requests kind) {
    boolean recovered;
    long seconds;
    synchronized (this) {
      recovered = failing.remove(kind) && failing.isEmpty();
      if (!logged || !failing.isEmpty() || clock.getAsLong() - lastFailure < calm) {
        return recovered;
      }
      logged = false;
      seconds = (lastFailure - start) / 1_000;
    }
    log.info("journald is reachable again after " + seconds + " s");
    return recovered;
  }
}
