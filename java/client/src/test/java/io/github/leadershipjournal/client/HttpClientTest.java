package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class HttpClientTest {
  @Test
  void pathsAreEscaped() {
    assertEquals(
        "/v1/http%3A%2F%2F%5B%3A%3A1%5D/%C3%A9~", HttpClient.path("v1", "http://[::1]", "é~"));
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
