package io.github.leadershipjournal.druid;

import io.github.leadershipjournal.client.LockRevision;
import io.github.leadershipjournal.client.Reporter;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.imps.CuratorFrameworkState;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * The latch in which Druid elects the leader of one role, and beside it the marks of the nodes that
 * are fit to lead: {@code _OVERLORD} and {@code _OVERLORD.fit}. A mark is an ephemeral node,
 * named by the URL that the node has in the latch. Its data is the node's name in journald.
 *
 * <p>A node on which nothing but folders fail has its mark in {@code _OVERLORD.partly-fit}, and the
 * mark's name goes on with those checks. So a folder that fails everywhere hides no other fault.
 *
 * <p>A place outlasts its node's connection. So after an outage of ZooKeeper nobody leads until the
 * first node in the latch has reconnected, or its session has ended.
 *
 * <p>Requests are not repeated, so that none outlasts an outage. Thread-safe.
 */
final class Latch {
  private static final long REREAD_NANOS = 10_000_000_000L; // should a watch be lost
  private static final Duration SILENCE = Duration.ofHours(1);

  private final CuratorFramework curator;
  private final String path;
  private final String marks;
  private final String partialMarks;
  private final String slowStart;
  private final String silence;
  private final String overload;
  private final String self;
  private final byte[] name;
  private final Runnable changed;
  private final Watcher watcher = this::watched;

  private final Map<String, Member> known = new HashMap<>(); // by node; they never change
  private final Set<Long> sessions = new HashSet<>(); // that this process has had
  private volatile boolean stale = true;
  private long readAt;
  private View view;
  private volatile Set<String> ownMarks = Set.of(); // their paths
  private Stat overloaded; // of that znode; null: there is none
  private long markedIn; // the session in which the mark was last looked at

  /** A node's place in the latch. */
  static final class Member {
    final String node;
    final String id;
    final long session; // of ZooKeeper
    final long created; // the transaction

    Member(String node, String id, long session, long created) {
      this.node = node;
      this.id = id;
      this.session = session;
      this.created = created;
    }

    /**
     * Names the term of this place, as journald's observer does. A new ensemble
     * repeats the numbers of transactions, but not those of sessions.
     */
    String term() {
      return "0x" + Long.toHexString(session) + "-" + created;
    }

    /** Places lead in the order of their creation, also if the latch was deleted between them. */
    LockRevision revision() {
      return LockRevision.of("zk", created);
    }
  }

  /** The latch at one moment, as one session of ZooKeeper reads it. */
  static final class View {
    final long session;
    final List<Member> members; // the first one leads
    final Set<String> fit;
    private final Map<String, Set<String>> partlyFit; // the folders that fail, by node

    View(long session, List<Member> members, Set<String> fit, Map<String, Set<String>> partlyFit) {
      this.session = session;
      this.members = List.copyOf(members);
      this.fit = Set.copyOf(fit);
      this.partlyFit = Map.copyOf(partlyFit);
    }

    /** Returns the view of a node with these faults, to which one with only some of them is fit. */
    View comparedTo(Faults faults) {
      Set<String> fitter = new HashSet<>(fit);
      partlyFit.keySet().stream().filter(id -> faults.exceed(failingOn(id))).forEach(fitter::add);
      return new View(session, members, fitter, partlyFit);
    }

    /** Names the checks that fail on a node with a mark. */
    Set<String> failingOn(String id) {
      return partlyFit.getOrDefault(id, Set.of());
    }

    /** This node's place, if it is the first. Its place in an ended session is not its own. */
    Optional<Member> leads() {
      return members.stream().findFirst().filter(this::isOwn);
    }

    Optional<Member> own() {
      return members.stream().filter(this::isOwn).findFirst();
    }

    /** The others that stand behind this node, in order. */
    List<String> behind() {
      List<String> behind = new ArrayList<>();
      boolean passed = false;
      for (Member member : members) {
        if (isOwn(member)) {
          passed = true;
        } else if (passed) {
          behind.add(member.id);
        }
      }
      return behind;
    }

    private boolean isOwn(Member member) {
      return member.session == session;
    }
  }

  /**
   * Makes a reader.
   *
   * @param self the URL by which Druid enters this node into the latch
   * @param name the name of this node in journald
   * @param changed is called when a new read would show something else
   */
  Latch(CuratorFramework curator, String path, String self, String name, Runnable changed) {
    this.curator = curator;
    this.path = path;
    this.marks = path + ".fit";
    this.partialMarks = path + ".partly-fit";
    this.slowStart = path + ".slow";
    this.silence = path + ".silent";
    this.overload = path + ".overloaded";
    this.self = self;
    this.name = name.getBytes(StandardCharsets.UTF_8);
    this.changed = changed;
    curator.getConnectionStateListenable().addListener((client, state) -> changed.run());
  }

  boolean connected() {
    return curator.getZookeeperClient().isConnected();
  }

