package io.github.leadershipjournal.manual;

import io.github.leadershipjournal.client.LockRevision;
import io.github.leadershipjournal.client.Options;
import io.github.leadershipjournal.client.Orders;
import io.github.leadershipjournal.client.Reporter;
import io.github.leadershipjournal.client.Yield;
import java.nio.file.Paths;

/**
 * Uses each name that docs/reference/api.md shows. It is outside the
 * client's package, so it compiles only while they are public.
 */
final class ManualExample {
  interface Elector {
    void release(String component);

    void contend(String component);
  }

  private final Reporter reporter;

  ManualExample(Elector elector) {
    Options options =
        Options.of("https://journald-0:8086,https://journald-1:8086", "demo", "web-1")
            .components("web")
            .host("node-1")
            .epochs()
            .tokenFile(Paths.get("web-1.token"))
            .caFile(Paths.get("ca.crt"))
            .build();
    reporter =
        Reporter.start(
            options,
            new Orders() {
              @Override
              public void onYield(Yield order) {
                elector.release(order.component());
              }

              @Override
              public void onStandBack(String component, String reason) {
                elector.release(component);
              }

              @Override
              public void onContend(String component) {
                elector.contend(component);
              }
            });
  }

  void elected(String session, long czxid) {
    reporter.granted("web", session, Reporter.UNKNOWN_SESSION, LockRevision.of("zk", czxid));
    reporter.confirmed("web", session, "http://web-1:8080");
  }

  long fencingToken(String session) {
    return reporter.epoch("web", session);
  }

  void checked(boolean passed, String reason) {
    reporter.health("disk", passed, reason);
  }

  void handedOver(String session) {
    reporter.revoked("web", session, Reporter.RELEASED);
  }

  void lost(String session, boolean isOwnFault, String cause) {
    reporter.revoked(
        "web", session, Reporter.because(isOwnFault ? Reporter.FAILED : Reporter.LOST, cause));
  }

  void dies(Throwable error) {
    reporter.fatalError(error.toString());
    reporter.close();
  }

  void stopsForAnUpgrade() {
    reporter.upgrading();
    reporter.close();
  }

  void stopped(String session, boolean needsSuccessor) {
    reporter.revoked("web", session, needsSuccessor ? Reporter.SHUTDOWN : Reporter.FINISHED);
  }
}
