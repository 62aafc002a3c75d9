package io.github.leadershipjournal.druid;

import io.github.leadershipjournal.client.LockRevision;
import io.github.leadershipjournal.client.Reporter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.curator.framework.CuratorFramework;
import org.apache.druid.discovery.DruidLeaderSelector;
import org.apache.druid.server.coordinator.duty.DutyGroupStatus;

/**
 * Druid's own election with one rule more: a node that can't work stays out of the latch
 * while a fit one can lead.
 *
 * <p>Each place in the latch is held by a selector of Druid's own, which is dropped with the place.
 * If the extension itself fails, one of them takes over for good.
 */
final class JournaldLeaderSelector implements DruidLeaderSelector, Place.Terms {
  private static final int REACH_MILLIS = 1000;

  private final NodeContext node;
  private final String role;
  private final Supplier<DruidLeaderSelector> selectors;
  private final DruidLeaderSelector observer; // never enters the latch
  private final Latch latch;
  private final CheckRunner duties; // null for an Overlord
  private final Fitness fitness;
  private final Supervisor supervisor;
  private final Semaphore wake = new Semaphore(0);
  private final ExecutorService threads;
  private final AtomicInteger term = new AtomicInteger();

  private volatile Place place; // the newest one; null: none yet
  private volatile DruidLeaderSelector fallback; // null: the extension works
  private volatile long wonIn; // the count of sessions when the newest term began
  private Listener druid;
  private boolean closed;

  /**
   * Makes the selector of one role.
   *
   * @param path the latch that Druid uses
   * @param selectors makes Druid's own selectors for that latch
   * @param dutyGroups the duties of a Coordinator; null for other roles
   * @param silentWorkers those for which the start of an Overlord waits
   */
  JournaldLeaderSelector(
      NodeContext node,
      String role,
      CuratorFramework curator,
      String path,
      Supplier<DruidLeaderSelector> selectors,
      Supplier<List<DutyGroupStatus>> dutyGroups,
      Supplier<List<String>> silentWorkers) {
    this.node = node;
    this.role = role;
    this.selectors = selectors;
    observer = selectors.get();
    threads = Executors.newCachedThreadPool(Daemons.named("journald-" + role));
    List<CheckRunner> checks = new ArrayList<>(node.checks);
    duties = dutyGroups == null ? null : node.runner("duties", dutyCheck(dutyGroups));
    if (duties != null) {
      checks.add(duties);
    }
    fitness = new Fitness(checks, millis(node.config.becomeLeaderTimeout));
    checks.forEach(check -> check.onChange(wake::release));
    latch = new Latch(curator, path, node.id, node.name, wake::release);
    StartReports starts = new StartReports(node, role, silentWorkers);
    supervisor =
        new Supervisor(
            node,
            role,
            latch,
            fitness,
            starts,
            this::enter,
            JournaldLeaderSelector::reachable,
            wake);
  }

  private DutyCheck dutyCheck(Supplier<List<DutyGroupStatus>> dutyGroups) {
    return new DutyCheck(
        dutyGroups,
        this::leading,
        millis(node.config.dutyTimeout),
        e -> node.log.alert(role + ": the duties of this Druid can't be checked", e));
  }

  private static Duration millis(org.joda.time.Duration duration) {
    return Duration.ofMillis(duration.getMillis());
  }

  private Duration leading() {
    Place place = this.place;
    return place == null ? Duration.ZERO : place.leading();
  }

  /**
   * Returns who is first in the latch. This node is not named before it leads: a client would be
   * sent from it to itself.
   */
  @Override
  public String getCurrentLeader() {
    String leader = observer.getCurrentLeader();
    return node.id.equals(leader) && !isLeader() ? null : leader;
  }

  /**
   * Whether this node leads. It does not from the moment in which ZooKeeper is out of reach, nor
   * in a later session, nor when the process stood still for longer than its session lasts.
   */
  @Override
  public boolean isLeader() {
    if (fallback != null) {
      return fallback.isLeader();
    }
    Place place = this.place;
    return place != null
        && place.leads()
        && latch.connected()
        && latch.sessionCount() == wonIn
        && System.nanoTime() - confirmedAt() < latch.sessionTimeout().toNanos();
  }

  /** When the latch was last read, by System.nanoTime. */
  long confirmedAt() {
    return supervisor.confirmedAt();
  }

  @Override
  public int localTerm() {
    return term.get();
  }

