package io.github.leadershipjournal.client;

import java.util.function.BooleanSupplier;

/** An order to give up the leadership of one component. */
public final class Yield {
  private final String component;
  private final String session;
  private final String reason;
  private final String successor;
  private final BooleanSupplier hasExpired;
  private volatile boolean withdrawn;

  Yield(
      String component,
      String session,
      String reason,
      String successor,
      BooleanSupplier hasExpired) {
    this.hasExpired = hasExpired;
    this.component = component;
    this.session = session;
    this.reason = reason;
    this.successor = successor;
  }

  /** Returns the component to give up. */
  public String component() {
    return component;
  }

  /** Returns the session to end. The order does not apply to later sessions. */
  public String session() {
    return session;
  }

  /** Returns the reason, for logs. */
  public String reason() {
    return reason;
  }

  /** Returns the candidate that is expected to take over; empty if unknown. */
  public String successor() {
    return successor;
  }

  /**
   * Returns whether the order no longer stands. An operator's transfer expires,
   * and can be called off. A host that puts off its yield must ask before it acts.
   */
  public boolean isWithdrawn() {
    return withdrawn || hasExpired.getAsBoolean();
  }

  void withdraw() {
    withdrawn = true;
  }

  @Override
  public String toString() {
    return component + " (session " + session + "): " + reason;
  }
}
