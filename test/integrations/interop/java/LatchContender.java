import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * Takes part in an election until standard input ends, as a process of Druid does, and closes its latch then. It tells when
 * it begins to lead. The arguments are the servers, the latch's path, and its id.
 */
final class LatchContender {
    private static final int SESSION_MILLIS = 4_000; // for so long a process that was killed still leads
    private static final int CONNECTION_MILLIS = 15_000;

    private LatchContender() {}

    public static void main(String[] args) throws Exception {
        Thread input = Input.watch();
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(
                args[0], SESSION_MILLIS, CONNECTION_MILLIS, new ExponentialBackoffRetry(100, 10))) {
            client.start();
            client.blockUntilConnected();
            try (LeaderLatch latch = new LeaderLatch(client, args[1], args[2])) {
                latch.addListener(new Listener(args[2]));
                latch.start();
                new Line().with("ready", true).print();
                input.join();
            }
        }
    }

    private static final class Listener implements LeaderLatchListener {
        private final String id;

        Listener(String id) {
            this.id = id;
        }

        @Override
        public void isLeader() {
            new Line().with("of", id).with("address", id).print();
        }

        @Override
        public void notLeader() {
            new Line().with("of", id).with("address", null).print();
        }
    }
}
