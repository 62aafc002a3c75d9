package io.github.leadershipjournal.flink;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.core.fs.FSDataOutputStream;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.core.fs.Path;

/**
 * A health check: can this JobManager write to the storage of Flink's high
 * availability? One that can't neither recovers jobs nor takes new ones.
 *
 * <p>Each run writes a file of one byte and deletes it. A storage that does not
 * answer fails every run until it does, and costs one thread.
 */
final class StorageCheck implements AutoCloseable {
  static final String NAME = "storage";

  /** Hears of every run; the reason is empty for one that passed. */
  @FunctionalInterface
  interface Results {
    void accept(String check, boolean passed, String reason);
  }

  private final Path probe;
  private final Results results;
  private final ExecutorService io =
      Executors.newSingleThreadExecutor(Daemons.named("journald-flink-storage"));
  private final ScheduledExecutorService clock =
      Executors.newSingleThreadScheduledExecutor(Daemons.named("journald-flink-check"));
  private Future<?> run; // only the clock's thread uses it

  /** Runs at once, and then at every interval; never if that is zero. */
  StorageCheck(Path probe, Duration interval, Results results) {
    this.probe = probe;
    this.results = results;
    if (interval.toMillis() > 0) {
      ScheduledFuture<?> unused =
          clock.scheduleAtFixedRate(this::start, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void start() {
    if (run == null || run.isDone()) {
      run = io.submit(this::write);
    } else {
      results.accept(NAME, false, "the storage has not answered since the last check");
    }
  }

  private void write() {
    try {
      FileSystem storage = probe.getFileSystem();
      try (FSDataOutputStream file = storage.create(probe, FileSystem.WriteMode.OVERWRITE)) {
        file.write('\n');
      }
      storage.delete(probe, false);
      results.accept(NAME, true, "");
    } catch (IOException | RuntimeException | LinkageError e) {
      results.accept(NAME, false, e.toString());
    }
  }

  @Override
  public void close() {
    clock.shutdownNow();
    io.shutdownNow();
  }
}
