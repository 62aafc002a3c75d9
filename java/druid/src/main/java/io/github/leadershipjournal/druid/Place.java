package io.github.leadershipjournal.druid;

import io.github.leadershipjournal.client.LockRevision;
import io.github.leadershipjournal.client.Reporter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.druid.discovery.DruidLeaderSelector;

/**
 * One place in the latch, from when the node enters the latch until it leaves. Druid's own selector
 * holds the place and says when it is the first; this class has Druid work or not.
 *
 * <pre>
 * state     | first in the latch   | becomeLeader ends | ZooKeeper is lost | leave
 * ----------+----------------------+-------------------+-------------------+---------------
 * WAITING   | STARTING, or REFUSED |                   |                   | LEFT
 *           | if it must not lead  |                   |                   |
 * STARTING  |                      | LEADING, FAILED   | it is interrupted | LEFT, it is too
 * LEADING   |                      |                   | STOPPING          | LEFT
 * FAILED    |                      |                   | STOPPING          | LEFT
 * REFUSED   |                      |                   | WAITING           | LEFT
 * STOPPING  | (WAITING when Druid has stopped)         |                   | not before
 * </pre>
 *
 * <p>Whoever goes from STARTING, LEADING or FAILED to another state has Druid stop its work.
 * Druid's becomeLeader is interrupted only once it has run for {@link #START_GRACE}.
 */
final class Place implements DruidLeaderSelector.Listener {
  /**
   * After so long the next leader begins, though this one has not stopped. So a
   * log on a disk that hangs delays a failover by at most this time.
   */
  static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Druid's becomeLeader is not written for interrupts, so a start of the usual
   * length ends by itself. One that waits for a worker takes minutes, and would
   * then begin to work beside the next leader.
   */
  static final Duration START_GRACE = Duration.ofSeconds(5);

  enum State {
    WAITING,
    STARTING,
    LEADING,
    FAILED,
    REFUSED,
    STOPPING,
    LEFT
  }

  /** Hears of the terms that begin and end in this place. No call may block. */
  interface Terms {
    /** The lock is null if the place in the latch is not known. */
    void began(String session, LockRevision lock);

    /** Druid's becomeLeader has returned. */
    void leads(String session);

    void ended(String session, String reason);

    /** The term has ended because ZooKeeper is away. */
    void lost(String session);

    /** The place is the first one, but REFUSED or FAILED. */
    void idles();

    /** Druid's stopBeingLeader has taken {@link #STOP_TIMEOUT}, and goes on. */
    void stopsSlowly();

    /** Druid's stopBeingLeader threw, so some of the work may go on. */
    void stopFailed(Throwable cause);

    /** It threw after a failed start, as a Coordinator's does for a part that never began. */
    void cleanupFailed(Throwable cause);
  }

  private final DruidLeaderSelector selector; // Druid's own, for this place only
  private final DruidLeaderSelector.Listener druid;
  private final Supplier<Optional<Latch.Member>> first;
  private final Terms terms;
  private final ExecutorService threads;

  private State state = State.WAITING;
  private String session = "";
  private String firstSession = ""; // of the latch node that led last
  private int repeats; // further terms of that node
  private Thread starter; // runs becomeLeader; null: nobody does
  private Stall stall; // of the starter
  private long startedAt;
  private Throwable failure;

  /**
   * Makes a place that {@link #enter} takes.
   *
   * @param first returns this node's place if it is the first of the latch, and may lead
   */
  Place(
      DruidLeaderSelector selector,
      DruidLeaderSelector.Listener druid,
      Supplier<Optional<Latch.Member>> first,
      Terms terms,
      ExecutorService threads) {
    this.selector = selector;
    this.druid = druid;
    this.first = first;
    this.terms = terms;
    this.threads = threads;
  }

  void enter() {
    selector.registerListener(this);
  }

  synchronized State state() {
    return state;
  }

  synchronized boolean leads() {
    return state == State.STARTING || state == State.LEADING;
  }

  /** Names the term that this place has, or had last. */
  synchronized String session() {
    return session;
  }

  /** What becomeLeader threw. */
  synchronized Throwable failure() {
    return failure;
  }

