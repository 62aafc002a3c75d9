package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.inject.Binding;
import com.google.inject.Module;
import com.google.inject.spi.Element;
import com.google.inject.spi.Elements;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JournaldModuleTest {
  private final Properties properties = new Properties();

  @Test
  void itReplacesTheSelectorsAndTheAnnouncer() throws Exception {
    assertEquals(Set.of("CuratorServiceAnnouncer", "DruidLeaderSelector"), replacedWithout("-"));
  }

  @Test
  void aDruidWithoutTheAnnouncerGetsTheSelectors() throws Exception {
    assertEquals(Set.of("DruidLeaderSelector"), replacedWithout("CuratorServiceAnnouncer"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"CuratorDruidLeaderSelector", "ZkPathsConfig", "IndexingService", "Lifecycle"})
  void aDruidWithOtherInternalsIsLeftAsItIs(String missing) throws Exception {
    assertEquals(Set.of(), replacedWithout(missing));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "druid.journald.enabled",
        "druid.leaderSelector.healthCheck.enabled",
        "druid.zk.service.enabled"
      })
  void switchedOffItReplacesNothing(String property) throws Exception {
    properties.setProperty(property, "false");
    assertEquals(Set.of(), replacedWithout("-"));
  }

  /** Returns the types of Druid that the module binds, if Druid lacks a class. */
  private Set<String> replacedWithout(String missing) throws Exception {
    Set<String> replaced = new TreeSet<>();
    try (URLClassLoader loader = new Without(missing)) {
      Class<?> type = loader.loadClass(JournaldModule.class.getName());
      Module module = (Module) type.getConstructor().newInstance();
      type.getMethod("setProperties", Properties.class).invoke(module, properties);
      for (Element element : Elements.getElements(module)) {
        if (element instanceof Binding<?> binding) {
          Class<?> bound = binding.getKey().getTypeLiteral().getRawType();
          if (bound.getName().startsWith("org.apache.druid.")) {
            replaced.add(bound.getSimpleName());
          }
        }
      }
    }
    return replaced;
  }

  /** Loads the extension anew, and hides one class from it. */
  private static final class Without extends URLClassLoader {
    private final String missing;

    Without(String missing) {
      super(new URL[] {JournaldModule.class.getProtectionDomain().getCodeSource().getLocation()});
      this.missing = missing;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.endsWith("." + missing)) {
        throw new ClassNotFoundException(name);
      }
      if (!name.startsWith(JournaldModule.class.getPackageName())) {
        return JournaldModule.class.getClassLoader().loadClass(name);
      }
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }
}
