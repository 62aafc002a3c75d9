package io.github.leadershipjournal.flink;

import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether the process is dying of a fatal error. Flink tells that only its
 * log, and then exits through the same shutdown hooks as after a SIGTERM.
 */
final class FatalErrors {
  private static final Logger LOG = LoggerFactory.getLogger(FatalErrors.class);

  private final AtomicReference<String> logged = new AtomicReference<>();

  /**
   * Listens to Flink's log, if that is written by Log4j 2, until Log4j reloads
   * its configuration.
   */
  static FatalErrors listen() {
    FatalErrors errors = new FatalErrors();
    try {
      FatalErrorAppender.install(error -> errors.logged.compareAndSet(null, error));
    } catch (RuntimeException | LinkageError e) {
      LOG.info("A fatal error will be reported without its text: {}", e.toString());
    }
    return errors;
  }

  /** Returns the first fatal error. Without the log, the stack of the thread that exits tells. */
  Optional<String> find() {
    if (logged.get() != null) {
      return Optional.of(logged.get());
    }
    boolean exits = Thread.getAllStackTraces().values().stream().anyMatch(FatalErrors::isFatalExit);
    return exits ? Optional.of("a fatal error, which its log has") : Optional.empty();
  }

  /** Flink's handlers of fatal errors and of uncaught exceptions end the process by this method. */
  private static boolean isFatalExit(StackTraceElement[] stack) {
    return Arrays.stream(stack).anyMatch(call -> call.getMethodName().equals("forceProcessExit"));
  }
}
