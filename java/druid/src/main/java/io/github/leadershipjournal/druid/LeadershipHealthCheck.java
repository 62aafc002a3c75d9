package io.github.leadershipjournal.druid;

/**
 * A check that another extension adds. A node whose check fails does not lead
 * while a fit one can. Bind it in a {@code DruidModule}:
 *
 * <pre>{@code
 * Multibinder.newSetBinder(binder, LeadershipHealthCheck.class).addBinding().to(MyCheck.class);
 * }</pre>
 *
 * <p>Logs, alerts and journald name the check by its class.
 */
@FunctionalInterface
public interface LeadershipHealthCheck {
  /**
   * Runs the check once, on leaders and standbys alike. Calls don't overlap. A
   * call that throws, or outlasts {@code druid.journald.checkTimeout}, has failed.
   *
   * @return why this node can't lead, or null if it can
   * @throws Exception if the node can't lead
   */
  String getUnhealthyReason() throws Exception;
}
