package io.github.leadershipjournal.druid;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLSocketFactory;
import org.apache.druid.server.DruidNode;

/**
 * Fails if the node's own HTTP server has answered once, and then lets requests time out, as when
 * all its threads are blocked (druid #16272). Any answer passes, also a refused handshake.
 *
 * <p>A run does not wait for its request, since a busy server may take longer than a run has.
 *
 * <p>It passes while only the requests that Druid limits are stuck, such as those under {@code
 * druid.coordinator.server.maxConcurrentRequests}.
 */
final class PortCheck implements LeadershipHealthCheck {
  static final String NAME = "http";
  static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final Duration RETRY = Duration.ofMillis(100);
  private static final String REQUEST = "GET /status/health HTTP/1.0\r\n\r\n";

  private final InetSocketAddress address;
  private final boolean usesTls;
  private final Duration patience;
  private final Executor threads = Executors.newCachedThreadPool(Daemons.named("journald-http"));

  private boolean isAsking;
  private boolean hasAnswered;
  private Long silentSince; // the start of the first request that timed out since the last answer

  /** Asks where the node listens. The name that it announces may lead through a proxy. */
  PortCheck(DruidNode node, Duration patience) {
    usesTls = !node.isEnablePlaintextPort();
    int port = usesTls ? node.getTlsPort() : node.getPlaintextPort();
    address =
        node.isBindOnHost()
            ? new InetSocketAddress(node.getHost(), port)
            : new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    this.patience = patience;
  }

  @Override
  public synchronized String getUnhealthyReason() {
    if (!isAsking) {
      threads.execute(this::askUntilItListens);
      isAsking = true;
    }
    if (silentSince == null) {
      return null;
    }
    long seconds = Duration.ofNanos(System.nanoTime() - silentSince).toSeconds();
    return "its port " + address.getPort() + " has not answered for " + seconds + " s";
  }

  /** Waits for a server that starts, since its clients may block it before the next run. */
  private void askUntilItListens() {
    try {
      long began = System.nanoTime();
      while (!ask() && !hasAnswered() && System.nanoTime() - began < patience.toNanos()) {
        Thread.sleep(RETRY.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      synchronized (this) {
        isAsking = false;
      }
    }
  }

  /** Returns false if nothing listens, because the server has yet to start or has stopped. */
  private boolean ask() {
    long began = System.nanoTime();
    boolean connected = false;
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(address, (int) patience.toMillis());
      connected = true;
      socket.setSoTimeout((int) patience.toMillis());
      request(usesTls ? secured(socket) : socket);
      answered();
    } catch (IOException e) {
      if (isTimeout(e)) {
        timedOut(began);
      } else if (connected) {
        answered();
      }
    }
    return connected;
  }

  private Socket secured(Socket socket) throws IOException {
    SSLSocketFactory factory = (SSLSocketFactory) SSLSocketFactory.getDefault();
    return factory.createSocket(socket, address.getHostString(), address.getPort(), true);
  }

  private static void request(Socket socket) throws IOException {
    socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
    socket.getInputStream().read(new byte[4096]);
  }

  /** Some releases of Java wrap the timeout of a handshake. */
  private static boolean isTimeout(Throwable failure) {
    return failure != null
        && (failure instanceof SocketTimeoutException || isTimeout(failure.getCause()));
  }

  private synchronized boolean hasAnswered() {
    return hasAnswered;
  }

  private synchronized void answered() {
    hasAnswered = true;
    silentSince = null;
  }

  private synchronized void timedOut(long began) {
    if (hasAnswered && silentSince == null) {
      silentSince = began;
    }
  }
}
