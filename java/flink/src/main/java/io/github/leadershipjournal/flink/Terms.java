package io.github.leadershipjournal.flink;

import java.time.Duration;
import java.util.UUID;
import org.apache.flink.runtime.leaderelection.LeaderInformation;

/**
 * Hears what becomes of the process's leadership. No call goes back to Flink,
 * and only {@link #close} blocks, so that they may come with Flink's locks held.
 */
interface Terms {
  /** The process leads, in a new session. */
  void granted(UUID session);

  /** The entry of a component is about to be written. It may be repeated. */
  void publishing(String component);

  /** The backend shows this entry, which may be empty or of another session. */
  void shown(String component, LeaderInformation information);

  /** The entry of a component could not be written. */
  void retrying(String component, String error, Duration after);

  /** A component has ended, and its entry was removed. */
  void ended(String component);

  /** The process leads no longer. */
  void revoked(String reason);

  /**
   * There is nothing more to hear. It takes 2 s at most, and may be repeated.
   *
   * @param finished the cluster has ended for good, and no leader will follow
   */
  void close(boolean finished);

  /** Hears nothing: there is no journald to tell. */
  Terms IGNORED =
      new Terms() {
        @Override
        public void granted(UUID session) {}

        @Override
        public void publishing(String component) {}

        @Override
        public void shown(String component, LeaderInformation information) {}

        @Override
        public void retrying(String component, String error, Duration after) {}

        @Override
        public void ended(String component) {}

        @Override
        public void revoked(String reason) {}

        @Override
        public void close(boolean finished) {}
      };
}
