package io.github.leadershipjournal.druid;

import io.github.leadershipjournal.client.Reporter;
import io.github.leadershipjournal.client.Yield;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.zookeeper.KeeperException;

/**
 * Decides whether a node is in the latch. It looks at the latch, the checks and
 * the leader's work each second, and when one of them changes.
 *
 * <p>A standby stays out of the latch while another node {@linkplain Cover can
 * lead}, if it is unfit or journald has told it to stand back. So somebody leads
 * even where nobody is fit. A node also gives up its place when
 *
 * <ul>
 *   <li>the place belongs to an ended session of ZooKeeper, or is gone;
 *   <li>it leads, and ZooKeeper is out of reach;
 *   <li>becomeLeader failed;
 *   <li>it leads and can't work, and a node behind it is fit;
 *   <li>journald orders it to yield, and its successor stands behind it.
 * </ul>
 *
 * <p>Another node counts as fit if all that fails there are folders that fail here too, and this
 * node has a further fault.
 *
 * <p>Overload follows the leader, so only one leader in an hour gives way for its silence. While
 * the next one is silent, all nodes report that as their failure: journald then pages, and finds
 * nobody to whom it could order a yield. A transfer needs {@code --force} meanwhile.
 */
final class Supervisor {
  private static final Duration LOOK = Duration.ofSeconds(1);
  private static final Duration FIRST_RETRY = Duration.ofSeconds(1);
  private static final Duration LONGEST_RETRY = Duration.ofSeconds(3); // Druid's own: 1 to 5 s
  private static final int MAX_FAILED_LOOKS = 5;
  private static final String DISPLACED =
      Reporter.because(Reporter.LOST, "the latch does not have it as the leader");
  private static final String OVERLOADED = "two leaders have fallen silent within an hour";

  /** How long a leader waits for those between it and its successor to leave. */
  static final Duration MAKE_ROOM = Duration.ofSeconds(5);

  /** Has the node enter the latch. */
  interface Entrance {
    /** Returns the new place; empty if Druid has stopped meanwhile. */
    Optional<Place> enter();
  }

  private final Latch latch;
  private final Fitness fitness;
  private final Allowance moves;
  private final Cover cover;
  private final Entrance entrance;
  private final Predicate<String> reachable;
  private final Semaphore wake;
  private final EventLog log;
  private final String role;
  private final Finding overload;
  private final StartReports starts;
  private final Backoff retries = new Backoff(FIRST_RETRY, LONGEST_RETRY);

  private final AtomicReference<Yield> order = new AtomicReference<>(); // null: none
  private volatile String standBack; // the reason of journald's order; null: none
  private volatile Faults wonWith; // those that the node had when its newest term began
  private volatile long wonIn; // the count of sessions then
  private volatile long confirmedAt = System.nanoTime();
  private volatile boolean stopped;

  // Of the thread that runs this.
  private Place place; // null: the node is out of the latch
  private long presentAt;
  private long enterAt = System.nanoTime();
  private Long readySince; // when the leader began to wait for room; null: it does not
  private Long unawareSince; // since when it leads without ZooKeeper; null: it does not
  private Long aloneSince; // since when it leads unfit before a fit node; null: it does not
  private String told; // what the last alert said of the node; null: it is fit
  private String started = ""; // the newest session whose start has succeeded
  private int failedLooks;

  Supervisor(
      NodeContext node,
      String role,
      Latch latch,
      Fitness fitness,
      StartReports starts,
      Entrance entrance,
      Predicate<String> reachable,
      Semaphore wake) {
    this.role = role;
    this.latch = latch;
    this.fitness = fitness;
    this.starts = starts;
    this.moves = new Allowance(node.config.maxMovesPerHour);
    this.cover = new Cover(node.id, System.nanoTime());
    this.entrance = entrance;
    this.reachable = reachable;
    this.wake = wake;
    this.log = node.log;
    this.overload = new Finding("overload:" + role, node.config, node.reports::health);
  }

