package io.github.leadershipjournal.client;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The newest sessions that the host has ended, each for one component. They
 * tell a late call from a new term. Not thread-safe.
 */
final class EndedSessions {
  static final int CAPACITY = 10_000;

  /** How a session has ended. */
  enum End {
    /** It was revoked, or another has followed it. */
    LOST,
    /** Its component has ceased to exist, while the election may go on. */
    COMPONENT_GONE
  }

  private final Map<List<String>, End> ends = new LinkedHashMap<>(); // the oldest first

  /** Records an end, unless the session has one. */
  void add(String component, String session, End end) {
    ends.putIfAbsent(Arrays.asList(component, session), end);
    if (ends.size() > CAPACITY) {
      ends.remove(ends.keySet().iterator().next());
    }
  }

  boolean contains(String component, String session) {
    return ends.containsKey(Arrays.asList(component, session));
  }

  /** Forgets a session if it has ended in that way. */
  void remove(String component, String session, End end) {
    ends.remove(Arrays.asList(component, session), end);
  }
}