  /** Counts this process's sessions of ZooKeeper. It does not block. */
  long sessionCount() {
    return curator.getZookeeperClient().getInstanceIndex();
  }

  /** Says why a term has ended without ZooKeeper, which began at that {@link #sessionCount}. */
  String loss(long wonIn) {
    String cause =
        sessionCount() == wonIn
            ? "its connection to ZooKeeper was suspended"
            : "its ZooKeeper session has ended";
    return Reporter.because(Reporter.LOST, cause);
  }

  /** After so long without contact ZooKeeper ends this node's session. */
  Duration sessionTimeout() {
    return Duration.ofMillis(curator.getZookeeperClient().getLastNegotiatedSessionTimeoutMs());
  }

  /** Returns the latch as it is, or as it was before a change that has not been heard of yet. */
  synchronized View view() throws Exception {
    ZooKeeper zk = curator.getZookeeperClient().getZooKeeper();
    if (stale || view.session != zk.getSessionId() || System.nanoTime() - readAt > REREAD_NANOS) {
      read(zk);
    }
    return view;
  }

  /** Returns the latch as it is now. */
  synchronized View read() throws Exception {
    read(curator.getZookeeperClient().getZooKeeper());
    return view;
  }

  /** Returns the name that a fit node has in journald; for others, their URL. */
  String nameOf(String id) throws Exception {
    try {
      String mark = markOf(id, Set.of());
      byte[] data = curator.getZookeeperClient().getZooKeeper().getData(mark, false, null);
      return data == null || data.length == 0 ? id : new String(data, StandardCharsets.UTF_8);
    } catch (KeeperException.NoNodeException e) {
      return id;
    }
  }

  /**
   * Removes what ended sessions of this process have left in the latch. Curator does so, too, but
   * may pause for so long that ZooKeeper is first: half a minute in which nobody can lead.
   *
   * @return whether there was anything
   */
  synchronized boolean removeRemains() throws Exception {
    ZooKeeper zk = curator.getZookeeperClient().getZooKeeper();
    boolean found = false;
    for (Member member : view.members) {
      if (member.session != view.session && sessions.contains(member.session)) {
        found = true;
        delete(zk, path + "/" + member.node);
      }
    }
    return found;
  }

  private static void delete(ZooKeeper zk, String node)
      throws KeeperException, InterruptedException {
    try {
      zk.delete(node, -1);
    } catch (KeeperException.NoNodeException e) {
      // Curator or ZooKeeper was first
    }
  }

  private void read(ZooKeeper zk) throws KeeperException, InterruptedException {
    stale = false; // before the read: what changes during it is read again
    try {
      Set<String> own = new HashSet<>();
      Set<String> fit = readMarks(zk, marks, own).keySet();
      Map<String, Set<String>> partlyFit = readMarks(zk, partialMarks, own);
      view = new View(zk.getSessionId(), members(zk), fit, partlyFit);
      ownMarks = own;
      overloaded = zk.exists(overload, watcher);
      sessions.add(view.session);
      readAt = System.nanoTime();
    } catch (KeeperException | InterruptedException e) {
      stale = true;
      throw e;
    }
  }

  /** Returns the failing folders by node, and adds the paths of this node's marks to a set. */
  private Map<String, Set<String>> readMarks(ZooKeeper zk, String parent, Set<String> own)
      throws KeeperException, InterruptedException {
    Map<String, Set<String>> found = new HashMap<>();
    for (String mark : children(zk, parent)) {
      List<String> parts =
          Stream.of(mark.split(",", -1))
              .map(part -> URLDecoder.decode(part, StandardCharsets.UTF_8))
              .collect(Collectors.toList());
      String id = parts.get(0);
      found.computeIfAbsent(id, key -> new HashSet<>()).addAll(parts.subList(1, parts.size()));
      if (id.equals(self)) {
        own.add(parent + "/" + mark);
      }
    }
    return found;
  }

  private List<Member> members(ZooKeeper zk) throws KeeperException, InterruptedException {
    List<String> nodes = sorted(children(zk, path));
    known.keySet().retainAll(nodes);
    List<Member> members = new ArrayList<>();
    for (String node : nodes) {
      if (!known.containsKey(node)) {
        member(zk, node).ifPresent(member -> known.put(node, member));
      }
      if (known.containsKey(node)) {
        members.add(known.get(node));
      }
    }
    return members;
  }

  /** Returns the nodes in the order in which they lead, which is Curator's. */
  private static List<String> sorted(List<String> nodes) {
    List<String> sorted = new ArrayList<>(nodes);
    sorted.sort(Comparator.comparing(node -> node.substring(node.lastIndexOf('-') + 1)));
    return sorted;
  }