  /** When the latch was last known to be as this node believes, by System.nanoTime. */
  long confirmedAt() {
    return confirmedAt;
  }

  /** Takes an order of journald. It stands until its term has ended, or it is withdrawn. */
  void onYield(Yield order) {
    this.order.set(order);
    wake.release();
  }

  /** Takes an order of journald. It stands until a call with null. */
  void onStandBack(String reason) {
    standBack = reason;
    wake.release();
  }

  /**
   * Returns this node's place if its term may begin. Druid's selector may be
   * quicker than the next look, so its thread asks ZooKeeper once more.
   */
  Optional<Latch.Member> admit() throws Exception {
    Latch.View view = latch.read();
    confirmedAt = System.nanoTime();
    Faults faults = fitness.faults(Duration.ZERO, null);
    if (view.leads().isEmpty() || reasonToStayOut(faults, view.comparedTo(faults)) != null) {
      return Optional.empty();
    }
    wonWith = faults;
    wonIn = latch.sessionCount();
    return view.leads();
  }

  /**
   * Runs until {@link #stop}, or until its thread is interrupted.
   *
   * @throws Exception if ZooKeeper answers, but the latch can't be used
   */
  void run() throws Exception {
    try {
      while (!stopped) {
        look();
        if (wake.tryAcquire(LOOK.toMillis(), TimeUnit.MILLISECONDS)) {
          wake.drainPermits();
        }
      }
    } finally {
      overload.update(null);
      starts.staysOutFor(null);
      latch.abandonMark(); // unfit nodes would wait for this one
    }
  }

  void stop() {
    stopped = true;
  }

