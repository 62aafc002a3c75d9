package io.github.leadershipjournal.druid;

import com.google.inject.Inject;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.druid.curator.discovery.CuratorServiceAnnouncer;
import org.apache.druid.server.DruidNode;

/**
 * Druid's announcer, which waits for ZooKeeper for half a second, and then goes
 * on in the background. A node that leads no more withdraws its service before
 * it ends its work. While ZooKeeper is away that takes up to a minute and a
 * half, in which another node may lead. An announcement that an outage has hit
 * pauses for as long, and would hold up the next term.
 */
@SuppressWarnings("deprecation") // Druid still uses CuratorServiceAnnouncer
class PromptServiceAnnouncer extends CuratorServiceAnnouncer {
  private static final long WAIT_MILLIS = 500;

  // By name. With asOverlord a process has two, which must not wait for each other.
  private final Map<String, Service> services = new ConcurrentHashMap<>();

  private static final class Service {
    // One thread, so that it is not announced before it has been withdrawn.
    final ExecutorService thread =
        Executors.newSingleThreadExecutor(Daemons.named("journald-announcer"));
    volatile Future<?> withdrawal = CompletableFuture.completedFuture(null);
  }

  @Inject
  PromptServiceAnnouncer(ServiceDiscovery<Void> discovery) {
    super(discovery);
  }

  @Override
  public void announce(DruidNode node) {
    Service service = service(node);
    // This ends the pauses between attempts: Curator goes on in the background.
    service.withdrawal.cancel(true);
    await(service.thread.submit(() -> super.announce(node)));
  }

  /** What is announced ends with the session, at the latest. */
  @Override
  public void unannounce(DruidNode node) {
    Service service = service(node);
    Future<?> withdrawal = service.thread.submit(() -> super.unannounce(node));
    service.withdrawal = withdrawal;
    await(withdrawal);
  }

  private Service service(DruidNode node) {
    return services.computeIfAbsent(node.getServiceName(), name -> new Service());
  }

  private static void await(Future<?> task) {
    try {
      task.get(WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return; // it goes on
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }
}
