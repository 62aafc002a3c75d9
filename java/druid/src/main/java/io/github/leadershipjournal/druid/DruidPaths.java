package io.github.leadershipjournal.druid;

import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the directories for tasks, logs and segments in Druid's own settings. */
final class DruidPaths {
  private DruidPaths() {}

  static List<String> in(Properties all) {
    boolean logsToFiles = all.getProperty("druid.indexer.logs.type", "file").equals("file");
    boolean storesLocally = all.getProperty("druid.storage.type", "local").equals("local");
    return Stream.of(
            all.getProperty("druid.indexer.task.baseDir"),
            all.getProperty("druid.indexer.task.baseTaskDir"),
            logsToFiles ? all.getProperty("druid.indexer.logs.directory") : null,
            storesLocally ? all.getProperty("druid.storage.storageDirectory") : null,
            all.getProperty("druid.request.logging.dir"),
            all.getProperty("log.path")) // Druid's start scripts set it for Log4j
        .filter(Objects::nonNull)
        .filter(path -> !path.isEmpty())
        .collect(Collectors.toList());
  }
}
