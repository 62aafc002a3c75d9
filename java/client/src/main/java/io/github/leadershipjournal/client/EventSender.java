package io.github.leadershipjournal.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Sends queued events in order. journald stores a batch as a whole; a batch
 * with an unknown outcome is sent again with the same ids, also while the
 * reporter closes.
 */
final class EventSender extends BackgroundThread {
  private static final int TIMEOUT_MILLIS = 12_000; // the server's own is 10 s
  private static final int MAX_EVENTS = 1_000; // the server's own limit

  private final HttpClient http;
  private final OutageLog outages;
  private final Predecessors predecessors;

  /**
   * The most events in a request. It is halved while journald refuses a batch
   * as a whole, until the event that it refuses is alone.
   */
  private int limit = MAX_EVENTS;

  EventSender(Options options, ReporterState state, HttpClient http, OutageLog outages) {
    super("events", options, state);
    this.http = http;
    this.outages = outages;
    this.predecessors = new Predecessors(options, state, http);
  }

  @Override
  void loop() throws InterruptedException {
    Backoff backoff = new Backoff(http.servers());
    for (List<Event> batch = state.nextBatch(); batch != null; batch = state.nextBatch()) {
      try {
        if (!batch.get(0).kind.equals("join") || mayJoin()) {
          send(batch.subList(0, Math.min(batch.size(), limit)));
        } else if (state.isClosing()) {
          return;
        } else {
          state.sleepUnlessClosing(state.heartbeatMillis());
        }
        backoff.succeeded();
        if (outages.succeeded(OutageLog.Requests.EVENTS)) {
          state.reconnected();
        }
      } catch (IOException e) {
        long pause = backoff.failed();
        if (backoff.allFailed()) {
          outages.failed(OutageLog.Requests.EVENTS, e);
        }
        state.sleepUnlessClosing(pause);
      }
    }
  }

  /**
   * Returns false in a managed group. A join would replace a process of the same
   * name there, and journald would elect a host that can't be told to lead.
   */
  private boolean mayJoin() throws IOException {
    String path = HttpClient.path("v1", "groups", options.group, "candidates", options.candidate);
    try {
      Standing standing = new Standing(http.get(path, timeout()));
      update(standing);
      return !standing.managed;
    } catch (HttpException e) {
      if (e.isServerError()) {
        throw e;
      }
      return true; // the answer to the join says what is wrong, if anything is
    }
  }

  private int timeout() {
    return state.isClosing() ? Reporter.CLOSE_TIMEOUT_MILLIS / http.servers() : TIMEOUT_MILLIS;
  }

  private void send(List<Event> batch) throws IOException {
    List<Object> body = new ArrayList<>();
    for (Event event : batch) {
      body.add(event.json);
    }
    String path = "/v1/events?wait=applied&timeout=5s";
    try {
      Object acks = http.send("POST", path, Json.write(body), timeout());
      acknowledge(batch, Json.list(acks));
      limit = Math.min(2 * limit, MAX_EVENTS);
    } catch (HttpException e) {
      List<Object> stored = Json.list(e.problem.get("events"));
      if (!stored.isEmpty()) {
        acknowledge(batch, stored); // stored, but the wait for the verdicts timed out
      } else if (!e.isFinal()) {
        throw e;
      } else if (!e.hasCode("invalid-event") || !reject(batch, e)) {
        isolate(batch, e);
      }
    }
  }

  private void acknowledge(List<Event> batch, List<Object> acks) throws IOException {
    long sequence = 0;
    for (int i = 0; i < acks.size() && i < batch.size(); i++) {
      Map<String, Object> ack = Json.object(acks.get(i));
      sequence = Math.max(sequence, Json.number(ack, "sequence"));
      if (Json.text(ack, "verdict").equals("invalid")) {
        warnOnce("journald ignores the " + batch.get(i) + ": " + Json.text(ack, "reason"));
      }
      if (ack.containsKey("warning")) {
        warnOnce("journald warns of the " + batch.get(i) + ": " + Json.text(ack, "warning"));
      }
      if (Json.text(ack, "verdict").equals("applied")) {
        predecessors.applied(batch.get(i), Json.number(ack, "sequence"));
      }
      String session = Json.text(ack, "verdict").equals("stale") ? state.stale(batch.get(i)) : null;
      if (session != null) {
        String term = "the term of " + batch.get(i).component;
        options.log.warn("journald has closed " + term + ", which goes on as " + session, null);
      }
    }
    long dropped = state.acknowledged(batch, sequence);
    if (dropped > 0) {
      options.log.warn(dropped + " events for journald were dropped: the queue was full", null);
    }
  }

  /**
   * Removes the events that journald rejects as malformed; the others are
   * retried. Returns false if the answer names none.
   */
  private boolean reject(List<Event> batch, HttpException e) throws IOException {
    List<Event> rejected = new ArrayList<>();
    for (Object item : Json.list(e.problem.get("errors"))) {
      Map<String, Object> error = Json.object(item);
      Object index = error.get("index");
      if (index instanceof Long && (Long) index >= 0 && (Long) index < batch.size()) {
        Event event = batch.get(((Long) index).intValue());
        rejected.add(event);
        String problem = Json.text(error, "field") + " " + Json.text(error, "problem");
        warnOnce("journald rejects the " + event + ": " + problem);
      }
    }
    state.rejected(rejected);
    return !rejected.isEmpty();
  }

  /**
   * Has fewer events sent next, or removes the only one. A join stays if the
   * answer is not journald's: all requests fail then, such as those without TLS
   * to a port that needs it.
   */
  private void isolate(List<Event> batch, HttpException e) throws HttpException {
    if (batch.size() > 1) {
      limit = batch.size() / 2;
      return;
    }
    Event event = batch.get(0);
    if (event.kind.equals("join") && e.problem.isEmpty() && e.status != HttpException.TOO_LARGE) {
      throw e;
    }
    String refusal = "journald refuses the " + event + ", which is dropped: ";
    if (e.isForbidden()) {
      warnOnce(refusal + e.getMessage());
      state.forbidden(event);
    } else {
      warnOnce(refusal + "HTTP " + e.status);
      state.rejected(batch);
    }
  }

  private void warnOnce(String message) {
    options.log.warnOnce(message, null);
  }
}