  private void look() throws Exception {
    Duration stalled = place == null ? Duration.ZERO : place.stalled();
    boolean checked = fitness.checked(); // first: a verdict may come between the two
    String waitsFor = place == null ? null : starts.obstacle(place.session(), stalled);
    Faults faults = fitness.faults(stalled, waitsFor);
    tellFitness(faults);
    if (!latch.connected()) {
      lookWithoutZooKeeper();
      return;
    }
    unawareSince = null;
    try {
      Latch.View view = latch.view().comparedTo(faults);
      boolean remains = latch.removeRemains(); // first: others may wait for it
      confirmedAt = System.nanoTime();
      latch.mark(checked && standBack == null ? faults.onlyFolders() : Optional.empty());
      latch.markOverload(isOverloaded(faults));
      overload.update(latch.isOverloaded() ? OVERLOADED : null);
      String stayOut = reasonToStayOut(faults, view);
      starts.staysOutFor(place == null && stayOut != null ? fitness.failedStart() : null);
      if (place != null) {
        decide(view, remains, faults, stayOut);
      } else if (checked && stayOut == null) {
        enterWhenDue(faults.isEmpty() && standBack == null);
      }
      failedLooks = 0;
    } catch (InterruptedException e) {
      throw e;
    } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException e) {
      return; // Druid's selector hears of it, too
    } catch (Exception e) {
      if (++failedLooks >= MAX_FAILED_LOOKS) {
        throw e;
      }
      log.warn(role + ": the latch can't be read", e);
      Thread.sleep(LOOK.toMillis()); // so that a burst of changes counts once
    }
  }

  /** Whether this node is a successor that has fallen silent. One that won silent has not. */
  private boolean isOverloaded(Faults faults) throws Exception {
    boolean hasFallenSilent = faults.isSilent() && leads() && !wonWith.isSilent();
    return hasFallenSilent && latch.hasRecentSilence();
  }

  private boolean leads() {
    return place != null && place.leads();
  }

  private void lookWithoutZooKeeper() throws InterruptedException {
    long now = System.nanoTime();
    presentAt = now; // it has time to enter the latch again
    cover.disconnected(now);
    aloneSince = null;
    if (place == null) {
      return;
    }
    place.interruptSlowStart();
    // Druid's selector ends the work when Curator tells it of the loss. But Curator
    // has one thread for that, which another listener may hold for the whole outage.
    if (place.state() != Place.State.LEADING) {
      unawareSince = null;
    } else if (unawareSince == null) {
      unawareSince = now;
    } else if (now - unawareSince >= LOOK.toNanos()) {
      leave(latch.loss(wonIn));
    }
  }

  /** Says why a standby leaves the election to others. Null: it contends. */
  private String reasonToStayOut(Faults faults, Latch.View view) {
    boolean fitNode = cover.byFitNode(view, System.nanoTime());
    String ordered = standBack;
    if (ordered != null && (fitNode || cover.byLeader(view))) {
      return "journald has it stand back: " + ordered;
    }
    return fitNode && !faults.isEmpty() ? faults.toString() : null;
  }

  private void enterWhenDue(boolean wanted) {
    long now = System.nanoTime();
    if (now - enterAt >= 0 && (wanted || !cover.isEarly(now))) {
      place = entrance.enter().orElse(null);
      presentAt = now;
    }
  }

  private void decide(Latch.View view, boolean remains, Faults faults, String stayOut)
      throws Exception {
    Place.State state = place.state();
    if (state == Place.State.LEADING && !started.equals(place.session())) {
      retries.succeeded();
      latch.forgetSlowStart();
      started = place.session();
      starts.succeeded(started);
    }
    if (view.own().isPresent() || state == Place.State.STOPPING) {
      presentAt = System.nanoTime();
    }
    switch (state) {
      case WAITING:
        keepWaiting(view, remains, stayOut);
        break;
      case REFUSED:
        leave(stayOut != null ? stayOut : "its place is not the first one of its session");
        break;
      case FAILED:
        // Not Reporter.FAILED: where no node can start, journald would hold them all down for long.
        String failure = "becomeLeader failed: " + place.failure();
        fitness.startFailed(failure);
        enterAt = System.nanoTime() + retries.failed().toNanos();
        leave(failure);
        break;
      case STARTING:
      case LEADING:
        keepLeading(view, faults);
        break;
      default: // Druid's selector or its process is stopping
    }
  }

  private void keepWaiting(Latch.View view, boolean remains, String stayOut)
      throws InterruptedException {
    readySince = null;
    Optional<Latch.Member> own = view.own();
    if (own.isEmpty()) {
      if (remains || System.nanoTime() - presentAt > Cover.ABSENCE.toNanos()) {
        leave("it has no place in the latch");
      }
    } else if (stayOut != null && !own.get().term().equals(place.session())) {
      // While the znode of its last term is there, Druid's selector pauses. It
      // would take an interrupt for a fault, and alert "I am a zombie".
      leave(stayOut);
    }
  }

  private void keepLeading(Latch.View view, Faults faults) throws Exception {
    // The view may be older than the place.
    if (view.leads().isEmpty() && latch.read().leads().isEmpty()) {
      boolean isSameSession = latch.sessionCount() == wonIn;
      leave(isSameSession ? DISPLACED : latch.loss(wonIn));
      return;
    }
    Yield order = standingOrder();
    Optional<String> successor = faults.isEmpty() ? Optional.empty() : successor(view);
    if (successor.isEmpty()) {
      aloneSince = null;
    } else if (aloneSince == null) {
      aloneSince = System.nanoTime();
    }
    if (!faults.isEmpty()) {
      Set<String> common = successor.map(view::failingOn).orElse(Set.of());
      Faults own = faults.without(common);
      boolean wonFit = wonWith.without(common).isEmpty();
      String obstacle = obstacle(own, wonFit);
      if (obstacle == null) {
        if (view.fit.contains(view.behind().get(0)) || hasWaited()) {
          giveWay(own, wonFit);
        }
        return;
      }
      tell("leads on though it can't work", faults, obstacle);
    }
    if (order == null) {
      readySince = null;
    } else if (mayYield(order.successor(), view)) {
      noteSilence(faults);
      leave("yielded");
    }
  }

  /**
   * Whether the named node is next or, failing that, a fit one. journald may name
   * a node that has lost ZooKeeper, and unfit ones would then lead in turns.
   */
  private boolean mayYield(String successor, Latch.View view) throws Exception {
    List<String> behind = view.behind();
    if (!behind.isEmpty()
        && (successor.isEmpty() || successor.equals(latch.nameOf(behind.get(0))))) {
      return true;
    }
    return hasWaited() && successor(view).isPresent();
  }

  private Yield standingOrder() {
    Yield order = this.order.get();
    if (order != null && (order.isWithdrawn() || !place.session().equals(order.session()))) {
      this.order.compareAndSet(order, null);
      return null;
    }
    return order;
  }

  /** Whether others have had their time to make room. One without the extension never does. */
  private boolean hasWaited() {
    long now = System.nanoTime();
    if (readySince == null) {
      readySince = now;
    }
    return now - readySince >= MAKE_ROOM.toNanos();
  }

  /**
   * Says why an unfit leader stays. Null: it gives way. The limit on moves is
   * for checks that flap, so it spares a node that won for lack of a fit one.
   *
   * @param own the faults that its successor does not have
   */
  private String obstacle(Faults own, boolean wonFit) throws Exception {
    if (aloneSince == null) {
      return "no fit node stands behind it";
    }
    if (isOverloaded(own)) {
      Faults other = own.without(Set.of(PortCheck.NAME));
      return other.isEmpty() ? OVERLOADED : obstacle(other, wonFit);
    }
    // A slow worker delays the start of each node, so only one is given up.
    if (!own.hasFailedCheck()) {
      if (!fitness.isTooSlow(place.stalled())) {
        return "this start may succeed";
      }
      if (latch.hasSlowStart()) {
        return "the start before this one was too slow as well";
      }
    } else if (own.mayFailForAll(Duration.ofNanos(System.nanoTime() - aloneSince))) {
      return "the other nodes may have the same fault";
    }
    boolean flaps = wonFit && !moves.left(System.nanoTime());
    return flaps ? "it has given way too often within an hour" : null;
  }

  /**
   * Returns a fit node that would follow at once. A dead one keeps its place, and everybody behind
   * it waiting, until its session ends. One that is alive and unfit leaves by itself.
   */
  private Optional<String> successor(Latch.View view) {
    for (String id : view.behind()) {
      if (!reachable.test(id)) {
        return Optional.empty();
      }
      if (view.fit.contains(id)) {
        return Optional.of(id);
      }
    }
    return Optional.empty();
  }

  private void giveWay(Faults own, boolean wonFit) throws Exception {
    if (fitness.isTooSlow(place.stalled())) {
      latch.noteSlowStart();
      fitness.startFailed(own.toString());
    }
    if (wonFit) {
      moves.use(System.nanoTime());
    }
    noteSilence(own);
    leave(Reporter.because(Reporter.FAILED, own.toString()));
  }

  private void noteSilence(Faults faults) throws Exception {
    if (faults.isSilent()) {
      latch.noteSilence();
    }
  }

  private void tellFitness(Faults faults) {
    if (!faults.isEmpty() && !leads()) {
      tell("is a standby that can't work", faults, "it leads only if no fit node can");
    } else if (faults.isEmpty() && told != null) {
      told = null;
      log.info(role + ": is fit again");
    }
  }

  /** Emits an alert, unless the last one had the same consequence. */
  private void tell(String state, Faults faults, String consequence) {
    if (!consequence.equals(told)) {
      told = consequence;
      log.alert(role + ": " + state + " (" + faults + "): " + consequence, null);
    }
  }

  private void leave(String reason) throws InterruptedException {
    if (place.leave(reason)) {
      log.info(role + ": left the latch: " + reason);
      place = null;
      aloneSince = null;
      readySince = null;
      wake.release();
    }
  }
}
