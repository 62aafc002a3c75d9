package io.github.leadershipjournal.flink;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.flink.runtime.leaderelection.LeaderElectionDriver;
import org.apache.flink.runtime.leaderelection.LeaderElectionDriverFactory;
import org.apache.flink.runtime.leaderelection.LeaderInformation;
import org.apache.flink.runtime.leaderelection.LeaderInformationRegister;

/**
 * Flink on both sides of a driver: the drivers that it makes, and the service
 * that hears of them.
 */
final class FakeElection implements LeaderElectionDriverFactory, LeaderElectionDriver.Listener {
  static final UUID SESSION = new UUID(1, 2);
  static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
  private static final long PATIENCE_SECONDS = 20;

  final List<Driver> drivers = new CopyOnWriteArrayList<>();
  final Semaphore joined = new Semaphore(0);
  final AtomicInteger away = new AtomicInteger(); // how often the backend can't be reached
  volatile Consumer<Driver> starting = driver -> {}; // runs before a driver is returned
  private final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

  @Override
  public Driver create(LeaderElectionDriver.Listener listener) {
    if (away.getAndDecrement() > 0) {
      throw new IllegalStateException("the backend is away");
    }
    Driver driver = new Driver(listener);
    drivers.add(driver);
    starting.accept(driver);
    joined.release();
    return driver;
  }

  Driver last() {
    return drivers.get(drivers.size() - 1);
  }

  /** What the service hears next. */
  String next() throws InterruptedException {
    return heard.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  boolean heardNothingMore() {
    return heard.isEmpty();
  }

  @Override
  public void onGrantLeadership(UUID session) {
    heard.add("grant " + session);
  }

  @Override
  public void onRevokeLeadership() {
    heard.add("revoke");
  }

  @Override
  public void onLeaderInformationChange(String component, LeaderInformation information) {
    heard.add(component + (information.isEmpty() ? " is empty" : " has changed"));
  }

  @Override
  public void onLeaderInformationChange(LeaderInformationRegister register) {
    heard.add("all have changed");
  }

  @Override
  public void onError(Throwable cause) {
    heard.add("error " + cause.getMessage());
  }

  /** A driver that behaves as Flink's for Kubernetes does. */
  static final class Driver implements LeaderElectionDriver {
    final Listener listener;
    final BlockingQueue<String> written = new LinkedBlockingQueue<>();
    volatile RuntimeException failure;
    boolean holdsLock;

    Driver(Listener listener) {
      this.listener = listener;
    }

    void win() {
      holdsLock = true;
      listener.onGrantLeadership(SESSION);
    }

    String nextWrite() throws InterruptedException {
      return written.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public boolean hasLeadership() {
      if (failure != null) {
        throw failure;
      }
      return holdsLock;
    }

    @Override
    public void publishLeaderInformation(String component, LeaderInformation information) {
      write(component + " " + (information.isEmpty() ? "erased" : information.getLeaderAddress()));
    }

    @Override
    public void deleteLeaderInformation(String component) {
      write(component + " removed");
    }

    private void write(String what) {
      if (failure == null) {
        written.add(what);
      } else {
        listener.onError(failure);
      }
    }

    /**
     * It contends again as soon as the listener has heard that the lock is
     * released.
     */
    @Override
    public void close() {
      if (holdsLock) {
        holdsLock = false;
        try {
          listener.onRevokeLeadership();
          holdsLock = true;
        } catch (RuntimeException e) {
          written.add("released");
        }
      }
    }
  }
}
