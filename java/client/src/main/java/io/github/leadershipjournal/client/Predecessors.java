package io.github.leadershipjournal.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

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
      String path = HttpClient.path("v1", "groups", options.group, "components", event.component);
      for (Object item : Json.list(http.get(path, TIMEOUT_MILLIS).get("sessions"))) {
        Map<String, Object> session = Json.object(item);
        if (Json.number(session, "ended") == sequence) {
          String id = Json.text(session, "id");
          state.endPredecessor(event, id, leftOpen(id));
        }
      }
    } catch (IOException e) { // the reports that wait matter more
      options.log.warnOnce("terms of the previous leader may stay open in journald", e);
    }
  }

  /** Returns the components that have this session, and no candidates of their own. */
  private List<String> leftOpen(String session) throws IOException {
    Set<Object> joined = new HashSet<>();
    List<String> names = new ArrayList<>();
    String first = "/v1/groups?group=" + HttpClient.percentEncode(options.group, "-_.");
    for (String path = first; path != null; ) {
      Map<String, Object> page = http.get(path, TIMEOUT_MILLIS);
      for (Map<String, Object> candidate : rows(page, "candidates")) {
        joined.addAll(Json.list(candidate.get("components")));
      }
      for (Map<String, Object> component : rows(page, "components")) {
        if (Json.text(component, "session").equals(session)) {
          names.add(Json.text(component, "component"));
        }
      }
      String next = Json.text(page, "next");
      path = next.isEmpty() ? null : first + "&cursor=" + HttpClient.percentEncode(next, "-_.");
    }
    names.removeIf(joined::contains);
    return names;
  }

  private static List<Map<String, Object>> rows(Map<String, Object> page, String name)
      throws IOException {
    List<Map<String, Object>> rows = new ArrayList<>();
    for (Object group : Json.list(page.get("groups"))) {
      for (Object row : Json.list(Json.object(group).get(name))) {
        rows.add(Json.object(row));
      }
    }
    return rows;
  }
}
