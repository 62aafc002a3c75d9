import com.google.inject.Binder;
import com.google.inject.multibindings.Multibinder;
import io.github.leadershipjournal.druid.LeadershipHealthCheck;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.druid.initialization.DruidModule;

/** Another extension. Its check throws while the node's directory has a file "drain". */
public class DrainModule implements DruidModule {
  @Override
  public void configure(Binder binder) {
    Multibinder.newSetBinder(binder, LeadershipHealthCheck.class).addBinding().to(Drain.class);
  }

  public static class Drain implements LeadershipHealthCheck {
    @Override
    public String getUnhealthyReason() {
      if (Files.exists(Path.of("drain"))) {
        throw new IllegalStateException("drained");
      }
      return null;
    }
  }
}
