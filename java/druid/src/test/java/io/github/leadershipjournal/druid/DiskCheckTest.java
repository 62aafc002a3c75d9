package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskCheckTest {
  private final JournaldConfig config = new JournaldConfig();

  @TempDir Path dir;

  @BeforeEach
  void ignoreHowFullThisMachineIs() {
    config.minFreeDiskPercent = 0;
  }

  @Test
  void aDiskThatTakesWritesPassesAndKeepsNothing() throws IOException {
    assertNull(run(dir));
    try (Stream<Path> files = Files.list(dir)) {
      assertEquals(0, files.count());
    }
  }

  @Test
  void tooLittleSpaceFails() throws IOException {
    config.minFreeDiskPercent = 99.9;
    assertTrue(run(dir).endsWith("free, 99.9 % is needed"), run(dir));
  }

  @Test
  void anyOfThePathsMayFail() throws IOException {
    Path missing = dir.resolve("missing");
    assertEquals(missing + " is not a directory", run(dir, missing));
  }

  @Test
  void onlyTheProbeFindsADiskThatTakesNoWrites() throws IOException {
    Path readOnly = Path.of("/proc/self");
    assertThrows(IOException.class, () -> run(readOnly));
    config.writeProbe = false;
    assertNull(run(readOnly));
  }

  @Test
  void aDirectoryOfDruidsCountsOnceItExists() throws IOException {
    Path tasks = dir.resolve("tasks");
    Properties all = new Properties();
    all.setProperty("druid.indexer.task.baseTaskDir", tasks.toString());
    all.setProperty("druid.storage.type", "s3");
    all.setProperty("druid.storage.storageDirectory", "/proc/self");
    config.druidPaths = DruidPaths.in(all);
    assertEquals(List.of(tasks.toString()), config.druidPaths);
    DiskCheck check = new DiskCheck(config, "a");
    assertNull(check.getUnhealthyReason());
    Files.createDirectory(tasks);
    assertNull(check.getUnhealthyReason());
    Files.delete(tasks);
    assertEquals(tasks + " is not a directory", check.getUnhealthyReason());
  }

  private String run(Path... paths) throws IOException {
    config.diskPaths = Stream.of(paths).map(Path::toString).collect(Collectors.toList());
    return new DiskCheck(config, "http://127.0.0.1:8090").getUnhealthyReason();
  }
}
