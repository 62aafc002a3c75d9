package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.test.TestingServer;
import org.apache.druid.curator.discovery.CuratorDruidLeaderSelector;
import org.apache.druid.discovery.DruidLeaderSelector;
import org.apache.druid.java.util.emitter.EmittingLogger;
import org.apache.druid.java.util.emitter.core.NoopEmitter;
import org.apache.druid.java.util.emitter.service.ServiceEmitter;
import org.apache.druid.server.DruidNode;
import org.joda.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with Druid's own selector on a real ZooKeeper. A node's disk is a directory. */
@Timeout(60)
class JournaldLeaderSelectorTest {
  private static final String LATCH = "/druid/overlord/_OVERLORD";

  private final List<Node> nodes = new ArrayList<>();
  private TestingServer zookeeper;

  @TempDir Path dir;

  @BeforeAll
  static void emitter() {
    EmittingLogger.registerEmitter(new ServiceEmitter("test", "test", new NoopEmitter()));
  }

  @BeforeEach
  void start() throws Exception {
    zookeeper = new TestingServer();
  }

  @AfterEach
  void stop() throws IOException {
    for (Node node : nodes) {
      node.close();
    }
    zookeeper.close();
  }

  @Test
  void anUnfitLeaderGivesWayToAFitNodeAndLeadsAgainWhenNobodyElseIsLeft() throws Exception {
    Node a = new Node("a").leads();
    Node b = new Node("b").fit();
    assertEquals(a.context.id, b.selector.getCurrentLeader());
    a.breakDisk();
    b.leads();
    assertFalse(a.selector.isLeader());
    assertEquals(b.context.id, a.selector.getCurrentLeader());
    b.close();
    a.leads();
    assertEquals(2, a.selector.localTerm());
  }

  @Test
  void whereNobodyIsFitTheLeaderStays() throws Exception {
    Node a = new Node("a").leads();
    Node b = new Node("b").fit();
    b.breakDisk();
    await(() -> !b.marked());
    a.breakDisk();
    await(() -> !a.marked());
    Node c = new Node("c").leads(); // which is when a node that gave way to b would have shown
    assertEquals(1, a.selector.localTerm());
    assertEquals(0, b.selector.localTerm());
    assertEquals(1, c.selector.localTerm());
  }

  @Test
  void aNodeThatCannotBecomeLeaderMakesRoom() throws Exception {
    CountDownLatch tried = new CountDownLatch(1);
    Runnable start =
        () -> {
          tried.countDown();
          throw new IllegalStateException("no metadata");
        };
    Node a = new Node("a", config -> {}, start);
    tried.await();
    Node b = new Node("b");
    b.leads();
    assertFalse(a.selector.isLeader());
    await(() -> !a.marked());
  }

  @Test
  void aNodeThatIsTooSlowToBecomeLeaderMakesRoom() throws Exception {
    Change timeout = config -> config.becomeLeaderTimeout = Duration.millis(100);
    Node a = new Node("a", timeout, JournaldLeaderSelectorTest::hang);
    await(a.selector::isLeader);
    Node b = new Node("b");
    b.leads();
    assertFalse(a.selector.isLeader());
  }

  @Test
  void nobodyGivesWayToANodeThatIsOutOfReach() throws Exception {
    Node a = new Node("a").leads();
    Node b = new Node("b").fit();
    b.port.close();
    a.breakDisk();
    await(() -> !a.marked());
    Node c = new Node("c").fit();
    assertTrue(a.selector.isLeader(), "b would have to end first");
    b.close();
    c.leads();
    assertEquals(0, b.selector.localTerm());
  }

  @Test
  void aNodeGivesWayOnlySoOften() throws Exception {
    Node a = new Node("a", config -> config.maxMovesPerHour = 1).leads();
    Node b = new Node("b").fit();
    a.breakDisk();
    b.leads();
    a.mendDisk();
    a.fit();
    b.breakDisk();
    a.leads();
    b.mendDisk();
    b.fit();
    a.breakDisk();
    await(() -> !a.marked());
    new Node("c").fit();
    assertTrue(a.selector.isLeader());
    assertEquals(2, a.selector.localTerm());
  }

  @Test
  void nobodyLeadsWhileZooKeeperIsAway() throws Exception {
    Node a = new Node("a").leads();
    zookeeper.stop();
    await(() -> !a.selector.isLeader());
    await(() -> !a.works);
    zookeeper.restart();
    a.leads();
  }

  @Test
  void afterItStoppedANodeDoesNotComeBack() throws Exception {
    Node a = new Node("a").leads();
    Node b = new Node("b").fit();
    a.stopDruid();
    b.leads();
    assertFalse(a.selector.isLeader());
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  private static void hang() {
    try {
      Thread.sleep(Long.MAX_VALUE);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private interface Change {
    void apply(JournaldConfig config);
  }

  /** One node of Druid, as far as an election is concerned. */
  private final class Node implements DruidLeaderSelector.Listener {
    final ServerSocket port = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    final CuratorFramework zk =
        CuratorFrameworkFactory.newClient(zookeeper.getConnectString(), new RetryOneTime(100));
    final Path disk;
    final NodeContext context;
    final JournaldLeaderSelector selector;
    volatile boolean works;
    private final Runnable start; // what becomeLeader does first
    private boolean closed;

    Node(String name) throws IOException {
      this(name, config -> {});
    }

    Node(String name, Change change) throws IOException {
      this(name, change, () -> {});
    }

    Node(String name, Change change, Runnable start) throws IOException {
      this.start = start;
      nodes.add(this);
      disk = Files.createDirectory(dir.resolve(name));
      JournaldConfig config = new JournaldConfig();
      config.diskPaths = List.of(disk.toString());
      config.minFreeDiskPercent = 0;
      config.checkPeriod = Duration.millis(50);
      config.failureThreshold = 1;
      change.apply(config);
      String host = port.getInetAddress().getHostAddress();
      DruidNode self =
          new DruidNode("druid/overlord", host, false, port.getLocalPort(), null, true, false);
      context = new NodeContext(config, "http://" + self.getHostAndPortToUse(), "overlord");
      context.start();
      zk.start();
      selector =
          new JournaldLeaderSelector(
              context,
              "overlord",
              zk,
              LATCH,
              latch -> new CuratorDruidLeaderSelector(zk, self, latch),
              null);
      selector.registerListener(this);
    }

    @Override
    public void becomeLeader() {
      start.run();
      for (Node node : nodes) {
        assertFalse(node.works, "two nodes work");
      }
      works = true;
    }

    @Override
    public void stopBeingLeader() {
      works = false;
    }

    Node leads() throws InterruptedException {
      await(() -> works && selector.isLeader());
      return this;
    }

    Node fit() throws InterruptedException {
      await(this::marked);
      return this;
    }

    String mark() {
      return LATCH + ".fit/" + URLEncoder.encode(context.id, StandardCharsets.UTF_8);
    }

    boolean marked() {
      try {
        return zk.checkExists().forPath(mark()) != null;
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }

    /** Moves the directory away. A probe's file in it would make a deletion fail. */
    void breakDisk() throws IOException {
      Files.move(disk, Files.createTempDirectory(disk.getParent(), "broken").resolve("disk"));
    }

    void mendDisk() throws IOException {
      Files.createDirectory(disk);
    }

    /** Ends the work first, as an Overlord does. */
    void stopDruid() {
      works = false;
      selector.unregisterListener();
    }

    void close() {
      if (closed) {
        return;
      }
      closed = true;
      stopDruid();
      context.close();
      zk.close();
      try {
        port.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