  /** For how long becomeLeader has been running; zero if it does not. */
  private synchronized Duration starting() {
    return starter == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - startedAt);
  }

  /** For how long becomeLeader has stood still; zero if it does not run. */
  synchronized Duration stalled() {
    return starter == null ? Duration.ZERO : stall.sample();
  }

  /** For how long the node has led; zero if it does not. */
  synchronized Duration leading() {
    return leads() ? Duration.ofNanos(System.nanoTime() - startedAt) : Duration.ZERO;
  }

  /**
   * Druid's selector calls this when its latch node is the first one. Nothing is thrown back: the
   * selector would enter the latch again by itself.
   */
  @Override
  public void becomeLeader() {
    if (!begin(first.get())) {
      terms.idles();
      return;
    }
    Throwable thrown = null;
    try {
      druid.becomeLeader();
    } catch (Throwable e) { // an Error would leave a leader that does nothing
      thrown = e;
    }
    if (!began(thrown)) {
      terms.idles();
    }
  }

  private synchronized boolean begin(Optional<Latch.Member> place) {
    if (state != State.WAITING) {
      return false;
    }
    if (place.isEmpty()) {
      state = State.REFUSED;
      return false;
    }
    // An ended session stays ended, so a latch node that leads again needs another.
    String name = place.get().term();
    repeats = name.equals(firstSession) ? repeats + 1 : 0;
    firstSession = name;
    session = repeats == 0 ? name : name + "." + repeats;
    starter = Thread.currentThread();
    stall = new Stall(starter);
    startedAt = System.nanoTime();
    terms.began(session, place.get().revision()); // before anybody is told that this node leads
    state = State.STARTING;
    return true;
  }

  private synchronized boolean began(Throwable thrown) {
    starter = null;
    failure = thrown;
    notifyAll();
    if (state != State.STARTING) {
      Thread.interrupted(); // it was meant for becomeLeader
      return false;
    }
    state = thrown == null ? State.LEADING : State.FAILED;
    if (thrown == null) {
      terms.leads(session); // under the lock, or the end of the term could overtake it
    }
    return thrown == null;
  }

  /** Has becomeLeader end, if it has had its time. */
  synchronized void interruptSlowStart() {
    if (starting().compareTo(START_GRACE) >= 0) {
      starter.interrupt();
    }
  }

  /** Druid's selector calls this when ZooKeeper is away. It enters the latch again afterwards. */
  @Override
  public void stopBeingLeader() {
    boolean works;
    synchronized (this) {
      if (state == State.LEFT || state == State.WAITING) {
        return;
      }
      works = state != State.REFUSED;
      state = State.STOPPING;
    }
    if (works) {
      terms.lost(session());
      stopDruid();
    }
    synchronized (this) {
      if (state == State.STOPPING) { // it may have been closed
        state = State.WAITING;
      }
      notifyAll();
    }
  }

  /** Returns when Druid's selector is not stopping the work by itself. */
  synchronized void awaitNotStopping() throws InterruptedException {
    while (state == State.STOPPING) {
      wait();
    }
  }

  /**
   * Ends the work, then gives the place up, so that the next leader does not begin beside this one.
   * It returns when the work has ended.
   *
   * @return false if Druid's selector is stopping by itself
   */
  boolean leave(String reason) throws InterruptedException {
    boolean works;
    synchronized (this) {
      if (state == State.STOPPING || state == State.LEFT) {
        return false;
      }
      works = state != State.WAITING && state != State.REFUSED;
      state = State.LEFT;
    }
    if (!works) {
      selector.unregisterListener();
      return true;
    }
    terms.ended(session(), reason);
    CountDownLatch stopped = new CountDownLatch(1);
    try {
      threads.execute(() -> {
        stopDruid();
        stopped.countDown();
      });
      if (!stopped.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        terms.stopsSlowly();
      }
    } finally {
      selector.unregisterListener();
    }
    stopped.await();
    return true;
  }

  /** Gives the place up at once: Druid itself ends the work when its process stops. */
  void close() {
    boolean works;
    synchronized (this) {
      if (state == State.LEFT) {
        return;
      }
      works = leads();
      state = State.LEFT;
    }
    selector.unregisterListener();
    if (works) {
      terms.ended(session(), Reporter.SHUTDOWN);
    }
  }

  private void stopDruid() {
    try {
      awaitStarted();
      druid.stopBeingLeader();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Throwable e) {
      if (failure() == null) {
        terms.stopFailed(e);
      } else {
        terms.cleanupFailed(e);
      }
    }
  }

  private synchronized void awaitStarted() throws InterruptedException {
    while (starter != null) {
      long left = START_GRACE.minus(starting()).toNanos();
      if (left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      } else {
        starter.interrupt();
        wait();
      }
    }
  }
}
