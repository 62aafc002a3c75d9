package io.github.leadershipjournal.flink;

import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Entries that a test sets. */
final class FakeEntries implements Entries {
  final Map<String, UUID> shown = new TreeMap<>();

  @Override
  public Map<String, UUID> sessions() {
    return shown;
  }

  @Override
  public void close() {}
}