  @Override
  public void registerListener(Listener listener) {
    druid = listener;
    if (duties != null) {
      duties.start();
    }
    node.reports.join(role, supervisor);
    threads.execute(this::supervise);
  }

  private void supervise() {
    try {
      supervisor.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Druid stops
    } catch (Throwable e) { // also an Error, such as a class that this Druid lacks
      fallBack(e);
    }
  }

  /**
   * Leaves the election to Druid until the process restarts. Its terms then have no revision. A
   * place needs a supervisor, so its term ends first.
   */
  private void fallBack(Throwable cause) {
    if (threads.isShutdown()) {
      return; // Druid stops, and has closed what the supervisor used
    }
    node.log.alert(role + ": journald-druid has failed, and Druid elects as without it", cause);
    try {
      while (place != null && place.state() != Place.State.LEFT) {
        place.awaitNotStopping();
        place.leave(Reporter.because(Reporter.FAILED, "an error in journald-druid: " + cause));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Druid stops
    }
    synchronized (this) {
      if (!closed) {
        fallback = selectors.get();
        fallback.registerListener(new Unsupervised());
      }
    }
  }

  /** Passes the calls of Druid's selector on as they are, and reports the terms. */
  private final class Unsupervised implements Listener {
    private String session;

    @Override
    public void becomeLeader() {
      session = UUID.randomUUID().toString();
      began(session, null);
      try {
        druid.becomeLeader();
      } catch (RuntimeException e) {
        ended(session, "becomeLeader failed: " + e);
        throw e;
      }
      leads(session);
    }

    @Override
    public void stopBeingLeader() {
      lost(session);
      druid.stopBeingLeader();
    }
  }

  /** Druid holds the lock that its listener needs: nothing here waits for the listener. */
  @Override
  public synchronized void unregisterListener() {
    if (closed) {
      return;
    }
    closed = true;
    FatalError.in(Thread.getAllStackTraces().values()).ifPresent(node.reports::fatalError);
    supervisor.stop();
    if (duties != null) {
      duties.close();
    }
    threads.shutdownNow();
    if (place != null) {
      place.close();
    }
    if (fallback != null) {
      fallback.unregisterListener();
    }
  }

  private synchronized Optional<Place> enter() {
    if (closed) {
      return Optional.empty();
    }
    place = new Place(selectors.get(), druid, this::first, this, threads);
    place.enter();
    return Optional.of(place);
  }

  /** Returns this node's place if it may lead. After a failure the supervisor enters anew. */
  private Optional<Latch.Member> first() {
    try {
      return supervisor.admit();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Throwable e) { // an Error would leave a first node that does nothing
      node.log.warn(role + ": its place in the latch can't be read", e);
    }
    return Optional.empty();
  }

  /** Whether a node accepts connections: the marks of a dead one stay until its session ends. */
  private static boolean reachable(String id) {
    URI url = URI.create(id);
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(url.getHost(), url.getPort()), REACH_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void began(String session, LockRevision lock) {
    wonIn = latch.sessionCount();
    term.incrementAndGet();
    node.reports.granted(role, session, lock);
    node.log.info(role + ": leads, in session " + session);
  }

  @Override
  public void leads(String session) {
    fitness.started();
    node.reports.confirmed(role, session);
  }

  @Override
  public void ended(String session, String reason) {
    node.reports.revoked(role, session, reason);
    node.log.info(role + ": leads no more: " + reason);
  }

  @Override
  public void lost(String session) {
    ended(session, latch.loss(wonIn));
  }

  @Override
  public void idles() {
    wake.release();
  }

  @Override
  public void stopsSlowly() {
    long seconds = Place.STOP_TIMEOUT.toSeconds();
    node.log.alert(role + ": Druid's stopBeingLeader takes longer than " + seconds + " s", null);
  }

  /** The node contends on, as with Druid 33, which does not even try to clean up. */
  @Override
  public void cleanupFailed(Throwable cause) {
    node.log.warn(role + ": Druid could not stop all parts of its failed start", cause);
  }

  /** Ends the process, as Druid 37 does. Druid 33 lives on, and never contends again. */
  @Override
  public void stopFailed(Throwable cause) {
    if (!threads.isShutdown()) { // else Druid stops already
      node.exit(role + ": Druid's stopBeingLeader threw, so the process ends", cause);
      unregisterListener();
    }
  }
}
