package org.apache.flink.runtime.leaderelection;

import io.github.leadershipjournal.flink.Originals;
import io.github.leadershipjournal.flink.ZooKeeperElection;
import java.lang.invoke.MethodHandles;
import org.apache.flink.shaded.curator5.org.apache.curator.framework.CuratorFramework;

/**
 * What Flink's high availability with ZooKeeper creates its drivers with. In
 * lib/ it comes before the class in flink-dist. That one still creates the
 * drivers, which are then guarded.
 */
public class ZooKeeperLeaderElectionDriverFactory implements LeaderElectionDriverFactory {
  private final CuratorFramework client;

  public ZooKeeperLeaderElectionDriverFactory(CuratorFramework client) {
    this.client = client;
  }

  @Override
  public LeaderElectionDriver create(LeaderElectionDriver.Listener service) throws Exception {
    Object original =
        Originals.of(MethodHandles.lookup())
            .getConstructor(CuratorFramework.class)
            .newInstance(client);
    return ZooKeeperElection.join((LeaderElectionDriverFactory) original, service, client);
  }
}
