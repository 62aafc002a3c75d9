package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.joda.time.Duration;
import org.junit.jupiter.api.Test;

class CheckRunnerTest {
  private final BlockingQueue<String> results = new LinkedBlockingQueue<>();

  @Test
  void aRunThatHangsFailsAgainAndAgainAndItsOwnResultIsIgnored() throws Exception {
    CountDownLatch mended = new CountDownLatch(1);
    try (CheckRunner runner =
        runner(() -> {
          mended.await();
          return "late";
        })) {
      assertTrue(next().startsWith("no result after"));
      assertTrue(next().startsWith("no result after"));
      mended.countDown();
      assertEquals("late", next(), "the result of the next run");
      assertEquals("late", runner.verdict().failure());
    }
  }

  @Test
  void anExceptionIsAFailure() throws Exception {
    try (CheckRunner runner =
        runner(() -> {
          throw new java.io.IOException("no space");
        })) {
      assertEquals("java.io.IOException: no space", next());
      assertEquals("java.io.IOException: no space", runner.verdict().failure());
    }
  }

  private String next() throws InterruptedException {
    return String.valueOf(results.poll(30, TimeUnit.SECONDS));
  }

  private CheckRunner runner(LeadershipHealthCheck check) {
    JournaldConfig config = new JournaldConfig();
    config.checkTimeout = Duration.millis(20);
    CheckRunner runner =
        new CheckRunner("test", check, config, (name, failure) -> results.add(failure));
    runner.start();
    return runner;
  }
}