  /** Reads a place. Empty: the node has left it meanwhile. */
  private Optional<Member> member(ZooKeeper zk, String node)
      throws KeeperException, InterruptedException {
    try {
      Stat stat = new Stat();
      String id = new String(zk.getData(path + "/" + node, false, stat), StandardCharsets.UTF_8);
      return Optional.of(new Member(node, id, stat.getEphemeralOwner(), stat.getCzxid()));
    } catch (KeeperException.NoNodeException e) {
      return Optional.empty();
    }
  }

  private List<String> children(ZooKeeper zk, String path)
      throws KeeperException, InterruptedException {
    try {
      return zk.getChildren(path, watcher);
    } catch (KeeperException.NoNodeException e) {
      if (zk.exists(path, watcher) != null) {
        stale = true; // it was made between the two requests
      }
      return List.of();
    }
  }

  private void watched(WatchedEvent event) {
    stale = true;
    changed.run();
  }

  /**
   * Says that this node is fit and may contend, or no longer says so.
   *
   * @param folders the checks that fail on it; empty: it has no mark
   */
  synchronized void mark(Optional<Set<String>> folders) throws Exception {
    Optional<String> mark = folders.map(failing -> markOf(self, failing));
    Set<String> wanted = mark.map(Set::of).orElse(Set.of());
    if (view != null && ownMarks.equals(wanted) && markedIn == view.session) {
      return;
    }
    ZooKeeper zk = curator.getZookeeperClient().getZooKeeper();
    stale = true;
    if (mark.isPresent()) {
      createMark(zk, mark.get());
    }
    for (String old : ownMarks) {
      if (!wanted.contains(old)) {
        delete(zk, old);
      }
    }
    ownMarks = wanted;
    markedIn = zk.getSessionId();
  }

  private void createMark(ZooKeeper zk, String mark) throws Exception {
    Stat stat = zk.exists(mark, false);
    if (stat == null) {
      curator
          .create()
          .creatingParentsIfNeeded()
          .withMode(CreateMode.EPHEMERAL)
          .inBackground()
          .forPath(mark, name);
    } else if (stat.getEphemeralOwner() != zk.getSessionId()) {
      // In one step: an unfit node would enter the latch between two.
      curator
          .transaction()
          .inBackground()
          .forOperations(
              curator.transactionOp().delete().forPath(mark),
              curator.transactionOp().create().withMode(CreateMode.EPHEMERAL).forPath(mark, name));
    }
  }

  /** Removes this node's marks as soon as ZooKeeper answers, and does not wait for that. */
  synchronized void abandonMark() throws Exception {
    if (curator.getState() == CuratorFrameworkState.STARTED) { // else it ends with the session
      for (String mark : ownMarks) {
        curator.delete().guaranteed().inBackground().forPath(mark);
      }
      if (isOwn(overloaded)) {
        curator.delete().guaranteed().inBackground().forPath(overload);
      }
    }
  }

  /** Tells all nodes that a start was given up for its length. */
  void noteSlowStart() throws Exception {
    curator.create().withMode(CreateMode.EPHEMERAL).inBackground().forPath(slowStart, name);
  }

  /** Whether a start was given up for its length, and none has succeeded since. */
  boolean hasSlowStart() throws Exception {
    return curator.getZookeeperClient().getZooKeeper().exists(slowStart, false) != null;
  }

  void forgetSlowStart() throws Exception {
    if (hasSlowStart()) {
      delete(curator.getZookeeperClient().getZooKeeper(), slowStart);
    }
  }

  /** Tells all nodes that a leader steps down for its silence. The note outlasts its process. */
  void noteSilence() throws Exception {
    curator.create().orSetData().inBackground().forPath(silence, name);
  }

  /** Whether a leader has stepped down for its silence within the last hour. */
  boolean hasRecentSilence() throws Exception {
    Stat stat = curator.getZookeeperClient().getZooKeeper().exists(silence, false);
    return stat != null && System.currentTimeMillis() - stat.getMtime() < SILENCE.toMillis();
  }

  /** Says that this node is silent and leads on, or no longer says so. */
  synchronized void markOverload(boolean isOverloaded) throws Exception {
    if (isOverloaded && overloaded == null) {
      curator.create().withMode(CreateMode.EPHEMERAL).inBackground().forPath(overload, name);
    } else if (!isOverloaded && isOwn(overloaded)) {
      delete(curator.getZookeeperClient().getZooKeeper(), overload);
    }
  }

  private boolean isOwn(Stat stat) {
    return stat != null && sessions.contains(stat.getEphemeralOwner());
  }

  /** Whether the leader is silent and leads on, as of the last view. */
  synchronized boolean isOverloaded() {
    return overloaded != null;
  }

  private String markOf(String id, Set<String> folders) {
    return Stream.concat(Stream.of(id), folders.stream().sorted())
        .map(part -> URLEncoder.encode(part, StandardCharsets.UTF_8))
        .collect(Collectors.joining(",", (folders.isEmpty() ? marks : partialMarks) + "/", ""));
  }
}
