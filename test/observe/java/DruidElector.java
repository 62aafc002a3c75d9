import io.kubernetes.client.extended.leaderelection.LeaderElectionConfig;
import io.kubernetes.client.extended.leaderelection.LeaderElector;
import io.kubernetes.client.extended.leaderelection.resourcelock.ConfigMapLock;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.util.Config;
import java.time.Duration;

/**
 * Runs two candidates with the elector that Druid uses in Kubernetes, until standard input ends. It prints each change.
 * The arguments are a kubeconfig and a namespace.
 */
final class DruidElector {
    private DruidElector() {}

    public static void main(String[] args) throws Exception {
        ApiClient client = Config.fromConfig(args[0]);
        for (String name : new String[] {"a", "b"}) {
            ConfigMapLock lock = new ConfigMapLock(args[1], "overlord", name, client);
            new Thread(() -> contend(lock)).start();
        }
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }

    /** Contends again after each term, as Druid does. */
    private static void contend(ConfigMapLock lock) {
        LeaderElector elector = new LeaderElector(
                new LeaderElectionConfig(lock, Duration.ofSeconds(20), Duration.ofSeconds(10), Duration.ofSeconds(2)));
        while (true) {
            elector.run(
                    () -> System.out.println("started " + lock.identity()),
                    () -> System.out.println("stopped " + lock.identity()));
        }
    }
}
