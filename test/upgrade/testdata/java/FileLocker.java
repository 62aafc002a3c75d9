import io.github.leadershipjournal.client.LockRevision;
import io.github.leadershipjournal.client.Options;
import io.github.leadershipjournal.client.Orders;
import io.github.leadershipjournal.client.Reporter;
import io.github.leadershipjournal.client.Yield;
import java.io.RandomAccessFile;
import java.nio.channels.FileLock;
import java.util.UUID;

/**
 * Works while it holds the lock of a file, and reports that with the calls that the manual shows:
 * java FileLocker GROUP COMPONENT NAME FILE
 */
final class FileLocker implements Orders {
  private volatile boolean mustYield, standsBack, stopped;
  private long revision; // of its last term

  public static void main(String[] args) throws Exception {
    FileLocker locker = new FileLocker();
    Thread main = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> locker.stop(main)));
    Options options = Options.of(System.getenv("JOURNALD_SERVER"), args[0], args[2]).components(args[1]).build();
    try (Reporter reporter = Reporter.start(options, locker); RandomAccessFile file = new RandomAccessFile(args[3], "rw")) {
      for (; !locker.stopped; Thread.sleep(100)) {
        reporter.health("disk", true, "");
        try (FileLock lock = locker.standsBack ? null : file.getChannel().tryLock()) {
          if (lock == null) continue;
          file.setLength(file.length() + 1); // the revision
          locker.lead(reporter, args[1], args[2], file.length());
        }
        while (!locker.stopped && file.length() == locker.revision) Thread.sleep(100); // leaves the lock to the other
      }
    }
  }

  private void lead(Reporter reporter, String component, String name, long won) throws InterruptedException {
    String session = UUID.randomUUID().toString();
    revision = won;
    mustYield = false;
    reporter.granted(component, session, Reporter.UNKNOWN_SESSION, LockRevision.of("file", revision));
    reporter.confirmed(component, session, "http://" + name + ":8080");
    for (; !mustYield && !stopped; Thread.sleep(100)) System.out.println(name + " works at revision " + revision);
    reporter.revoked(component, session, stopped ? Reporter.SHUTDOWN : Reporter.RELEASED);
  }

  private void stop(Thread main) {
    stopped = true;
    try {
      main.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void onYield(Yield order) {
    mustYield = true;
  }

  @Override
  public void onStandBack(String component, String reason) {
    standsBack = true;
  }

  @Override
  public void onContend(String component) {
    standsBack = false;
  }
}
