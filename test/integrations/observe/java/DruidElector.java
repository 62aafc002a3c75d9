import io.kubernetes.client.extended.leaderelection.LeaderElectionConfig;
import io.kubernetes.client.extended.leaderelection.LeaderElector;
import io.kubernetes.client.extended.leaderelection.resourcelock.ConfigMapLock;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.util.Config;
import java.text.SimpleDateFormat;
import java.time.Duration;
import java.util.TimeZone;

/**
 * Runs two candidates until standard input ends, and prints each change. The
 * arguments are a kubeconfig and a namespace.
 *
 * <p>druid-kubernetes-extensions leaves its election to the LeaderElector of
 * the official Java client. This program gives that class Druid's lock, names,
 * date format and default durations.
 */
final class DruidElector {
    private DruidElector() {}

    public static void main(String[] args) throws Exception {
        for (String name : new String[] {"http://overlord-0:8090", "http://overlord-1:8090"}) {
            SimpleDateFormat dates = new SimpleDateFormat("yyyyMMdd'T'HHmmss.SSS'Z'");
            dates.setTimeZone(TimeZone.getTimeZone("UTC"));
            ApiClient client = Config.fromConfig(args[0]).setDateFormat(dates);
            ConfigMapLock lock = new ConfigMapLock(args[1], "druid-leaderelection-overlord", name, client);
            new Thread(() -> contend(lock)).start();
        }
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }

    /** Contends again after each term, as Druid does. */
    private static void contend(ConfigMapLock lock) {
        LeaderElector elector = new LeaderElector(
                new LeaderElectionConfig(lock, Duration.ofSeconds(60), Duration.ofSeconds(47), Duration.ofSeconds(5)));
        while (true) {
            elector.run(
                    () -> System.out.println("started " + lock.identity()),
                    () -> System.out.println("stopped " + lock.identity()));
        }
    }
}
