package io.github.leadershipjournal.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Ends the session of a killed leader in the components that came and went
 * under its election, such as Flink's jobs. A successor that does not know that
 * session does not know them either, so they are looked up in the journal.
 */
final class Predecessors {
  private static final int TIMEOUT_MILLIS = 5_000;

  private final Options options;
  private final ReporterState state;
  private final HttpClient http;

  Predecessors(Options options, ReporterState state, HttpClient http) {
    this.options = options;
    this.state = state;
    this.http = http;
  }

  /** Hears of each event that has taken effect, with the sequence of its record. */
  void applied(Event event, long sequence) {
    boolean followsUnknown = event.text("follows").equals(Reporter.UNKNOWN_SESSION);
    // journald takes the first component for the election of those that nobody joins for.
    if (!followsUnknown || options.components.indexOf(event.component) != 0 || state.isClosing()) {
      return;
    }
    try {
      for (Object item : Json.list(get("components", event.component).get("sessions"))) {
        Map<String, Object> session = Json.object(item);
        if (Json.number(session, "ended") == sequence) {
          String id = Json.text(session, "id");
          state.endPredecessor(event, id, leftOpen(Json.text(session, "candidate"), id));
        }
      }
    } catch (IOException e) { // the reports that wait matter more
      options.log.warnOnce("terms of the previous leader may stay open in journald", e);
    }
  }

  private List<String> leftOpen(String candidate, String session) throws IOException {
    List<String> components = new ArrayList<>();
    for (Standing.Term term : new Standing(get("candidates", candidate)).terms) {
      if (term.session.equals(session) && !hasOwnElection(term.component)) {
        components.add(term.component);
      }
    }
    return components;
  }

  private boolean hasOwnElection(String component) throws IOException {
    return !Json.list(get("components", component).get("candidates")).isEmpty();
  }

  private Map<String, Object> get(String collection, String name) throws IOException {
    return http.get(
        HttpClient.path("v1", "groups", options.group, collection, name), TIMEOUT_MILLIS);
  }
}
