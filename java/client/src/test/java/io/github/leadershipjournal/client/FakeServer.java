package io.github.leadershipjournal.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/** A server on this machine that accepts events and heartbeats like journald. */
final class FakeServer implements AutoCloseable {
  /** Also the answer to a heartbeat. */
  private static final String STANDING =
      "{\"revision\":1,\"policy\":{\"lease\":{\"renewEvery\":\"5s\"},"
          + "\"health\":{\"successThreshold\":1,\"holdDown\":\"1m\",\"staleAfter\":\"90s\"}}}";

  /** The kinds of the events accepted so far, such as {@code grant}. */
  final List<String> accepted = Collections.synchronizedList(new ArrayList<>());

  /** Returns the status for a request with these kinds of events. */
  volatile Function<List<String>, Integer> status = kinds -> 201;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  FakeServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/v1/events", this::store);
    server.createContext("/v1/groups", exchange -> answer(exchange, 200, STANDING));
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Waits until an event of this kind is accepted. */
  void await(String kind) throws InterruptedException {
    while (!accepted.contains(kind)) {
      Thread.sleep(5);
    }
  }

  private void store(HttpExchange exchange) throws IOException {
    List<String> kinds = new ArrayList<>();
    List<Object> acks = new ArrayList<>();
    for (Object event : Json.list(Json.read(body(exchange)))) {
      kinds.add(Json.text(Json.object(event), "type").replaceAll("leadership\\.(.*)\\.v1", "$1"));
      acks.add(Collections.singletonMap("sequence", accepted.size() + kinds.size()));
    }
    int answer = status.apply(kinds);
    if (answer == 201) {
      accepted.addAll(kinds);
    }
    String refusal = answer == 403 ? "{\"type\":\"urn:journald:problem:forbidden\"}" : "refused";
    answer(exchange, answer, answer == 201 ? Json.write(acks) : refusal);
  }

  private static String body(HttpExchange exchange) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    InputStream in = exchange.getRequestBody();
    for (int b = in.read(); b >= 0; b = in.read()) {
      all.write(b);
    }
    return new String(all.toByteArray(), StandardCharsets.UTF_8);
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    if (status == 403) {
      exchange.getResponseHeaders().set("Content-Type", "application/problem+json");
    }
    exchange.sendResponseHeaders(status, bytes.length);
    try (OutputStream out = exchange.getResponseBody()) {
      out.write(bytes);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
