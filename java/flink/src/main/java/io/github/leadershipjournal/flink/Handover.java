package io.github.leadershipjournal.flink;

import io.github.leadershipjournal.client.Orders;
import io.github.leadershipjournal.client.Yield;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows journald's orders. Flink elects a process and not its components, so
 * that an order for one of them moves all.
 */
final class Handover implements Orders {
  private static final Logger LOG = LoggerFactory.getLogger(Handover.class);

  private final CompletableFuture<GuardedDriver> driver = new CompletableFuture<>();

  /**
   * Components that the process may not contend for. Only the thread of the
   * orders uses it.
   */
  private final Set<String> barred = new HashSet<>();

  private final Duration headStart;

  /**
   * Follows the orders once it is {@link #ready}.
   *
   * @param headStart how long a leader works on after an order that names its
   *     successor. The other standbys get their orders at the same time, and
   *     must have left the election when the lock is released.
   */
  Handover(Duration headStart) {
    this.headStart = headStart;
  }

  void ready(GuardedDriver started) {
    driver.complete(started);
  }

  /** Another process has released the lock. */
  void onReleased() {
    driver.join().lockReleased();
  }

  @Override
  public void onYield(Yield order) {
    LOG.info("journald orders to yield {}", order);
    try {
      if (!order.successor().isEmpty()) {
        Thread.sleep(headStart.toMillis());
      }
      if (order.isWithdrawn()) {
        return;
      }
      barred.add(order.component());
      driver.join().release();
    } catch (Exception e) {
      throw new IllegalStateException("The lock could not be released; its lease will expire", e);
    }
  }

  @Override
  public void onStandBack(String component, String reason) {
    if (driver.join().standBack() && barred.add(component)) {
      LOG.info("journald orders to stand back from {}: {}", component, reason);
    }
  }

  @Override
  public void onContend(String component) {
    if (barred.remove(component) && barred.isEmpty()) {
      driver.join().contend();
      LOG.info("The process contends again");
    }
  }
}
