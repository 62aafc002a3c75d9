package io.github.leadershipjournal.flink;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.flink.runtime.leaderelection.LeaderElectionDriver;
import org.apache.flink.runtime.leaderelection.LeaderElectionDriverFactory;
import org.apache.flink.runtime.leaderelection.LeaderInformation;
import org.apache.flink.runtime.leaderelection.LeaderInformationRegister;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A driver of Flink's that never erases the entry of a live leader.
 *
 * <ul>
 *   <li>An entry stays until its component confirms the new session, or ends.
 *       Only the entries of jobs go, before the ResourceManager's is written.
 *   <li>A read of the lock that fails does not end a confirmation. Writes are
 *       conditional on the lock, so that a process that has lost it changes
 *       nothing.
 *   <li>A write that fails is repeated while the process leads. It does not end
 *       the process.
 *   <li>A lock that was released at shutdown is not taken again. One that
 *       another process has released is taken at once.
 * </ul>
 *
 * <p>Flink calls a driver with the lock of its election service held, and takes
 * that lock in every method of a {@link Listener}. So no listener is called
 * with a lock of this class held.
 */
final class GuardedDriver implements LeaderElectionDriver {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedDriver.class);

  /** Where the failure of the write that a thread is doing goes. */
  private static final ThreadLocal<Throwable[]> WRITING = new ThreadLocal<>();

  private final LeaderElectionDriverFactory factory;
  private final Listener service;
  private final Terms terms;
  private final Entries entries;
  private final CompletableFuture<?> storesDone;
  private final Duration retryAfter;
  private final ScheduledThreadPoolExecutor retries =
      new ScheduledThreadPoolExecutor(1, Daemons.named("journald-flink-retry"));

  /** The session that the process has last written, by component. */
  private final Map<String, UUID> written = new ConcurrentHashMap<>();

  /** What keeps the lock after {@link #close}. */
  private final AtomicReference<Contention> lingering = new AtomicReference<>();

  // Changed under the lock of this. Flink's calls don't wait for it.
  private volatile Contention contention; // null while the process does not contend
  private boolean wanted = true; // whether it should
  private boolean closed;

  /**
   * Contends from now on.
   *
   * @param factory of Flink's own driver; each contention has a driver of its
   *     own
   * @param service Flink's election service
   * @param entries are closed with the driver
   * @param storesDone completes when Flink's stores need the lock no more
   */
  GuardedDriver(
      LeaderElectionDriverFactory factory,
      Listener service,
      Terms terms,
      Entries entries,
      CompletableFuture<?> storesDone,
      Duration retryAfter)
      throws Exception {
    this.factory = factory;
    this.service = service;
    this.terms = terms;
    this.entries = entries;
    this.storesDone = storesDone;
    this.retryAfter = retryAfter;
    retries.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy()); // closed
    join();
  }

  private synchronized void join() throws Exception {
    if (contention == null && wanted && !closed) {
      Contention next = new Contention();
      contention = next; // it may win before its driver is returned
      try {
        next.driver = factory.create(next);
      } finally {
        contention = next.driver == null ? null : next;
      }
    }
  }

  /** Joins the election, now or as soon as the backend can be reached. */
  private void joinAgain() {
    try {
      join();
    } catch (Exception e) {
      LOG.warn("The process can't join the election: {}", cause(e));
      later(this::joinAgain);
    }
  }

  /** Takes part in the election again after a release or a stand-back. */
  void contend() {
    synchronized (this) {
      wanted = true;
    }
    joinAgain();
  }

  /**
   * Gives leadership up and releases the lock. The process does not contend
   * before it is told.
   */
  void release() throws Exception {
    Contention last;
    synchronized (this) {
      wanted = false;
      last = detach();
    }
    if (last != null) {
      if (last.resign("yielded")) {
        service.onRevokeLeadership();
      }
      last.driver.close();
    }
  }

  /**
   * Leaves the election until {@link #contend}, unless the process has won it
   * meanwhile. Returns whether it has left.
   */
  boolean standBack() {
    Contention last;
    synchronized (this) {
      if (contention != null && !contention.withdraw()) {
        return false;
      }
      wanted = false;
      last = detach();
    }
    if (last != null) {
      last.closeElector();
    }
    return true;
  }

  /**
   * Releases the lock of a process whose own shutdown hangs, unless its
   * dispatcher or a job still runs: they would work beside their successors.
   * Flink is told without waiting for it, since the locks that this needs may
   * be held for ever.
   */
  void releaseAtShutdown() throws Exception {
    if (written.keySet().stream().anyMatch(c -> Components.isJob(c) || c.equals("dispatcher"))) {
      return;
    }
    Contention last;
    synchronized (this) {
      wanted = false;
      last = closed ? lingering.getAndSet(null) : detach();
    }
    if (last != null) {
      LOG.warn(
          "Flink's shutdown hangs after its jobs have stopped: the process leaves the election");
      if (last.resign("shutdown")) {
        retries.execute(service::onRevokeLeadership);
      }
      last.driver.close();
    }
  }

  /**
   * Tries to take a lock that somebody else has released. Flink's elector for
   * Kubernetes would notice at its next try, which comes after one to two retry
   * periods and a bit.
   */
  void lockReleased() {
    Contention last;
    synchronized (this) {
      if (contention == null || !contention.withdraw()) {
        return; // it has won meanwhile
      }
      last = detach();
    }
    last.closeElector();
    joinAgain();
  }

  /**
   * Flink closes its driver when the last component has left. A job that has
   * finished is removed from the store only afterwards, and on Kubernetes that
   * write needs the lock. It would be repeated for ever. Flink alone gets by,
   * since it takes the lock again by accident. So a leader keeps the lock until
   * the stores are done, but no longer than Flink's default lease.
   */
  @Override
  public void close() {
    Contention last;
    synchronized (this) {
      closed = true;
      last = detach();
    }
    entries.close();
    boolean holdsLock = last != null && last.resign("shutdown"); // Flink knows already
    if (last != null) {
      lingering.set(last);
    }
    if (holdsLock) {
      ScheduledFuture<?> unusedLimit = retries.schedule(this::leave, 15, TimeUnit.SECONDS);
      CompletableFuture<?> unused = storesDone.thenRun(this::leave);
    } else {
      leave();
    }
  }

  private void leave() {
    synchronized (lingering) { // nobody goes on before the lock is released
      Contention last = lingering.getAndSet(null);
      if (last != null) {
        last.closeElector();
      }
      retries.shutdownNow();
    }
  }

  private synchronized Contention detach() {
    Contention last = contention;
    contention = null;
    return last;
  }

  private void later(Runnable task) {
    ScheduledFuture<?> unused =
        retries.schedule(task, retryAfter.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public boolean hasLeadership() {
    Contention c = contention;
    return c != null && c.hasLeadership();
  }

  @Override
  public void publishLeaderInformation(String component, LeaderInformation information) {
    Contention c = contention;
    if (c != null) {
      c.publish(component, information);
    }
  }

  @Override
  public void deleteLeaderInformation(String component) {
    Contention c = contention;
    if (c != null) {
      c.delete(component);
    }
  }

  @Override
  public String toString() {
    Contention c = contention;
    return "GuardedDriver{" + (c == null ? "not contending" : c.driver) + "}";
  }

  /**
   * What is at the bottom of a failure. Flink's own exceptions say that its
   * retries are used up.
   */
  private static String cause(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause.toString();
  }

  /**
   * Fails if a later Flink has added to the interfaces, whose new calls would
   * not be passed on.
   */
  static void requireKnownInterfaces() {
    requireAllMethods(GuardedDriver.class, LeaderElectionDriver.class);
    requireAllMethods(Contention.class, Listener.class);
  }

  static void requireAllMethods(Class<?> wrapper, Class<?> flinks) {
    for (Method method : flinks.getMethods()) {
      try {
        Method unused = wrapper.getDeclaredMethod(method.getName(), method.getParameterTypes());
      } catch (NoSuchMethodException e) {
        throw new UnsupportedOperationException("the plug-in does not know " + method, e);
      }
    }
  }

  private enum State {
    FOLLOWS,
    LEADS,
    ENDED
  }

  /** One driver of Flink's, from its start to its close, and what it says. */
  private final class Contention implements Listener {
    private final AtomicReference<State> state = new AtomicReference<>(State.FOLLOWS);
    private final Set<String> unconfirmed = ConcurrentHashMap.newKeySet(); // whose entry was kept
    private final Set<String> removed = ConcurrentHashMap.newKeySet();
    private volatile LeaderElectionDriver driver; // null until Flink has created it

    /**
     * Some versions of Flink's Kubernetes client say a grant twice, which Flink
     * can't bear.
     */
    @Override
    public void onGrantLeadership(UUID session) {
      if (state.compareAndSet(State.FOLLOWS, State.LEADS)) {
        unconfirmed.clear();
        terms.granted(session);
        service.onGrantLeadership(session);
      }
    }

    @Override
    public void onRevokeLeadership() {
      if (state.compareAndSet(State.LEADS, State.FOLLOWS)) {
        terms.revoked("lost");
        service.onRevokeLeadership();
      }
      if (state.get() == State.ENDED) {
        // Flink's driver for Kubernetes takes the lock again as soon as this returns.
        throw new CancellationException("the process does not contend any more");
      }
    }

    /** Ends the contention but for its elector, and returns whether it led. */
    boolean resign(String reason) {
      boolean led = state.getAndSet(State.ENDED) == State.LEADS;
      if (led) {
        terms.revoked(reason);
      }
      return led;
    }

    /** Ends a contention without success so far. */
    boolean withdraw() {
      return state.compareAndSet(State.FOLLOWS, State.ENDED);
    }

    void closeElector() {
      try {
        driver.close();
      } catch (Exception e) {
        LOG.warn("An elector did not end in good order: {}", cause(e));
      }
    }

    boolean hasLeadership() {
      try {
        return driver == null ? leads() : driver.hasLeadership();
      } catch (RuntimeException e) {
        boolean leads = leads();
        LOG.warn(
            "The lock can't be read. By the elector it is {}: {}",
            leads ? "held" : "not held",
            cause(e));
        return leads;
      }
    }

    private boolean leads() {
      return state.get() == State.LEADS;
    }

    /**
     * Flink publishes an empty entry only for a component that has not
     * confirmed yet.
     */
    void publish(String component, LeaderInformation information) {
      if (information.isEmpty()) {
        onUnconfirmed(component);
        return;
      }
      removed.remove(component);
      written.put(component, information.getLeaderSessionID());
      terms.publishing(component);
      Throwable failure = null;
      if (Components.name(component).equals("resourcemanager")) {
        failure = eraseFormerJobs(information.getLeaderSessionID());
      }
      if (failure == null) {
        failure = write(d -> d.publishLeaderInformation(component, information));
      }
      if (failure == null) {
        return;
      }
      LOG.warn("The entry of {} can't be written: {}", component, cause(failure));
      terms.retrying(component, cause(failure), retryAfter);
      // Flink compares an entry that has changed with what was confirmed, and
      // publishes the latter.
      retry(() -> service.onLeaderInformationChange(component, LeaderInformation.empty()));
    }

    private void onUnconfirmed(String component) {
      if (Components.isJob(component)) {
        Throwable failure = erase(component);
        if (failure != null) {
          LOG.warn("The former entry of {} can't be erased: {}", component, cause(failure));
        }
      } else if (unconfirmed.add(component)) {
        LOG.info("{} has not confirmed yet: its entry is kept (FLINK-40114)", component);
      }
    }

    /**
     * A ResourceManager refuses a JobMaster while the job's entry has another
     * session, and the JobMaster then pauses for 30 s. Without an entry the
     * ResourceManager waits for it. JobMasters find the ResourceManager by its
     * entry, so it is early enough to erase theirs just before that is written.
     */
    private Throwable eraseFormerJobs(UUID session) {
      Map<String, UUID> sessions = new HashMap<>(entries.sessions());
      sessions.putAll(written); // the watch may lag
      for (Map.Entry<String, UUID> entry : sessions.entrySet()) {
        if (Components.isJob(entry.getKey()) && !entry.getValue().equals(session)) {
          Throwable failure = erase(entry.getKey());
          if (failure != null) {
            return failure;
          }
          written.remove(entry.getKey());
        }
      }
      return null;
    }

    /** Unlike a deletion in ZooKeeper, this write is conditional on the lock. */
    private Throwable erase(String component) {
      return write(d -> d.publishLeaderInformation(component, LeaderInformation.empty()));
    }

    void delete(String component) {
      removed.add(component);
      written.remove(component);
      Throwable failure = write(d -> d.deleteLeaderInformation(component));
      if (failure == null) {
        terms.ended(component);
        return;
      }
      LOG.warn("The entry of {} can't be removed: {}", component, cause(failure));
      retry(() -> {
        if (removed.contains(component)) {
          delete(component);
        }
      });
    }

    private void retry(Runnable write) {
      later(() -> tryAgain(write));
    }

    private void tryAgain(Runnable write) {
      try {
        if (leads()) {
          write.run();
        }
      } catch (RuntimeException e) {
        service.onError(e); // a fault of Flink's or ours, not of the backend
      }
    }

    /**
     * Returns what a write failed with, null if it did not. Flink's drivers
     * report it by onError.
     */
    private Throwable write(Consumer<LeaderElectionDriver> operation) {
      if (driver == null) {
        return new IllegalStateException("Flink's driver is still starting");
      }
      Throwable[] failure = new Throwable[1];
      WRITING.set(failure);
      try {
        operation.accept(driver);
      } catch (RuntimeException e) {
        return e;
      } finally {
        WRITING.remove();
      }
      return failure[0];
    }

    @Override
    public void onError(Throwable t) {
      Throwable[] failure = WRITING.get();
      if (failure == null) {
        service.onError(t);
      } else {
        failure[0] = t;
      }
    }

    @Override
    public void onLeaderInformationChange(String component, LeaderInformation information) {
      terms.shown(component, information);
      service.onLeaderInformationChange(component, information);
    }

    @Override
    public void onLeaderInformationChange(LeaderInformationRegister register) {
      for (String component : register.getRegisteredComponentIds()) {
        register.forComponentId(component).ifPresent(entry -> terms.shown(component, entry));
      }
      service.onLeaderInformationChange(register);
    }
  }
}
