package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.test.TestingServer;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.druid.java.util.emitter.EmittingLogger;
import org.apache.druid.java.util.emitter.core.NoopEmitter;
import org.apache.druid.java.util.emitter.service.ServiceEmitter;
import org.apache.druid.server.DruidNode;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PromptServiceAnnouncerTest {
  private static final DruidNode OVERLORD =
      new DruidNode("druid/overlord", "127.0.0.1", false, 8090, null, true, false);

  private final Semaphore registered = new Semaphore(0);
  private final Semaphore paused = new Semaphore(0);

  @BeforeAll
  static void emitter() {
    EmittingLogger.registerEmitter(new ServiceEmitter("test", "test", new NoopEmitter()));
  }

  @Test
  @Timeout(60)
  void anAnnouncementThatPausesDoesNotHoldUpATerm() {
    pausingIn("registerService").announce(OVERLORD);
  }

  @Test
  @Timeout(60)
  void theServicesOfOneProcessDoNotWaitForEachOther() throws InterruptedException {
    PromptServiceAnnouncer announcer = pausingIn("unregisterService");
    DruidNode coordinator = OVERLORD.withService("druid/coordinator");
    announcer.announce(OVERLORD);
    announcer.announce(coordinator);
    registered.acquire(2);
    announcer.unannounce(OVERLORD);
    paused.acquire();
    announcer.unannounce(coordinator);
    announcer.announce(OVERLORD);
    registered.acquire();
  }

  /** Returns an announcer for which one call of Curator pauses until it is interrupted. */
  @SuppressWarnings("unchecked")
  private PromptServiceAnnouncer pausingIn(String call) {
    InvocationHandler curator =
        (proxy, method, arguments) -> {
          if (method.getName().equals(call)) {
            paused.release();
            new CountDownLatch(1).await();
          }
          registered.release();
          return null;
        };
    Class<?>[] type = {ServiceDiscovery.class};
    Object discovery = Proxy.newProxyInstance(getClass().getClassLoader(), type, curator);
    return new PromptServiceAnnouncer((ServiceDiscovery<Void>) discovery);
  }

  @Test
  @Timeout(120)
  void aServiceIsWithdrawnWithoutZooKeeperAndAnnouncedWhenItIsBack() throws Exception {
    try (TestingServer server = new TestingServer();
        CuratorFramework zk =
            CuratorFrameworkFactory.newClient(
                server.getConnectString(), new RetryForever(Integer.MAX_VALUE));
        ServiceDiscovery<Void> discovery =
            ServiceDiscoveryBuilder.builder(Void.class).client(zk).basePath("/discovery").build()) {
      zk.start();
      zk.blockUntilConnected();
      discovery.start();
      PromptServiceAnnouncer announcer = new PromptServiceAnnouncer(discovery);
      announcer.announce(OVERLORD);
      awaitAnnounced(discovery);

      server.stop();
      long began = System.nanoTime();
      announcer.unannounce(OVERLORD); // Druid's own one waits for as long as its client tries again
      assertTrue(System.nanoTime() - began < Duration.ofSeconds(30).toNanos());

      server.restart();
      announcer.announce(OVERLORD);
      awaitAnnounced(discovery); // Curator announces it when it is connected again
    }
  }

  private static void awaitAnnounced(ServiceDiscovery<Void> discovery) throws Exception {
    while (discovery.queryForInstances("druid:overlord").isEmpty()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }
}
