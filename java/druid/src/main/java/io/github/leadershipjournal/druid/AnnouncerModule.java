package io.github.leadershipjournal.druid;

import com.google.inject.Binder;
import com.google.inject.Module;
import org.apache.druid.curator.discovery.CuratorServiceAnnouncer;
import org.apache.druid.guice.LazySingleton;

/** Puts {@link PromptServiceAnnouncer} in the place of Druid's announcer. */
@SuppressWarnings("deprecation") // Druid still uses CuratorServiceAnnouncer
final class AnnouncerModule implements Module {
  @Override
  public void configure(Binder binder) {
    binder
        .bind(CuratorServiceAnnouncer.class)
        .to(PromptServiceAnnouncer.class)
        .in(LazySingleton.class);
  }
}
