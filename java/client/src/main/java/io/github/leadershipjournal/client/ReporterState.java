package io.github.leadershipjournal.client;

import io.github.leadershipjournal.client.EndedSessions.End;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The state of one candidate: the terms that the host has reported, the events
 * to send, and the candidate's standing in the journal. Thread-safe. Only
 * {@link #nextBatch}, {@link #nextOrder} and {@link #sleep} block, and no
 * callback runs under the lock.
 */
final class ReporterState {
  /**
   * How long a server may report an older standing before the journal counts as
   * restored.
   */
  private static final long RESTORE_MILLIS = 30_000;

  /** How long after a refusal the current terms are reported again. */
  private static final long FORBIDDEN_MILLIS = 30_000;

  /**
   * For how many heartbeats journald must lack a term before it is reported
   * again. A leader that was replaced has this time to notice.
   */
  private static final int MISSING_HEARTBEATS = 3;

  private static final long CLOSING_PAUSE_MILLIS = 100;

  private static final String LOCK_LABEL = "leadership-journal.io/lock";
  private static final String TOKEN_LABEL = "leadership-journal.io/token";
  private static final String HOST_LABEL = "host";
  private static final String UPGRADE = "shutdown: upgrade";

  /** A call to {@link Orders}. */
  static final class Order {
    final String component;
    final Yield yield; // null unless it must yield
    final String standBack; // the reason; if null too, the candidate may contend

    private Order(String component, Yield yield, String standBack) {
      this.component = component;
      this.yield = yield;
      this.standBack = standBack;
    }
  }

  /** A term that the candidate holds, according to the host. */
  private static final class Term {
    final String session;
    String reported; // its session in the journal
    final List<String> abandoned = new ArrayList<>(); // earlier ones, not revoked yet
    String follows; // empty if the host has not said
    LockRevision lock; // null if the host has not said
    String address = ""; // as confirmed
    long epoch; // the highest that any journal has given it; 0: none
    long yieldSequence; // of the last order delivered; 0: none
    Yield order; // that order; null: none
    long missingSince = -1; // when journald began to lack it; -1: it doesn't
    int repetitions; // of its grant, because journald lacked it
    Event repeated; // the newest of them
    boolean isDoubted; // journald has refused its first grant, which has a revision
    Set<String> jobs; // those that exist, until the others are ended; or null

    Term(String session, String follows, LockRevision lock) {
      this.session = session;
      this.reported = session;
      this.follows = follows;
      this.lock = lock;
    }
  }

  /** A term under the candidate's name that the host does not hold. */
  private static final class Orphan {
    final Event revoke; // has the time at which the term was found
    long waitsSince;
    boolean isRevoked;

    Orphan(Event revoke, long now) {
      this.revoke = revoke;
      this.waitsSince = now;
    }
  }

  /** Identifies this process among all that had the candidate's name, until it takes that back. */
  volatile String incarnation = UUID.randomUUID().toString();

  private final Options options;
  private final LongSupplier clock; // milliseconds, monotonic
  private final EventQueue queue;
  private final HealthFilter healthFilter = new HealthFilter();
  private final HoldDowns holdDowns;
  private final Map<String, Term> terms = new TreeMap<>(); // by component
  private final EndedSessions endedSessions = new EndedSessions();
  private final Deque<Yield> yields = new ArrayDeque<>();
  private final Set<String> standingBack = new TreeSet<>(); // components, as the host was told
  private final Map<String, Orphan> orphans = new HashMap<>(); // by component
  private long lastAttempt;
  private long lastRun;
  private long droppedLogged;

  private String exitReason = Reporter.SHUTDOWN; // or a failure
  private boolean isUpgrading;
  private boolean mustJoin = true;
  private Event join; // sent but not acknowledged
  private long joinSequence; // of the last join; 0: none
  private long ackSequence; // of the newest event acknowledged
  private long lastSequence = -1; // of the newest standing
  private long olderSince = -1; // when servers began to report older ones; -1: they don't
  private Standing streamed; // the stream's last standing, if it has a time
  private boolean maybeReplaced; // a heartbeat says so, and the stream does not yet
  private long forbiddenSince = -1; // when journald began to refuse the terms; -1: it doesn't
  private long renewEvery = 5_000;
  private boolean managed; // journald elects in the group
  private boolean leaving; // for that reason, since the last join
  private boolean replaced;
  private boolean closing;
  private boolean closed;

  ReporterState(Options options, LongSupplier clock) {
    this.options = options;
    this.clock = clock;
    this.queue = new EventQueue(options.queueSize);
    this.holdDowns = new HoldDowns(options.components);
  }

  // Reports of the host

  synchronized void granted(String component, String session) {
    granted(component, session, "", null);
  }

  /**
   * Begins a term. A component may return under an election that the host
   * still holds, as a job does that is submitted again.
   *
   * @return false if the session has ended
   */
  synchronized boolean granted(
      String component, String session, String follows, LockRevision lock) {
    if (endedSessions.contains(component, session)
        && terms.values().stream().anyMatch(term -> term.session.equals(session))) {
      endedSessions.remove(component, session, End.COMPONENT_GONE);
    }
    Term term = open(component, session, follows, lock);
    if (term != null && term.lock == null && lock != null) { // its confirmation came first
      term.lock = lock;
      report(component, term);
    }
    return term != null;
  }

  /**
   * Returns the term of a session, and begins it if the session is new. Returns
   * null if the host has ended it. journald's refusal would not be enough,
   * because {@link #stale} gets around that for every term that is held.
   */
  private Term open(String component, String session, String follows, LockRevision lock) {
    if (endedSessions.contains(component, session)) {
      return null;
    }
    boolean namesPredecessor = !follows.isEmpty() && !follows.equals(Reporter.UNKNOWN_SESSION);
    if (namesPredecessor) {
      endedSessions.add(component, follows, End.LOST);
    }
    Term held = terms.get(component);
    if (held != null) {
      if (held.session.equals(session)) {
        return held;
      }
      endedSessions.add(component, held.session, End.LOST);
    }
    Term term = new Term(session, follows, lock);
    terms.put(component, term);
    holdDowns.cancel(component);
    enqueue(grantEvent(component, term));
    if (namesPredecessor) {
      // Its grant may still be underway, and journald refuses that after a revoke.
      enqueue(revokeEvent(component, follows, "expired"));
    }
    return term;
  }

  /** Returns false if the session has ended. */
  synchronized boolean confirmed(String component, String session, String address) {
    Term term = open(component, session, "", null);
    if (term != null && !term.address.equals(address)) {
      term.address = address;
      enqueue(confirmEvent(component, term));
    }
    return term != null;
  }

  synchronized void retrying(String component, String session, String error, long afterMillis) {
    Term term = open(component, session, "", null);
    if (term == null) {
      return;
    }
    term.address = ""; // report the next confirmation in any case
    enqueue(
        newEvent("retry", component)
            .with("session", reported(component, session))
            .with("attempt", nextAttempt())
            .withText("error", error.isEmpty() ? "unknown" : error)
            .with("after", Math.max(afterMillis, 0) + "ms"));
  }

  synchronized void ready(String component, String session, boolean ready, String reason) {
    if (endedSessions.contains(component, session)) {
      return;
    }
    enqueue(
        newEvent("ready", component)
            .with("session", reported(component, session))
            .with("ready", ready)
            .withText("reason", reason));
  }

  synchronized void revoked(String component, String session, String reason) {
    endedSessions.add(component, session, End.LOST);
    String why = reason.equals(Reporter.SHUTDOWN) ? exitReason : reason;
    Event event = revokeEvent(component, reported(component, session), why);
    Term term = terms.get(component);
    if (term != null && term.session.equals(session)) {
      event.with("candidate", options.candidate);
      terms.remove(component);
      if (term.yieldSequence != 0) {
        holdDowns.start(component, clock.getAsLong());
      }
    }
    enqueue(event);
  }

  synchronized void ended(String component, String session, String reason) {
    if (endedSessions.contains(component, session) && terms.containsKey(component)) {
      revoked(component, session, reason); // the component lives on in a newer term
      return;
    }
    endedSessions.add(component, session, End.COMPONENT_GONE);
    enqueue(endEvent(component, reported(component, session), reason));
    revoked(component, session, reason);
  }

  synchronized void recovered(String component, String session, Set<String> jobs) {
    Term term = terms.get(component);
    if (term != null && term.session.equals(session)) {
      term.jobs = jobs;
    }
  }

  synchronized void health(String check, boolean passed, String reason) {
    lastRun++;
    if (healthFilter.shouldReport(check, passed) && isActive()) {
      queue.addHealth(
          newEvent("health", "")
              .with("candidate", options.candidate)
              .with("incarnation", incarnation)
              .with("check", check)
              .with("status", passed ? "pass" : "fail")
              .withText("reason", reason)
              .with("run", lastRun));
    }
    notifyAll();
  }

  synchronized void fatalError(String failure) {
    if (exitReason.equals(Reporter.SHUTDOWN)) {
      exitReason = failure;
    }
  }

  synchronized void upgrading() {
    isUpgrading = true;
  }

  /** Enqueues the end of all terms and a leave. Later reports are ignored. */
  synchronized void leaveGroup() {
    if (closing) {
      return;
    }
    for (String component : new ArrayList<>(terms.keySet())) {
      revoked(component, terms.get(component).session, exitReason);
    }
    enqueue(leaveEvent(isUpgrading ? UPGRADE : exitReason));
    closing = true;
    notifyAll();
  }

  private void enqueue(Event event) {
    if (!closing) {
      queue.add(event);
      notifyAll();
    }
  }

  /** Returns what the journal calls a session of the host. */
  private String reported(String component, String session) {
    Term term = terms.get(component);
    return term != null && term.session.equals(session) ? term.reported : session;
  }

  private Event newEvent(String kind, String component) {
    return new Event(options, kind, component);
  }

  private Event grantEvent(String component, Term term) {
    return newEvent("grant", component)
        .with("candidate", options.candidate)
        .with("session", term.reported)
        .with("follows", term.follows)
        .with("lock", term.lock == null ? "" : term.lock.json());
  }

  private Event confirmEvent(String component, Term term) {
    return newEvent("confirm", component)
        .with("candidate", options.candidate)
        .with("session", term.reported)
        .with("address", term.address)
        .with("attempt", nextAttempt());
  }

  private Event revokeEvent(String component, String session, String reason) {
    return newEvent("revoke", component)
        .with("session", session)
        .withText("reason", reason.isEmpty() ? Reporter.LOST : reason);
  }

  private Event endEvent(String component, String session, String reason) {
    return newEvent("withdraw", component)
        .with("session", session)
        .withText("reason", reason.isEmpty() ? "ended" : reason)
        .with("ends", true);
  }

  private Event leaveEvent(String reason) {
    return newEvent("leave", "")
        .with("candidate", options.candidate)
        .with("incarnation", incarnation)
        .withText("reason", reason);
  }

  private Event joinEvent() {
    Map<String, String> labels = new TreeMap<>();
    labels.put(LOCK_LABEL, options.lock);
    labels.put(HOST_LABEL, options.host);
    labels.put(TOKEN_LABEL, options.epochs ? "true" : "none");
    labels.values().removeIf(String::isEmpty);
    return newEvent("join", "")
        .with("candidate", options.candidate)
        .with("incarnation", incarnation)
        .with("heartbeats", true)
        .with("components", options.components)
        .with("address", options.address)
        .with("labels", labels);
  }

  /**
   * Returns a number above all earlier ones, even if a previous process had the
   * session.
   */
  private long nextAttempt() {
    lastAttempt = Math.max(lastAttempt + 1, System.currentTimeMillis());
    return lastAttempt;
  }

  // Delivery

  /**
   * Blocks until there are events to send. Returns null once the reporter is
   * closed.
   */
  synchronized List<Event> nextBatch() throws InterruptedException {
    while (!closed && !mustJoin && queue.isEmpty()) {
      if (closing) {
        return null;
      }
      wait();
    }
    if (closed) {
      return null;
    }
    List<Event> batch = new ArrayList<>();
    if (mustJoin) {
      join = join == null ? joinEvent() : join;
      batch.add(join);
    }
    batch.addAll(queue.nextBatch());
    return batch;
  }

  /**
   * Removes a stored batch from the queue.
   *
   * @param sequence that of the batch's last record
   * @return the number of events dropped, once the queue is empty again; 0 if
   *     that was returned before
   */
  synchronized long acknowledged(List<Event> batch, long sequence) {
    queue.remove(batch);
    ackSequence = Math.max(ackSequence, sequence);
    if (batch.contains(join)) {
      mustJoin = false;
      leaving = false;
      joinSequence = sequence;
      join = null;
    }
    long dropped = queue.dropped() - droppedLogged;
    if (dropped == 0 || !queue.isEmpty()) {
      return 0;
    }
    droppedLogged += dropped;
    reportAgain();
    return dropped;
  }

  /** Removes events that journald will never accept. */
  synchronized void rejected(List<Event> events) {
    queue.remove(events);
    if (events.contains(join)) {
      mustJoin = false;
      join = null;
    }
  }

  /**
   * Removes an event for which the candidate lacks the right. It may get that
   * later, so its join and its terms are repeated from time to time.
   */
  synchronized void forbidden(Event event) {
    rejected(Collections.singletonList(event));
    if (forbiddenSince < 0 && event.kind.matches("join|grant|confirm")) {
      forbiddenSince = clock.getAsLong();
    }
  }

  /**
   * Records that journald finds an event stale. If that is a repeated grant, the
   * journal has closed a term that goes on, and never opens its session again.
   * So the term gets another. Its grant follows nobody: if somebody else claims
   * the component too, journald must raise OverlappingTerms.
   *
   * @return the new session, or null
   */
  synchronized String stale(Event event) {
    Term term = terms.get(event.component);
    if (term == null
        || !event.kind.equals("grant")
        || !term.reported.equals(event.text("session"))) {
      return null;
    }
    term.isDoubted = term.lock != null && term.repetitions == 0;
    if (term.repeated != event) {
      return null;
    }
    String suffix = "~" + term.repetitions;
    int kept = Math.min(term.session.length(), Names.MAX_LENGTH - suffix.length());
    term.abandoned.add(term.reported);
    term.reported = term.session.substring(0, kept) + suffix;
    term.follows = "";
    report(event.component, term);
    return term.reported;
  }

  /**
   * Revokes what is left of the session that a grant has ended. The grant is
   * repeated with the name of that session, which gives the right to do so.
   */
  synchronized void endPredecessor(Event grant, String session, List<String> components) {
    Term term = terms.get(grant.component);
    if (term != null && term.reported.equals(grant.text("session")) && !components.isEmpty()) {
      term.follows = session;
      enqueue(grantEvent(grant.component, term));
      components.forEach(component -> enqueue(revokeEvent(component, session, "expired")));
    }
  }

  /** Returns whether {@link #endOtherJobs} is due. */
  synchronized boolean hasRecovered() {
    return terms.values().stream().anyMatch(term -> term.jobs != null && term.missingSince < 0);
  }

  /**
   * Ends the jobs that the host has not recovered, provided that the journal has
   * the host's term. A former leader does not know its successor's jobs.
   *
   * @param open the journal's open sessions, by component
   * @param jobs the last session of each job in the journal
   */
  synchronized void endOtherJobs(Map<String, String> open, Map<String, String> jobs) {
    terms.forEach((component, term) -> {
      if (term.jobs == null || !term.reported.equals(open.get(component))) {
        return;
      }
      jobs.forEach((job, session) -> {
        if (!term.jobs.contains(job) && !terms.containsKey(job)) {
          enqueue(endEvent(job, session, "the job no longer exists"));
          if (session.equals(open.get(job))) {
            enqueue(revokeEvent(job, session, "expired"));
          }
        }
      });
      term.jobs = null;
    });
  }

  /** Records the end of an outage. */
  synchronized void reconnected() {
    long now = clock.getAsLong();
    orphans.values().forEach(orphan -> orphan.waitsSince = now); // nobody could be heard
    healthFilter.reset();
  }

  /** Reports all current terms. journald ignores those that it has. */
  private void reportAgain() {
    terms.forEach(this::report);
    healthFilter.reset();
  }

  private void report(String component, Term term) {
    enqueue(grantEvent(component, term));
    if (!term.address.isEmpty()) {
      enqueue(confirmEvent(component, term));
    }
  }

  // Standing

  /** Records an answer to a heartbeat. */
  synchronized void contacted() {
    long now = clock.getAsLong();
    holdDowns.contacted(now);
    // After a lock's store was rebuilt, journald believes a lower revision once its holder
    // persists.
    terms.forEach((component, term) -> {
      if (term.isDoubted) {
        term.isDoubted = false;
        enqueue(grantEvent(component, term));
      }
    });
    if (forbiddenSince >= 0 && now - forbiddenSince >= FORBIDDEN_MILLIS) {
      forbiddenSince = -1;
      mustJoin = (mustJoin || joinSequence == 0) && !closing;
      reportAgain();
    }
    notifyAll();
  }

  /** Records that a standing came from the stream, before it is applied. */
  synchronized void streamed(Standing standing) {
    streamed = standing.time.isEmpty() ? null : standing;
  }

  /**
   * Returns the headers with which the stream continues. They name its own last
   * standing, since that of a heartbeat may be from a restored journal.
   */
  synchronized Map<String, String> streamHeaders() {
    Map<String, String> headers = new HashMap<>();
    if (streamed != null) {
      headers.put("Last-Event-ID", Long.toString(streamed.sequence));
      headers.put("Last-Event-Time", streamed.time);
    } else if (lastSequence >= 0) {
      headers.put("Last-Event-ID", Long.toString(lastSequence));
    }
    return headers;
  }

  /**
   * Applies a standing, unless a newer one is known.
   *
   * @return true if it shows, for the first time, that another process has
   *     joined under the candidate's name
   */
  synchronized boolean update(Standing standing) {
    boolean namesOther =
        !standing.incarnation.isEmpty() && !standing.incarnation.equals(incarnation);
    if (namesOther && streamed != null && standing != streamed && knowsJoin(standing)) {
      // A restored journal may name an earlier process. Only the stream can tell.
      maybeReplaced = true;
      return false;
    }
    if (!isCurrent(standing)) {
      return false;
    }
    if (replaced) {
      reclaimName(standing);
      return false;
    }
    managed = standing.managed;
    renewEvery = Math.max(Math.min(standing.renewEvery, standing.staleAfter / 3), 50);
    healthFilter.setSuccessThreshold(standing.successThreshold);
    holdDowns.update(standing, clock.getAsLong());
    notifyAll();
    if (!knowsJoin(standing)) {
      return false;
    }
    if (namesOther) {
      replaced = true;
      reclaimName(standing);
      return true;
    }
    mustJoin = !standing.joined && !closing;
    if (standing.healthUnknown) {
      healthFilter.reset();
    }
    reconcile(standing);
    return false;
  }

  /**
   * Joins again if the terms of the name are this process's, so that the name is with the
   * one that leads. A process whose term was superseded, or that shares the terms with a
   * namesake, stays out: two of them would take turns for ever.
   */
  private void reclaimName(Standing standing) {
    boolean leads = !standing.terms.isEmpty() && standing.terms.stream().allMatch(this::isHeld);
    if (!leads || standing.managed || closing) {
      return;
    }
    incarnation = UUID.randomUUID().toString(); // journald never admits a replaced one again
    replaced = false;
    maybeReplaced = false;
    mustJoin = true;
    join = null;
    joinSequence = 0;
    orphans.clear();
    reportAgain();
  }

  private boolean isHeld(Standing.Term open) {
    Term term = terms.get(open.component);
    return term != null && term.reported.equals(open.session);
  }

  private boolean knowsJoin(Standing standing) {
    return !mustJoin && joinSequence != 0 && standing.sequence >= joinSequence;
  }

  /**
   * Returns whether to apply a standing. A server that has just started may
   * report an older one. If all servers do so for 30 s, the journal was
   * restored from a backup or lost.
   */
  private boolean isCurrent(Standing standing) {
    long now = clock.getAsLong();
    if (standing.sequence >= lastSequence) {
      lastSequence = standing.sequence;
      olderSince = -1;
      return true;
    }
    if (olderSince < 0) {
      olderSince = now;
    }
    if (now - olderSince < RESTORE_MILLIS) {
      return false;
    }
    forgetJournal();
    lastSequence = standing.sequence;
    return true;
  }

  /**
   * Drops all sequences after a restore, since they now name other records.
   * Then joins again, and reports all terms.
   */
  synchronized void forgetJournal() {
    lastSequence = -1;
    olderSince = -1;
    streamed = null;
    maybeReplaced = false;
    ackSequence = 0;
    joinSequence = 0;
    orphans.clear();
    terms.values().forEach(term -> term.yieldSequence = 0);
    mustJoin = !closing;
    reportAgain();
    notifyAll();
  }

  /**
   * Picks up new orders, revokes terms left open by a previous process, and
   * repeats those that journald lacks.
   */
  private void reconcile(Standing standing) {
    boolean upToDate = queue.isEmpty() && standing.sequence >= ackSequence;
    boolean mayCorrect = upToDate && !managed;
    Map<String, Term> missing = new TreeMap<>(terms);
    for (Standing.Term open : standing.terms) {
      Term term = terms.get(open.component);
      if (isHeld(open)) {
        missing.remove(open.component);
        term.missingSince = -1;
        term.epoch = Math.max(term.epoch, open.token);
        // journald takes a refused session for a second leader, until it is revoked.
        term.abandoned.forEach(s -> enqueue(revokeEvent(open.component, s, "renamed")));
        term.abandoned.clear();
        takeOrder(term, open);
      } else if (mayCorrect) {
        revokeWhenDue(open);
      }
    }
    if (mayCorrect) {
      missing.forEach(this::repeatWhenDue);
    }
    // A leave releases all terms of a managed group, so it waits for those that still work.
    boolean works = missing.size() < terms.size();
    if (managed && standing.joined && !works && !leaving) {
      leaving = true;
      enqueue(leaveEvent("the group is managed"));
    }
  }

  /**
   * Revokes a term that the host does not hold. It may be that of a namesake that still
   * leads, which therefore gets the time to take the name back.
   */
  private void revokeWhenDue(Standing.Term open) {
    long now = clock.getAsLong();
    Orphan orphan = orphans.get(open.component);
    if (orphan == null || !orphan.revoke.text("session").equals(open.session)) {
      orphan = new Orphan(revokeEvent(open.component, open.session, Reporter.LOST), now);
      orphans.put(open.component, orphan);
    }
    boolean hasEnded = endedSessions.contains(open.component, open.session);
    boolean isDue = hasEnded || now - orphan.waitsSince >= MISSING_HEARTBEATS * renewEvery;
    if (isDue && !orphan.isRevoked) {
      orphan.isRevoked = true;
      enqueue(orphan.revoke);
    }
  }

  /**
   * Queues a new order, and withdraws one that journald no longer has. The term
   * remembers that it had one, so that a host that obeys late still gets {@link
   * Orders#onContend}.
   */
  private void takeOrder(Term term, Standing.Term open) {
    boolean isNew = open.yieldSequence > term.yieldSequence;
    if (term.order != null && (isNew || open.yieldSequence == 0)) {
      term.order.withdraw();
    }
    if (isNew) {
      // It expires here too, since journald may not be there to say so.
      long arrived = clock.getAsLong();
      BooleanSupplier hasExpired =
          () -> open.lifetime != 0 && clock.getAsLong() - arrived >= open.lifetime;
      term.yieldSequence = open.yieldSequence;
      term.order = new Yield(open.component, term.session, open.reason, open.successor, hasExpired);
      yields.add(term.order);
    }
  }

  /**
   * Repeats the grant of a term that journald lacks. The buffered grant of an
   * earlier leader may have arrived after it, and ended it. The wait doubles each
   * time, so that two hosts that both claim to lead take turns ever more slowly.
   */
  private void repeatWhenDue(String component, Term term) {
    long now = clock.getAsLong();
    long wait = (MISSING_HEARTBEATS * heartbeatMillis()) << Math.min(term.repetitions, 8);
    if (term.missingSince < 0) {
      term.missingSince = now;
    } else if (now - term.missingSince >= wait) {
      term.missingSince = -1;
      term.repetitions++;
      term.repeated = grantEvent(component, term);
      enqueue(term.repeated);
    }
  }

  // Orders

  /**
   * Blocks until there is an order to deliver. Returns null if there will be
   * none.
   */
  synchronized Order nextOrder() throws InterruptedException {
    while (!isClosing()) {
      if (replaced) { // it gets no orders, and goes on as without journald
        Order release = nextStandBack(Collections.emptyMap());
        if (release != null) {
          return release;
        }
        wait();
        continue;
      }
      Yield yield = yields.poll();
      if (yield != null) {
        if (holds(yield)) {
          return new Order(yield.component(), yield, null);
        }
        continue;
      }
      long now = clock.getAsLong();
      Order order = nextStandBack(holdDowns.standBack(now));
      if (order != null) {
        return order;
      }
      long timeout = standingBack.isEmpty() ? Long.MAX_VALUE : holdDowns.untilStale(now);
      for (String component : holdDowns.components()) {
        long left = holdDowns.remaining(component, healthFilter.allPassing(), now);
        if (left <= 0) {
          holdDowns.cancel(component);
          return new Order(component, null, null);
        }
        timeout = Math.min(timeout, left);
      }
      wait(timeout == Long.MAX_VALUE ? 0 : timeout);
    }
    return null;
  }

  /** Returns an order that brings the host closer to what is wanted, or null. */
  private Order nextStandBack(Map<String, String> wanted) {
    for (String component : wanted.keySet()) {
      if (!terms.containsKey(component) && standingBack.add(component)) {
        return new Order(component, null, wanted.get(component));
      }
    }
    for (String component : new ArrayList<>(standingBack)) {
      boolean isOver = !wanted.containsKey(component) && standingBack.remove(component);
      if (isOver && (replaced || !holdDowns.components().contains(component))) {
        return new Order(component, null, null);
      }
    }
    return null;
  }

  /** Returns whether an order still applies. */
  synchronized boolean isValid(Order order) {
    if (order.yield != null) {
      return isActive() && holds(order.yield);
    }
    if (order.standBack != null) {
      return isActive()
          && !terms.containsKey(order.component)
          && holdDowns.standBack(clock.getAsLong()).containsKey(order.component);
    }
    return !isClosing();
  }

  private boolean holds(Yield yield) {
    Term term = terms.get(yield.component());
    return term != null && term.session.equals(yield.session()) && !yield.isWithdrawn();
  }

  // Lifecycle

  /**
   * Returns whether the journal has this process as the newest under its name.
   */
  synchronized boolean isNewest() {
    return joinSequence != 0 && lastSequence >= joinSequence && !replaced && !maybeReplaced;
  }

  /**
   * Returns whether the candidate takes part: it is neither closing nor
   * replaced.
   */
  synchronized boolean isActive() {
    return !closing && !closed && !replaced;
  }

  /** Returns whether the candidate waits for its name, or for an external election. */
  synchronized boolean staysOut() {
    return replaced || (managed && mustJoin);
  }

  /**
   * Returns a grant for each lock that the host holds in a managed group. journald refuses
   * them, but holds back its own first grant while they keep coming.
   */
  synchronized List<Object> claims() {
    List<Object> claims = new ArrayList<>();
    if (managed && !isClosing()) {
      terms.forEach((component, term) -> claims.add(grantEvent(component, term).json));
    }
    return claims;
  }

  synchronized boolean isClosing() {
    return closing || closed;
  }

  synchronized long heartbeatMillis() {
    return options.heartbeat == null ? renewEvery : options.heartbeat.toMillis();
  }

  synchronized long epoch(String component, String session) {
    Term term = terms.get(component);
    return term != null && term.session.equals(session) ? term.epoch : 0;
  }

  synchronized long dropped() {
    return queue.dropped();
  }

  /** Unblocks all threads. */
  synchronized void close() {
    closing = true;
    closed = true;
    notifyAll();
  }

  /**
   * Sleeps, but for at most 100 ms once the group is being left: the last
   * events have little time.
   */
  synchronized void sleepUnlessClosing(long millis) throws InterruptedException {
    long deadline = clock.getAsLong() + millis;
    for (long left = millis; left > 0 && !closing; left = deadline - clock.getAsLong()) {
      wait(left);
    }
    if (!closed && closing) {
      sleep(Math.min(millis, CLOSING_PAUSE_MILLIS));
    }
  }

  /** Sleeps, but not beyond {@link #close}. */
  synchronized void sleep(long millis) throws InterruptedException {
    long deadline = clock.getAsLong() + millis;
    for (long left = millis; left > 0 && !closed; left = deadline - clock.getAsLong()) {
      wait(left);
    }
  }
}
