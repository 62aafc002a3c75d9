package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, unit = TimeUnit.SECONDS)
final class OrderDispatcherTest {
  /** Neither an Error nor a leftover interrupt of the host ends the orders. */
  @Test
  void goesOnAfterAnError() throws Exception {
    MemoryLog log = new MemoryLog();
    Options options = Options.of("http://a", "g", "c").components("web").log(log).build();
    ReporterState state = new ReporterState(options, () -> System.nanoTime() / 1_000_000);
    List<String> calls = new CopyOnWriteArrayList<>();
    Orders orders =
        new Orders() {
          @Override
          public void onYield(Yield order) {
            calls.add(order.session());
            Thread.currentThread().interrupt();
            if (calls.size() == 1) {
              throw new NoClassDefFoundError("Elector");
            }
          }

          @Override
          public void onContend(String component) {}
        };
    state.acknowledged(state.nextBatch(), 1);
    OrderDispatcher dispatcher = new OrderDispatcher(options, state, orders);
    dispatcher.start();
    for (int i = 1; i <= 2; i++) {
      state.granted("web", "S" + i);
      state.update(
          new Standing(
              Json.read(
                  "{\"sequence\":9,\"joined\":true,\"terms\":[{\"component\":\"web\",\"session\":\"S"
                      + i
                      + "\",\"yield\":{\"sequence\":5}}],\"policy\":{\"health\":{\"holdDown\":\"1m\","
                      + "\"staleAfter\":\"1m\"},\"lease\":{\"renewEvery\":\"5s\"}}}")));
      while (calls.size() < i + 1) {
        Thread.sleep(5);
      }
    }
    assertEquals(Arrays.asList("S1", "S1", "S2"), calls);
    state.close();
    dispatcher.join();
  }

  /** An order is no longer retried once it has vanished, or has expired without a word. */
  @Test
  void dropsAWithdrawnOrder() throws Exception {
    Options options =
        Options.of("http://a", "g", "c").components("web").log(new MemoryLog()).build();
    AtomicLong now = new AtomicLong();
    ReporterState state = new ReporterState(options, now::get);
    state.acknowledged(state.nextBatch(), 1);
    state.granted("web", "S1");

    state.update(standing(9, ",\"yield\":{\"sequence\":5}"));
    ReporterState.Order first = state.nextOrder();
    assertTrue(state.isValid(first));
    state.update(standing(10, ""));
    assertFalse(state.isValid(first));

    state.update(standing(11, ",\"yield\":{\"sequence\":11,\"lifetime\":\"1m15s\"}"));
    ReporterState.Order second = state.nextOrder();
    now.set(74_000);
    assertTrue(state.isValid(second));
    now.set(75_000);
    assertFalse(state.isValid(second));
  }

  private static Standing standing(int sequence, String order) throws Exception {
    return new Standing(
        Json.read(
            "{\"sequence\":"
                + sequence
                + ",\"joined\":true,\"terms\":[{\"component\":\"web\",\"session\":\"S1\""
                + order
                + "}],\"policy\":{\"health\":{\"holdDown\":\"1m\","
                + "\"staleAfter\":\"1m\"},\"lease\":{\"renewEvery\":\"5s\"}}}"));
  }
}
