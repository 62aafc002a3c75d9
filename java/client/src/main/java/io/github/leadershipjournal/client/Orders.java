package io.github.leadershipjournal.client;

/**
 * Handles orders from journald. Calls are sequential and run on a thread of
 * their own, so a handler that blocks delays later orders but no reports. If a
 * handler throws, the call is repeated with backoff while the order is valid.
 */
public interface Orders {
  /**
   * The candidate must give up leadership of a component. Stop the leader's
   * work, release the lock, and call {@link Reporter#revoked}. Do not contend
   * again before {@link #onContend}.
   *
   * <p>Each order is delivered once, and only while its session is current
   * and it is not {@linkplain Yield#isWithdrawn withdrawn}.
   */
  void onYield(Yield order);

  /**
   * The candidate must not contend for a component before {@link #onContend}:
   * an operator transfers it to another candidate, or has excluded this one. It
   * is called only for components of {@link Options.Builder#components} that the
   * candidate does not lead. The default ignores the order, so that the elector
   * may choose another leader than the operator has.
   */
  default void onStandBack(String component, String reason) {}

  /**
   * The candidate may contend for a component again, after a yield or after it
   * has stood back. The hold-down has expired and all health checks pass, the
   * operator's order is over, no other candidate is able to lead, or journald
   * has not answered for the group's {@code staleAfter}.
   */
  void onContend(String component);
}
