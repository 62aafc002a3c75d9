package io.github.leadershipjournal.client;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.Reader;
import java.net.HttpURLConnection;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/**
 * An HTTP client for several journald servers. It uses one server until a
 * request to it fails or times out, then the next.
 *
 * <p>It is built on HttpURLConnection, which Java 8 has, and whose read timeout
 * also applies to streams.
 */
final class HttpClient {
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
  private static final int MAX_RESPONSE = 4 << 20;

  /** Handles the data of a server-sent event. */
  interface DataHandler {
    void handle(String data) throws IOException;
  }

  private interface Exchange<T> {
    T run(HttpURLConnection connection) throws IOException;
  }

  private final List<URI> servers;
  private final Options options;
  private final Tls tls;

  /** Open connections, with the generation in which they were opened. */
  private final Map<HttpURLConnection, Long> connections = new ConcurrentHashMap<>();

  private volatile boolean closed;

  /** The current generation: it counts failovers, and so selects the server. */
  private final AtomicLong current = new AtomicLong();

  HttpClient(Options options) {
    this.servers = options.servers;
    this.options = options;
    this.tls = new Tls(options);
  }

  /** Returns the number of servers. */
  int servers() {
    return servers.size();
  }

  /**
   * Sends a request, once.
   *
   * @param timeoutMillis for each read; the whole response may take twice as
   *     long
   * @return the response as JSON
   * @throws HttpException if the status is not 2xx
   */
  Object send(String method, String path, String body, int timeoutMillis) throws IOException {
    long deadline = deadline(2L * timeoutMillis);
    return exchange(
        path,
        timeoutMillis,
        connection -> {
          connection.setRequestMethod(method);
          if (body != null) {
            connection.setRequestProperty("Content-Type", "application/json");
            connection.setDoOutput(true);
            try (OutputStream out = connection.getOutputStream()) {
              out.write(body.getBytes(StandardCharsets.UTF_8));
            }
          }
          checkStatus(connection, deadline);
          return Json.read(read(connection.getInputStream(), deadline));
        });
  }

  /** Reads an object. */
  Map<String, Object> get(String path, int timeoutMillis) throws IOException {
    return Json.object(send("GET", path, null, timeoutMillis));
  }

