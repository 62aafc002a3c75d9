package io.github.leadershipjournal.druid;

import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;

/** The second names of some properties: those that Druid's issue 20838 proposes. */
final class PropertyNames {
  private static final String PROPOSED = "druid.leaderSelector.healthCheck.";
  private static final String OWN = JournaldConfig.PREFIX + ".";
  private static final Map<String, String> OWN_BY_PROPOSED =
      Map.of(
          "enabled", "enabled",
          "paths", "diskPaths",
          "minFreeDiskPercent", "minFreeDiskPercent",
          "writeProbe", "writeProbe",
          "period", "checkPeriod",
          "failureThreshold", "failureThreshold");

  private PropertyNames() {}

  /**
   * Returns the extension's properties under its own names. The other prefix
   * belongs to Druid, so a name there that has no effect is only warned of.
   */
  static Properties resolve(Properties all, Consumer<String> warnings) {
    Properties resolved = new Properties();
    for (String name : all.stringPropertyNames()) {
      String value = all.getProperty(name);
      if (name.startsWith(OWN)) {
        resolved.setProperty(name, value);
      } else if (name.startsWith(PROPOSED)) {
        String own = OWN_BY_PROPOSED.get(name.substring(PROPOSED.length()));
        if (own == null) {
          warnings.accept(name + " is no property of journald-druid, which ignores it");
        } else if (all.getProperty(OWN + own, value).equals(value)) {
          resolved.setProperty(OWN + own, value);
        } else {
          warnings.accept(name + " is ignored, since " + OWN + own + " is set too");
        }
      }
    }
    return resolved;
  }

  /** Returns the names of a property, for an error message. */
  static String describe(String own) {
    return OWN_BY_PROPOSED.entrySet().stream()
        .filter(entry -> entry.getValue().equals(own))
        .map(entry -> OWN + own + " (or " + PROPOSED + entry.getKey() + ")")
        .findAny()
        .orElse(OWN + own);
  }
}
