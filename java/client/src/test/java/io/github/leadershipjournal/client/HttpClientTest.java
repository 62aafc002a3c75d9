package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

final class HttpClientTest {
  @Test
  void pathsAreEscaped() {
    assertEquals(
        "/v1/http%3A%2F%2F%5B%3A%3A1%5D/%C3%A9~", HttpClient.path("v1", "http://[::1]", "é~"));
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.SECONDS)
  void aLateFailureDoesNotLeaveAServerThatHasRecovered() throws Exception {
    try (FakeServer one = new FakeServer();
        FakeServer other = new FakeServer()) {
      String urls = one.url() + "," + other.url();
      HttpClient http = new HttpClient(Options.of(urls, "g", "c").components("web").build());
      Executable request = () -> http.send("POST", "/v1/events", "[]", 20_000);
      CompletableFuture<Void> arrived = new CompletableFuture<>();
      CompletableFuture<Integer> lateStatus = new CompletableFuture<>();
      one.status = kinds -> arrived.complete(null) ? lateStatus.join() : 503;
      other.status = kinds -> 503;
      CompletableFuture<Void> late =
          CompletableFuture.runAsync(() -> assertThrows(HttpException.class, request));
      arrived.get();
      assertThrows(HttpException.class, request);
      assertThrows(HttpException.class, request);
      one.status = kinds -> 201;
      assertDoesNotThrow(request);

      lateStatus.complete(503);
      late.get();
      assertDoesNotThrow(request);
    }
  }

  /** A server that never ends a line, or its answer, does not fill the memory. */
  @Test
  @Timeout(value = 30, unit = TimeUnit.SECONDS)
  void endlessAnswersAreCut() throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          byte[] part = new byte[1 << 16];
          Arrays.fill(part, (byte) 'a');
          try (OutputStream out = exchange.getResponseBody()) {
            while (true) {
              out.write(part);
            }
          }
        });
    server.start();
    try {
      String url = "http://127.0.0.1:" + server.getAddress().getPort();
      HttpClient http = new HttpClient(Options.of(url, "g", "c").components("web").build());
      IOException line =
          assertThrows(
              IOException.class, () -> http.stream("/", new HashMap<>(), 20_000, data -> {}));
      assertEquals(url + ": a line of the stream is longer than 4 MiB", line.getMessage());
      IOException answer =
          assertThrows(IOException.class, () -> http.send("POST", "/", "", 20_000));
      assertEquals(url + ": the response is larger than 4 MiB", answer.getMessage());
    } finally {
      server.stop(0);
    }
  }
}
