package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import javax.validation.Validation;
import org.apache.druid.guice.JsonConfigurator;
import org.apache.druid.jackson.DefaultObjectMapper;
import org.junit.jupiter.api.Test;

/** The files in deploy/druid are ready to use. */
class DeployTest {
  @Test
  void everyPropertyIsKnown() throws IOException {
    Properties properties = new Properties();
    try (Reader file =
        Files.newBufferedReader(Path.of("../../deploy/druid/common.runtime.properties"))) {
      properties.load(file);
    }
    assertFalse(properties.isEmpty());
    for (String name : properties.stringPropertyNames()) {
      assertEquals("druid.journald", name.substring(0, name.lastIndexOf('.')), name);
    }
    JournaldConfig config =
        new JsonConfigurator(
                new DefaultObjectMapper(), Validation.buildDefaultValidatorFactory().getValidator())
            .configurate(properties, JournaldConfig.PREFIX, JournaldConfig.class)
            .validated();
    assertEquals(5, config.minFreeDiskPercent);
  }
}
