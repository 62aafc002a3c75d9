import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Submits a job that never ends. The arguments are the host and the port of a
 * JobManager's REST endpoint.
 */
final class Job {
    private Job() {}

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment environment =
                StreamExecutionEnvironment.createRemoteEnvironment(args[0], Integer.parseInt(args[1]));
        environment.setParallelism(1);
        environment.enableCheckpointing(1_000);
        environment.fromSequence(0, Long.MAX_VALUE).map(Job::slowly).returns(Long.class).sinkTo(new DiscardingSink<>());
        System.out.println("The job is " + environment.executeAsync().getJobID());
        System.exit(0);
    }

    private static Long slowly(Long n) throws InterruptedException {
        Thread.sleep(10);
        return n;
    }
}
