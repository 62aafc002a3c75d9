package io.github.leadershipjournal.client;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The revision at which an elector has won its lock. journald orders terms by
 * it, so that a grant that arrives late does not displace a successor.
 */
public final class LockRevision {
  private final String kind;
  private final long revision;

  private LockRevision(String kind, long revision) {
    this.kind = kind;
    this.revision = revision;
  }

  /**
   * Returns a revision. The {@link Reporter} logs one that is not usable.
   *
   * @param kind the same for all candidates, such as {@code zk} or {@code lease}
   * @param revision positive, and higher than in all earlier terms, also if the
   *     lock was created anew: a znode's czxid, or a Lease's resource version
   */
  public static LockRevision of(String kind, long revision) {
    return new LockRevision(kind, revision);
  }

  /** Returns why journald can't order terms by it; null if it can. */
  String problem() {
    return revision > 0 ? Names.problem("its kind", kind, null) : "its revision is not positive";
  }

  Map<String, Object> json() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("kind", kind);
    json.put("revision", revision);
    return json;
  }

  @Override
  public String toString() {
    return kind + " " + revision;
  }
}
