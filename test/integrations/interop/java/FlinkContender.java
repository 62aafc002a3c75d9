import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.highavailability.HighAvailabilityServices;
import org.apache.flink.runtime.highavailability.HighAvailabilityServicesUtils;
import org.apache.flink.runtime.leaderelection.LeaderContender;
import org.apache.flink.runtime.leaderelection.LeaderElection;

/**
 * Contends for the components of a JobManager with Flink's own high-availability services, until standard input ends. The
 * arguments are the number of a grant of the restserver, and a configuration, key=value each. That grant is never
 * confirmed, as where the confirmation has failed: Flink does not try again (FLINK-40114).
 */
final class FlinkContender {
    private FlinkContender() {}

    public static void main(String[] args) throws Exception {
        Thread input = Input.watch();
        int unconfirmed = Integer.parseInt(args[0]);
        Configuration configuration = new Configuration();
        for (int i = 1; i < args.length; i++) {
            String[] option = args[i].split("=", 2);
            configuration.setString(option[0], option[1]);
        }
        ExecutorService executor = Executors.newCachedThreadPool();
        HighAvailabilityServices services = HighAvailabilityServicesUtils.createAvailableOrEmbeddedServices(
                configuration, executor, cause -> fail("the process", cause));
        Map<String, LeaderElection> elections = new LinkedHashMap<>();
        elections.put("restserver", services.getClusterRestEndpointLeaderElection());
        elections.put("resourcemanager", services.getResourceManagerLeaderElection());
        elections.put("dispatcher", services.getDispatcherLeaderElection());
        for (Map.Entry<String, LeaderElection> e : elections.entrySet()) {
            int skipped = e.getKey().equals("restserver") ? unconfirmed : 0;
            e.getValue().startLeaderElection(new Contender(e.getKey(), e.getValue(), skipped));
        }
        new Line().with("ready", true).print();
        input.join();
        for (LeaderElection election : elections.values()) {
            election.close();
        }
        services.close();
        executor.shutdown();
    }

    private static void fail(String component, Throwable cause) {
        new Line().with("of", component).with("error", cause).print();
        cause.printStackTrace();
    }

    /** Tells of each grant, and confirms it at once. */
    private static final class Contender implements LeaderContender {
        private final String component;
        private final LeaderElection election;
        private final int unconfirmed;
        private int grants;

        private Contender(String component, LeaderElection election, int unconfirmed) {
            this.component = component;
            this.election = election;
            this.unconfirmed = unconfirmed;
        }

        @Override
        public void grantLeadership(UUID session) {
            grants++;
            String address = "http://" + component + "/" + grants;
            new Line().with("of", component).with("session", session).with("address", address).print();
            if (grants == unconfirmed) {
                return;
            }
            election.confirmLeadershipAsync(session, address).whenComplete((done, failure) -> {
                if (failure != null) {
                    fail(component, failure);
                }
            });
        }

        @Override
        public void revokeLeadership() {}

        @Override
        public void handleError(Exception cause) {
            fail(component, cause);
        }
    }
}
