import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * A job that counts slowly, with checkpoints. Each run prints its first record.
 * The job finishes when the file exists that the argument names.
 */
public final class Count implements MapFunction<Long, Long> {
    private final String end;
    private transient boolean works;

    private Count(String end) {
        this.end = end;
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.getExecutionEnvironment();
        environment.enableCheckpointing(2_000);
        environment.getCheckpointConfig().setTolerableCheckpointFailureNumber(Integer.MAX_VALUE);
        environment.fromSequence(1, 50_000).map(new Count(args[0])).sinkTo(new DiscardingSink<>());
        environment.execute("count");
    }

    @Override
    public Long map(Long n) throws InterruptedException {
        if (!works) {
            works = true;
            System.out.println("The first record is " + n);
        }
        if (!Files.exists(Path.of(end))) {
            Thread.sleep(100);
        }
        return n;
    }
}