  /**
   * Reads a stream of server-sent events until it ends.
   *
   * @param headers those that name the last event received, if any
   * @param timeoutMillis the longest time without data
   */
  void stream(String path, Map<String, String> headers, int timeoutMillis, DataHandler handler)
      throws IOException {
    exchange(
        path,
        timeoutMillis,
        connection -> {
          connection.setRequestProperty("Accept", "text/event-stream");
          headers.forEach(connection::setRequestProperty);
          checkStatus(connection, deadline(timeoutMillis));
          try (BufferedReader reader =
              new BufferedReader(
                  new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))) {
            String line = readLine(reader);
            while (line != null && !closed) {
              if (line.startsWith("data: ")) {
                handler.handle(line.substring("data: ".length()));
              }
              line = readLine(reader);
            }
          }
          return null;
        });
  }

  /**
   * Returns the next line; null at the end of the stream. A line that has no
   * end is incomplete, and is discarded.
   */
  private static String readLine(Reader in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n' && c != '\r'; c = in.read()) {
      if (c < 0) {
        return null;
      }
      if (line.length() == MAX_RESPONSE) {
        throw new ProtocolException("a line of the stream is longer than 4 MiB");
      }
      line.append((char) c);
    }
    return line.toString();
  }

  /** Aborts pending requests. A stream ends with its next line. */
  void close() {
    closed = true;
    connections.keySet().forEach(HttpClient::abort);
  }

  /**
   * Disconnects in the background: disconnect() may wait for a pending read.
   */
  private static void abort(HttpURLConnection connection) {
    Thread thread = new Thread(connection::disconnect, "journald-disconnect");
    thread.setDaemon(true);
    thread.start();
  }

  private <T> T exchange(String path, int timeoutMillis, Exchange<T> exchange) throws IOException {
    long generation = current.get();
    URI server = servers.get((int) (generation % servers.size()));
    HttpURLConnection connection = null;
    try {
      connection = open(server, path, timeoutMillis);
      connections.put(connection, generation);
      if (closed) {
        throw new IOException("the client is closed");
      }
      return exchange.run(connection);
    } catch (HttpException e) {
      if (e.isServerError()) {
        failOver(generation);
      }
      throw e;
    } catch (IOException e) {
      if (failOver(generation)) {
        abortAll(generation);
      }
      String reason = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
      throw new IOException(server + ": " + reason, e);
    } finally {
      if (connection != null) {
        connections.remove(connection);
      }
    }
  }

  /**
   * Switches to the next server, unless the failed request is older than the
   * last failover. Its server may have recovered and be in use again.
   */
  private boolean failOver(long generation) {
    return servers.size() > 1 && current.compareAndSet(generation, generation + 1);
  }

  /**
   * Aborts other requests to a server that hangs, so that they are retried
   * elsewhere.
   */
  private void abortAll(long generation) {
    connections.forEach((connection, of) -> {
      if ((generation - of) % servers.size() == 0) {
        abort(connection);
      }
    });
  }

  private HttpURLConnection open(URI server, String path, int timeoutMillis) throws IOException {
    String base = server.toString();
    String url = (base.endsWith("/") ? base.substring(0, base.length() - 1) : base) + path;
    HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    if (connection instanceof HttpsURLConnection) {
      SSLSocketFactory factory = tls.socketFactory();
      if (factory != null) {
        ((HttpsURLConnection) connection).setSSLSocketFactory(factory);
      }
    }
    connection.setConnectTimeout(Math.min(CONNECT_TIMEOUT_MILLIS, timeoutMillis));
    connection.setReadTimeout(timeoutMillis);
    connection.setInstanceFollowRedirects(false); // a redirect would receive the token
    connection.setUseCaches(false);
    String token = token();
    if (!token.isEmpty()) {
      connection.setRequestProperty("Authorization", "Bearer " + token);
    }
    return connection;
  }

  private String token() throws IOException {
    if (options.tokenFile == null) {
      return options.token;
    }
    String token = TextFile.read(options.tokenFile).trim();
    if (!Names.isPrintable(token)) { // HttpURLConnection would repeat it in its exception
      throw new IOException(
          "the token in " + options.tokenFile + " is not one line of printable ASCII");
    }
    return token;
  }

  private static void checkStatus(HttpURLConnection connection, long deadline) throws IOException {
    int status = connection.getResponseCode();
    if (status / 100 == 2) {
      return;
    }
    InputStream body = connection.getErrorStream();
    Map<String, Object> problem = Collections.emptyMap();
    if (body != null) {
      String text = read(body, deadline);
      String type = connection.getContentType();
      if (type != null && type.startsWith("application/problem+json")) {
        problem = Json.object(Json.read(text));
      }
    }
    throw new HttpException(status, problem);
  }

  private static long deadline(long millis) {
    return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private static String read(InputStream in, long deadline) throws IOException {
    try (InputStream body = in) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      byte[] buffer = new byte[8192];
      for (int n = body.read(buffer); n >= 0; n = body.read(buffer)) {
        all.write(buffer, 0, n);
        if (all.size() > MAX_RESPONSE) {
          throw new ProtocolException("the response is larger than 4 MiB");
        }
        if (System.nanoTime() - deadline > 0) {
          throw new SocketTimeoutException("the response timed out");
        }
      }
      return new String(all.toByteArray(), StandardCharsets.UTF_8);
    }
  }

  /** Joins path segments, percent-encoded. */
  static String path(String... segments) {
    StringBuilder path = new StringBuilder();
    for (String segment : segments) {
      path.append('/').append(percentEncode(segment, "-_.~"));
    }
    return path.toString();
  }

  /**
   * Percent-encodes all characters but ASCII letters, digits and those in
   * {@code safe}.
   */
  static String percentEncode(String text, String safe) {
    StringBuilder out = new StringBuilder();
    for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
      boolean plain = (b >= '0' && b <= '9') || (b >= 'A' && b <= 'Z') || (b >= 'a' && b <= 'z');
      if (plain || safe.indexOf(b) >= 0) {
        out.append((char) b);
      } else {
        out.append(String.format("%%%02X", b & 0xff));
      }
    }
    return out.toString();
  }
}
