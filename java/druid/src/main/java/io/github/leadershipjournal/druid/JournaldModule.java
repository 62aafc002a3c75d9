package io.github.leadershipjournal.druid;

import com.google.inject.Binder;
import com.google.inject.Inject;
import com.google.inject.Module;
import com.google.inject.spi.Elements;
import java.util.Properties;
import java.util.function.Supplier;
import org.apache.druid.discovery.NodeRole;
import org.apache.druid.guice.annotations.LoadScope;
import org.apache.druid.initialization.DruidModule;
import org.apache.druid.java.util.common.logger.Logger;

/**
 * Puts the extension's selectors in the place of Druid's, on Overlords and Coordinators that elect
 * by ZooKeeper. Elsewhere it changes nothing.
 *
 * <p>This class uses only Druid's API for extensions. The modules that it
 * installs use internals, and are left out where those differ.
 */
@LoadScope(roles = {NodeRole.COORDINATOR_JSON_NAME, NodeRole.OVERLORD_JSON_NAME})
public final class JournaldModule implements DruidModule {
  private static final Logger LOGGER = new Logger(JournaldModule.class);
  private static final String ZOOKEEPER = "curator";

  private Properties properties;

  /** Druid injects its modules before it asks them for their bindings. */
  @Inject
  public void setProperties(Properties properties) {
    this.properties = properties;
  }

  @Override
  public void configure(Binder binder) {
    PropertyNames own = new PropertyNames(properties, warning -> LOGGER.warn("%s", warning));
    if (!own.enabled()) {
      LOGGER.info("journald-druid is switched off: Druid elects as without it");
      return;
    }
    if (!Boolean.parseBoolean(properties.getProperty("druid.zk.service.enabled", "true"))
        || !properties.getProperty("druid.discovery.type", ZOOKEEPER).equals(ZOOKEEPER)) {
      LOGGER.warn("journald-druid has no effect: leaders are not elected by ZooKeeper");
      return;
    }
    LinkageError error = install(binder, () -> new SelectorModule(own));
    if (error != null) {
      LOGGER.error(error, "journald-druid does not fit this Druid, which elects as without it");
      return;
    }
    // https://github.com/apache/druid/pull/19523 removes the announcer.
    error = install(binder, () -> new AnnouncerModule());
    if (error != null) {
      LOGGER.info("journald-druid leaves the announcement of services to this Druid: %s", error);
    }
  }

  /** Installs all bindings of a module, or none. Returns why not, or null. */
  private static LinkageError install(Binder binder, Supplier<Module> module) {
    try {
      binder.install(Elements.getModule(Elements.getElements(module.get())));
      return null;
    } catch (LinkageError e) {
      return e;
    }
  }
}
