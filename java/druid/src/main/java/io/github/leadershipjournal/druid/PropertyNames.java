package io.github.leadershipjournal.druid;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.google.inject.ProvisionException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import org.apache.druid.guice.JsonConfigurator;

/**
 * The extension's properties. Some have a second name, which Druid's issue 20838
 * proposes. An error has the name that the user has written.
 */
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

  private final Properties resolved = new Properties(); // by own name
  private final Map<String, String> written = new HashMap<>(); // second names, by own name
  private final List<String> druidPaths;

  /** The other prefix belongs to Druid, so a name there that has no effect is only warned of. */
  PropertyNames(Properties all, Consumer<String> warnings) {
    druidPaths = DruidPaths.in(all);
    for (String name : all.stringPropertyNames()) {
      String value = all.getProperty(name);
      if (name.startsWith(OWN)) {
        resolved.setProperty(name, value);
      } else if (name.startsWith(PROPOSED)) {
        String own = OWN_BY_PROPOSED.get(name.substring(PROPOSED.length()));
        if (own == null) {
          warnings.accept(name + " is no property of journald-druid, which ignores it");
        } else if (all.getProperty(OWN + own) == null) {
          resolved.setProperty(OWN + own, value);
          written.put(own, name);
        } else if (!all.getProperty(OWN + own).equals(value)) {
          warnings.accept(name + " is ignored, since " + OWN + own + " is set too");
        }
      }
    }
  }

  boolean enabled() {
    return Boolean.parseBoolean(resolved.getProperty(OWN + "enabled", "true"));
  }

  /**
   * Reads the values as Druid reads its own.
   *
   * @throws IllegalArgumentException that names the property that can't be used
   */
  JournaldConfig read(JsonConfigurator configurator) {
    try {
      JournaldConfig config =
          configurator.configurate(resolved, JournaldConfig.PREFIX, JournaldConfig.class);
      if (!resolved.containsKey(OWN + "diskPaths")) {
        config.druidPaths = druidPaths;
      }
      return config.validated();
    } catch (JournaldConfig.Refusal e) {
      throw refusal(e.property, e.getMessage());
    } catch (ProvisionException e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        if (cause instanceof JsonMappingException
            && !((JsonMappingException) cause).getPath().isEmpty()) {
          JsonMappingException wrong = (JsonMappingException) cause;
          String own = wrong.getPath().get(0).getFieldName();
          throw refusal(own, "can't be used: " + wrong.getOriginalMessage());
        }
      }
      throw e;
    }
  }

  private IllegalArgumentException refusal(String own, String problem) {
    return new IllegalArgumentException(written.getOrDefault(own, OWN + own) + " " + problem);
  }
}
