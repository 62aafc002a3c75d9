package io.github.leadershipjournal.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Reports one candidate of an external election to journald. Create one
 * reporter per process and candidate name.
 *
 * <p>All methods except {@link #close} return immediately, and are safe to call
 * from any thread and with any lock held. Events are delivered in order.
 * Retries do not duplicate them. While journald is unreachable, up to
 * {@link Options.Builder#queueSize} events are buffered; if the queue is full,
 * the oldest are dropped, and the current terms are reported again afterwards.
 *
 * <p>Call {@code granted} and {@link #revoked} for each component from the
 * elector's own callbacks.
 *
 * <p>Each term needs a new session. A component's session is over once the host
 * has revoked it, ended it, or reported one that follows it. A late call, such
 * as a confirmation from another thread, does not open it again. The reporter
 * remembers the last 10,000 ended sessions.
 *
 * <p>In a group where journald elects, the reporter logs a warning and stays out
 * until the group's election is external.
 *
 * <p>Once it is started, no method throws. A report that journald can't take, such as one without a
 * session, is logged once and dropped; it affects no other. A reason, error or
 * delay may be null.
 */
public final class Reporter implements AutoCloseable {
  /** Stands for whichever session is open, in {@link #granted(String, String, String)}. */
  public static final String UNKNOWN_SESSION = "*";

  /** A reason for {@link #revoked}: the leader hands over, and a successor should come. */
  public static final String RELEASED = "released";

  /** A reason for {@link #revoked}: the process stops in order. */
  public static final String SHUTDOWN = "shutdown";

  /** A reason for {@link #revoked}: the service is done, and no successor is wanted. */
  public static final String FINISHED = "finished";

  /** A reason for {@link #revoked}: the elector has taken the lock away. */
  public static final String LOST = "lost";

  /** A reason for {@link #revoked}: the leader can't do its work. */
  public static final String FAILED = "failed";

  static final int CLOSE_TIMEOUT_MILLIS = 2_000;
  private static final Duration MAX_DELAY = Duration.ofDays(365);

  private final SafeLog log;
  private final boolean hasEpochs;
  private final ReporterState state;
  private final HttpClient http;
  private final EventSender sender;
  private final List<Thread> threads = new ArrayList<>();

  private Reporter(Options options, Orders orders) {
    log = options.log;
    hasEpochs = options.epochs;
    LongSupplier clock = () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    state = new ReporterState(options, clock);
    http = new HttpClient(options);
    OutageLog outages = new OutageLog(options.log, clock);
    sender = new EventSender(options, state, http, outages);
    threads.add(sender);
    threads.add(new HeartbeatLoop(options, state, http, outages));
    threads.add(new StandingWatcher(options, state, http));
    threads.add(new OrderDispatcher(options, state, orders));
  }

  /**
   * Starts a reporter. It joins the group as soon as journald is reachable.
   *
   * @throws NullPointerException if an argument is null
   */
  public static Reporter start(Options options, Orders orders) {
    Objects.requireNonNull(options, "options");
    Objects.requireNonNull(orders, "orders");
    Reporter reporter = new Reporter(options, orders);
    for (Thread thread : reporter.threads) {
      thread.start();
    }
    return reporter;
  }

  /**
   * Adds its cause to {@link #LOST} or {@link #FAILED}, which {@code journald why}
   * then shows. Without a cause it returns the reason.
   */
  public static String because(String reason, String cause) {
    return orEmpty(cause).isEmpty() ? reason : reason + ": " + cause;
  }

  /** Reports that the candidate was elected leader of a component. */
  public void granted(String component, String session) {
    granted(component, session, null);
  }

  /**
   * Reports an election, and that the previous leader's session is over. A
   * leader that was killed can't say so itself, and journald would raise the
   * alert OverlappingTerms.
   *
   * @param follows the previous session; {@link #UNKNOWN_SESSION} if the elector
   *     guarantees its end without knowing it; null or empty if there was none
   */
  public void granted(String component, String session, String follows) {
    granted(component, session, follows, null);
  }

  /**
   * Reports an election with the lock's revision. Prefer this method, since
   * without a revision a late report may displace the next leader for a while.
   *
   * @param follows see {@link #granted(String, String, String)}
   * @param lock null if the elector has no revision
   */
  public void granted(String component, String session, String follows, LockRevision lock) {
    if (!isTerm("granted", component, session)) {
      return;
    }
    boolean isNamed =
        !orEmpty(follows).isEmpty()
            && !follows.equals(session)
            && isUsable("granted", Names.problem("follows", follows, null));
    reportUnlessEnded(
        "granted",
        () -> state.granted(component, session, isNamed ? follows : "", usableOrNull(lock)));
  }

  private LockRevision usableOrNull(LockRevision lock) {
    if (lock == null || lock.problem() == null) {
      return lock;
    }
    log.warnOnce("a grant is reported to journald without its lock: " + lock.problem(), null);
    return null;
  }

  /**
   * Reports the address at which the leader can be reached. The address may
   * change within a session. If the session is new, this also reports the
   * grant, so components may come and go under one election.
   */
  public void confirmed(String component, String session, String address) {
    if (!isTerm("confirmed", component, session)) {
      return;
    }
    if (address == null || Event.isTooLong(address)) {
      refuse("confirmed", "address is " + (address == null ? "null" : "longer than 65,535 bytes"));
      return;
    }
    reportUnlessEnded("confirmed", () -> state.confirmed(component, session, address));
  }

  /**
   * Reports that publishing the leader's address failed and will be retried.
   */
  public void retrying(String component, String session, String error, Duration after) {
    if (isTerm("retrying", component, session)) {
      report(() -> state.retrying(component, session, orEmpty(error), millis(after)));
    }
  }

  /**
   * Reports whether the leader serves requests. Unknown until it is reported.
   */
  public void ready(String component, String session, boolean ready, String reason) {
    if (isTerm("ready", component, session)) {
      report(() -> state.ready(component, session, ready, orEmpty(reason)));
    }
  }

  /**
   * Reports the end of a session: the candidate's own, or one that a grant of
   * the candidate follows. Clients still see the leader's address until the next
   * leader confirms.
   *
   * @param reason {@link #RELEASED}, {@link #SHUTDOWN}, {@link #FINISHED},
   *     {@link #LOST}, {@link #FAILED}, {@code yielded}, {@code expired} or free text
   * @see #because
   */
  public void revoked(String component, String session, String reason) {
    if (isTerm("revoked", component, session)) {
      report(() -> state.revoked(component, session, orEmpty(reason)));
    }
  }

  /**
   * Reports that a component no longer exists, such as a finished job. This
   * ends the session and the election, and removes the leader's address. If the
   * component returns while others still have the session, call
   * {@link #granted(String, String)} for it.
   */
  public void ended(String component, String session, String reason) {
    if (isTerm("ended", component, session)) {
      report(() -> state.ended(component, session, orEmpty(reason)));
    }
  }

  /**
   * Reports which jobs a new leader has recovered. Jobs are the components whose
   * names begin with {@code job-}. Once journald has the leader's term, the
   * elections of the group's other jobs end, except those that this process leads
   * or that a candidate has joined for.
   *
   * @param component the one whose leader knows all jobs
   * @param jobs the components of all jobs that exist
   */
  public void recovered(String component, String session, Collection<String> jobs) {
    if (isTerm("recovered", component, session)
        && isUsable("recovered", jobs == null ? "jobs is null" : null)) {
      report(() -> state.recovered(component, session, new HashSet<>(jobs)));
    }
  }

  /**
   * Reports one run of a health check. Call it for every run; the client
   * filters out successes that journald does not need.
   *
   * @param reason why the check failed; may be empty
   */
  public void health(String check, boolean passed, String reason) {
    if (isUsable("health", Names.problem("check", check, null))) {
      report(() -> state.health(check, passed, orEmpty(reason)));
    }
  }

  /**
   * Notes that the process is about to end because of an error. From now on, a
   * {@link #SHUTDOWN} and {@link #close} are reported as that failure. Only the
   * first call counts.
   */
  public void fatalError(String cause) {
    report(() -> state.fatalError(because(FAILED, cause)));
  }

  /**
   * Notes that all replicas are being stopped for an upgrade. After {@link #close},
   * journald gives the new ones five minutes before it pages.
   */
  public void upgrading() {
    report(state::upgrading);
  }

  /**
   * Returns the epoch of a session, which is its fencing token. It is 0 until journald has
   * recorded the term, and after the session has ended. Ask before each write, since it rises
   * if journald corrects the order of terms. It needs {@link Options.Builder#epochs}.
   */
  public long epoch(String component, String session) {
    if (!hasEpochs) {
      log.warnOnce("epoch() returns 0, since the options lack epochs()", null);
      return 0;
    }
    return component == null ? 0 : state.epoch(component, session);
  }

  /** Returns the number of events dropped because the queue was full. */
  public long dropped() {
    return state.dropped();
  }

  /**
   * Ends all sessions that are still open, leaves the group and flushes the
   * queue. Call it after the leader's work has stopped. It blocks for at most 2
   * seconds, also if the thread is interrupted; undelivered events are
   * discarded.
   */
  @Override
  public void close() {
    report(state::leaveGroup);
    boolean interrupted = false;
    long start = System.nanoTime();
    for (long left = CLOSE_TIMEOUT_MILLIS; left > 0 && sender.isAlive(); ) {
      try {
        sender.join(left);
      } catch (InterruptedException e) {
        interrupted = true; // hosts often interrupt their threads when they end
      }
      left = CLOSE_TIMEOUT_MILLIS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    }
    state.close();
    http.close();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs a report, so that a bug in it does not reach the host. */
  private void report(Runnable report) {
    try {
      report.run();
    } catch (RuntimeException | LinkageError e) {
      log.warnOnce("bug in the journald client; a report was dropped", e);
    }
  }

  /** Runs a report that returns false if its session has ended, and logs that. */
  private void reportUnlessEnded(String method, BooleanSupplier report) {
    report(() -> {
      if (!report.getAsBoolean()) {
        refuse(method, "its session has ended, and a new term needs a new session");
      }
    });
  }

  private boolean isTerm(String method, String component, String session) {
    return isUsable(method, Names.componentProblem(component))
        && isUsable(method, Names.problem("session", session, null));
  }

  /** Returns whether there is no problem with a call, and logs it if there is. */
  private boolean isUsable(String method, String problem) {
    if (problem != null) {
      refuse(method, problem);
    }
    return problem == null;
  }

  private void refuse(String method, String problem) {
    log.warnOnce("a call of " + method + "() is not reported to journald: " + problem, null);
  }

  private static String orEmpty(String text) {
    return text == null ? "" : text;
  }

  /** Returns a delay between 0 and a year. */
  private static long millis(Duration delay) {
    if (delay == null || delay.isNegative()) {
      return 0;
    }
    return (delay.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : delay).toMillis();
  }
}
