package io.github.leadershipjournal.client;

/**
 * Calls the host's {@link Orders}, one at a time, and repeats calls that throw.
 */
final class OrderDispatcher extends BackgroundThread {
  private final Orders orders;

  OrderDispatcher(Options options, ReporterState state, Orders orders) {
    super("orders", options, state);
    this.orders = orders;
  }

  @Override
  void loop() throws InterruptedException {
    for (ReporterState.Order order = state.nextOrder(); order != null; order = state.nextOrder()) {
      Backoff backoff = new Backoff(1);
      boolean done = false;
      for (boolean first = true; !done && state.isValid(order); first = false) {
        try {
          deliver(order);
          done = true;
        } catch (Throwable e) { // also an Error, such as a class that is missing
          if (first) {
            options.log.warn("an order from journald failed; retrying", e);
          }
          state.sleep(backoff.failed());
        }
      }
    }
  }

  private void deliver(ReporterState.Order order) {
    try {
      if (order.yield != null) {
        orders.onYield(order.yield);
      } else if (order.standBack != null) {
        orders.onStandBack(order.component, order.standBack);
      } else {
        orders.onContend(order.component);
      }
    } finally {
      Thread.interrupted(); // a handler may leave it set; this thread must go on
    }
  }
}
