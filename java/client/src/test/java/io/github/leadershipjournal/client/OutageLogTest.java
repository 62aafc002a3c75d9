package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;

final class OutageLogTest {
  private static final OutageLog.Requests EVENTS = OutageLog.Requests.EVENTS;

  private final MemoryLog log = new MemoryLog();
  private long now = 1_000_000;
  private final OutageLog outages = new OutageLog(log, () -> now);

  @Test
  void logsAnOutageOnce() {
    outages.failed(EVENTS, new IOException("HTTP 503"));
    now += 7_000;
    outages.failed(OutageLog.Requests.HEARTBEATS, new IOException("HTTP 503"));
    outages.succeeded(EVENTS);
    assertTrue(outages.succeeded(OutageLog.Requests.HEARTBEATS));
    now += 2_000;
    outages.succeeded(EVENTS);
    outages.succeeded(EVENTS);
    assertEquals(
        Arrays.asList(
            "journald is unreachable; events are buffered: HTTP 503",
            "journald is reachable again after 7 s"),
        log.messages);
  }

  @Test
  void aMissingRightIsNoOutage() {
    Object type = "urn:journald:problem:forbidden";
    outages.failed(EVENTS, new HttpException(403, Collections.singletonMap("type", type)));
    assertEquals(Arrays.asList("journald refuses this candidate: HTTP 403: "), log.messages);
  }

  /** Every second request fails for an hour, whatever their distance. */
  @Test
  void aHalfBrokenServerDoesNotFloodTheLog() {
    for (long distance : new long[] {50, 1_000, 10_000, 60_000}) {
      log.messages.clear();
      now += 3_600_000;
      outages.succeeded(EVENTS);
      log.messages.clear();
      for (long end = now + 3_600_000; now < end; now += distance) {
        outages.failed(EVENTS, new IOException("HTTP 503"));
        now += distance;
        outages.succeeded(EVENTS);
      }
      assertTrue(log.messages.size() <= 20, () -> distance + " ms: " + log.messages);
    }
  }
}
