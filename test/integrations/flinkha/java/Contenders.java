import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.highavailability.HighAvailabilityServices;
import org.apache.flink.runtime.highavailability.HighAvailabilityServicesUtils;
import org.apache.flink.runtime.leaderelection.LeaderContender;
import org.apache.flink.runtime.leaderelection.LeaderElection;

/**
 * The three components of a JobManager, without the work: they contend through
 * Flink's own high-availability services and confirm after the time that a
 * JobManager's take. It ends with standard input, as a JobManager ends with
 * SIGTERM.
 *
 * <p>The arguments are a name and Flink's configuration, key=value each. Each
 * line of output is an event, a component and a session.
 */
final class Contenders {
    private static final ScheduledExecutorService LATER = Executors.newScheduledThreadPool(3);

    private Contenders() {}

    public static void main(String[] args) throws Exception {
        Configuration configuration = new Configuration();
        for (int i = 1; i < args.length; i++) {
            String[] option = args[i].split("=", 2);
            configuration.setString(option[0], option[1]);
        }
        ExecutorService io = Executors.newCachedThreadPool();
        HighAvailabilityServices services = HighAvailabilityServicesUtils.createAvailableOrEmbeddedServices(
                configuration, io, cause -> say("fatal", "process", cause));
        Map<String, LeaderElection> elections = new LinkedHashMap<>();
        elections.put("restserver", services.getClusterRestEndpointLeaderElection());
        elections.put("resourcemanager", services.getResourceManagerLeaderElection());
        elections.put("dispatcher", services.getDispatcherLeaderElection());
        long delay = 0;
        for (Map.Entry<String, LeaderElection> e : elections.entrySet()) {
            String address = "pekko.tcp://" + args[0] + "/" + e.getKey();
            e.getValue().startLeaderElection(new Contender(e.getKey(), e.getValue(), address, delay));
            delay += 100;
        }
        say("started", "process", null);
        drain();
        for (LeaderElection election : elections.values()) {
            election.close();
        }
        services.close();
        System.exit(0);
    }

    private static void drain() throws IOException {
        while (System.in.read() >= 0) {
            // The test holds the other end.
        }
    }

    private static void say(String event, String component, Object about) {
        synchronized (System.out) {
            System.out.println(event + " " + component + " " + about);
            System.out.flush();
        }
    }

    private static final class Contender implements LeaderContender {
        private final String component;
        private final LeaderElection election;
        private final String address;
        private final long delayMillis;

        Contender(String component, LeaderElection election, String address, long delayMillis) {
            this.component = component;
            this.election = election;
            this.address = address;
            this.delayMillis = delayMillis;
        }

        @Override
        public void grantLeadership(UUID session) {
            say("granted", component, session);
            LATER.schedule(() -> confirm(session), delayMillis, TimeUnit.MILLISECONDS);
        }

        private void confirm(UUID session) {
            election.confirmLeadershipAsync(session, address).whenComplete(
                    (done, failure) -> say(failure == null ? "confirmed" : "failed", component, session));
        }

        @Override
        public void revokeLeadership() {
            say("revoked", component, null);
        }

        @Override
        public void handleError(Exception cause) {
            say("error", component, cause);
        }
    }
}
