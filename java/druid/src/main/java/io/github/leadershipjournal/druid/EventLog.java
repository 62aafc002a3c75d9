package io.github.leadershipjournal.druid;

import io.github.leadershipjournal.client.Log;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.druid.java.util.emitter.EmittingLogger;

/**
 * Writes to Druid's log and never blocks: a node whose log is on a disk that hangs can still give
 * way. What does not fit into the queue is lost.
 */
final class EventLog implements Log {
  private static final EmittingLogger LOGGER = new EmittingLogger(JournaldLeaderSelector.class);
  private static final int QUEUE = 1000;

  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          0,
          1,
          10,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(QUEUE),
          Daemons.named("journald-log"),
          new ThreadPoolExecutor.DiscardPolicy());

  @Override
  public void info(String message) {
    writer.execute(() -> LOGGER.info("%s", message));
  }

  @Override
  public void warn(String message, Throwable cause) {
    writer.execute(() -> LOGGER.warn(cause, "%s", message));
  }

  /** Writes an error, and emits one of Druid's alerts. */
  void alert(String message, Throwable cause) {
    writer.execute(() -> LOGGER.makeAlert(cause, "%s", message).emit());
  }

  /** Emits an alert, and then runs a task on the same thread, which is one of its own. */
  void alertThen(String message, Throwable cause, Runnable task) {
    Runnable both =
        () -> {
          try {
            LOGGER.makeAlert(cause, "%s", message).emit();
          } finally {
            task.run();
          }
        };
    Daemons.named("journald-alert").newThread(both).start();
  }
}
