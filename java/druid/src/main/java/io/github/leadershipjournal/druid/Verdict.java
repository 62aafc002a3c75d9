package io.github.leadershipjournal.druid;

/**
 * What the runs of one check say together. The first run counts at once; later as many in a row as
 * the threshold says change the verdict, in either direction.
 */
final class Verdict {
  private final int threshold;
  private boolean known;
  private boolean passes;
  private int against; // runs in a row that contradict the verdict
  private String reason; // of the newest run that failed

  Verdict(int threshold) {
    this.threshold = threshold;
  }

  /**
   * Takes one run into account.
   *
   * @param failure why it failed, or null if it passed
   * @return whether the verdict is another one now
   */
  synchronized boolean add(String failure) {
    boolean passed = failure == null;
    if (!passed) {
      reason = failure;
    }
    if (known && passed == passes) {
      against = 0;
      return false;
    }
    if (known && ++against < threshold) {
      return false;
    }
    known = true;
    against = 0;
    passes = passed;
    return true;
  }

  /** Whether the newest run confirms the verdict. If not, the next one should be soon. */
  synchronized boolean settled() {
    return known && against == 0;
  }

  synchronized boolean known() {
    return known;
  }

  /** Why the check fails. Null if it passes, or has not been run. */
  synchronized String failure() {
    return known && !passes ? reason : null;
  }
}
