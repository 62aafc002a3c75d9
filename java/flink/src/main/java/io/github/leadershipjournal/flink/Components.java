package io.github.leadershipjournal.flink;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** The components of a JobManager, as journald calls them. */
final class Components {
  /** What every JobManager has. The component of a job is {@code job-<id>}. */
  static final List<String> PERMANENT =
      Collections.unmodifiableList(Arrays.asList("restserver", "resourcemanager", "dispatcher"));

  private Components() {}

  static boolean isJob(String component) {
    return component.startsWith("job-");
  }

  /** Flink spells two components differently in ZooKeeper. */
  static String name(String id) {
    switch (id) {
      case "rest_server":
        return "restserver";
      case "resource_manager":
        return "resourcemanager";
      default:
        return id;
    }
  }
}
