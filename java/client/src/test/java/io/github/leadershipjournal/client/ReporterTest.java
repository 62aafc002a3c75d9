package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 30, unit = TimeUnit.SECONDS)
final class ReporterTest {
  private static final Orders NO_ORDERS =
      new Orders() {
        @Override
        public void onYield(Yield order) {}

        @Override
        public void onContend(String component) {}
      };

  private final MemoryLog log = new MemoryLog();
  private FakeServer server;

  @BeforeEach
  void startServer() throws Exception {
    server = new FakeServer();
  }

  @AfterEach
  void stopServer() {
    server.close();
  }

  private Options.Builder options() {
    return Options.of(server.url(), "g", "c").components("web").log(log);
  }

  @Test
  void unusableReportsAffectNoOthers() throws Exception {
    Reporter reporter = Reporter.start(options().build(), NO_ORDERS);
    for (int i = 0; i < 2; i++) {
      reporter.granted("web", null);
      reporter.granted(null, "S1");
      reporter.confirmed("web", "S1", null);
      reporter.confirmed("web", "S1", String.join("", Collections.nCopies(70_000, "a")));
      reporter.retrying(null, null, null, null);
      reporter.ready("web", null, true, null);
      reporter.revoked("web", null, null);
      reporter.ended("a b", "S1", null);
      reporter.health(null, false, null);
    }
    assertEquals(9, log.messages.size(), () -> log.messages.toString());
    assertEquals(
        "a call of granted() is not reported to journald: session is null", log.messages.get(0));
    reporter.confirmed("web", "S1", "http://c");
    reporter.retrying("web", "S1", null, Duration.ofSeconds(Long.MAX_VALUE));
    reporter.retrying("web", "S1", null, Duration.ofSeconds(Long.MIN_VALUE));
    reporter.retrying("web", "S1", null, null);
    reporter.ready("web", "S1", true, null);
    reporter.health("disk", false, null);
    reporter.ended("web", "S1", null);
    reporter.close();
    server.accepted.remove("health"); // its place depends on the batches
    assertEquals(
        Arrays.asList(
            "join",
            "grant",
            "confirm",
            "retry",
            "retry",
            "retry",
            "ready",
            "withdraw",
            "revoke",
            "leave"),
        server.accepted);
    assertEquals(9, log.messages.size(), () -> log.messages.toString());
  }

  @Test
  void anUnusableLockIsLoggedAndCostsNoGrant() {
    try (Reporter reporter = Reporter.start(options().build(), NO_ORDERS)) {
      reporter.granted("web", "S1", null, LockRevision.of("zk", 0));
      reporter.granted("web", "S2", null, LockRevision.of(null, 1));
    }
    assertEquals(2, Collections.frequency(server.accepted, "grant"));
    String prefix = "a grant is reported to journald without its lock: its ";
    assertEquals(
        Arrays.asList(prefix + "revision is not positive", prefix + "kind is null"), log.messages);
  }

  @Test
  void closeRetries() throws Exception {
    Reporter reporter = Reporter.start(options().build(), NO_ORDERS);
    reporter.granted("web", "S1");
    server.await("grant");
    AtomicInteger failures = new AtomicInteger();
    server.status = kinds -> failures.incrementAndGet() <= 3 ? 503 : 201;
    reporter.close();
    assertEquals(Arrays.asList("join", "grant", "revoke", "leave"), server.accepted);
  }

  @Test
  void closeOfAnInterruptedThreadDelivers() throws Exception {
    Reporter reporter = Reporter.start(options().build(), NO_ORDERS);
    reporter.granted("web", "S1");
    Thread.currentThread().interrupt();
    reporter.close();
    assertTrue(Thread.interrupted(), "the host still learns of the interrupt");
    assertTrue(server.accepted.contains("leave"));
  }

  /** A long pause after an outage does not outlast it when the host ends. */
  @Test
  void closeEndsThePause() throws Exception {
    AtomicInteger failures = new AtomicInteger();
    server.status = kinds -> failures.incrementAndGet() > 0 ? 503 : 201;
    Reporter reporter = Reporter.start(options().build(), NO_ORDERS);
    while (failures.get() < 7) { // the next pause is at least 3.2 s
      Thread.sleep(5);
    }
    server.status = kinds -> 201;
    reporter.close();
    assertTrue(server.accepted.contains("leave"));
  }

  @Test
  void tokensAreNotLogged(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("token");
    Files.write(file, "secret\nsecret".getBytes(StandardCharsets.UTF_8));
    try (Reporter reporter = Reporter.start(options().tokenFile(file).build(), NO_ORDERS)) {
      while (log.messages.isEmpty()) {
        Thread.sleep(5);
      }
      assertFalse(log.messages.toString().contains("secret"), () -> log.messages.toString());
      Files.write(file, "secret\n".getBytes(StandardCharsets.UTF_8));
      reporter.granted("web", "S1");
      server.await("grant");
    }
    assertFalse(log.messages.toString().contains("secret"), () -> log.messages.toString());
  }

  /** One event is refused in any company. The others arrive, in order. */
  @Test
  void refusedEventsAreDropped() throws Exception {
    for (int status : new int[] {400, 403, 413}) {
      server.accepted.clear();
      log.messages.clear();
      server.status = kinds -> 503;
      Reporter reporter = Reporter.start(options().build(), NO_ORDERS);
      for (int i = 0; i < 20; i++) {
        reporter.granted("web", "S" + i);
      }
      reporter.ready("web", "S19", true, "secret");
      reporter.confirmed("web", "S19", "http://c");
      server.status = kinds -> kinds.contains("ready") ? status : 201;
      server.await("confirm");
      reporter.close();
      assertEquals(24, server.accepted.size(), () -> server.accepted.toString());
      assertEquals("confirm", server.accepted.get(21));
      String refusal = "journald refuses the ready of web, which is dropped: HTTP " + status;
      long logged = log.messages.stream().filter(m -> m.startsWith(refusal)).count();
      assertEquals(1, logged, () -> log.messages.toString());
    }
  }

  /** A proxy that refuses everything must not cost the join. */
  @Test
  void joinsAfterAProxyHasRefusedAll() throws Exception {
    server.status = kinds -> 400;
    try (Reporter reporter = Reporter.start(options().build(), NO_ORDERS)) {
      reporter.granted("web", "S1");
      while (log.messages.isEmpty()) {
        Thread.sleep(5);
      }
      server.status = kinds -> 201;
      server.await("grant");
      assertEquals(Arrays.asList("join", "grant"), server.accepted);
    }
  }

  @Test
  void aLogThatThrowsEndsNothing() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Log broken =
        new Log() {
          @Override
          public void info(String message) {
            throw new IllegalStateException(message);
          }

          @Override
          public void warn(String message, Throwable cause) {
            calls.incrementAndGet();
            throw new NoClassDefFoundError(message);
          }
        };
    server.status = kinds -> calls.get() == 0 ? 503 : 201;
    try (Reporter reporter = Reporter.start(options().log(broken).build(), NO_ORDERS)) {
      reporter.granted("web", null);
      reporter.granted("web", "S1");
      server.await("grant");
    }
  }
}
