package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import javax.validation.Validation;
import org.apache.druid.guice.JsonConfigurator;
import org.apache.druid.jackson.DefaultObjectMapper;
import org.joda.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JournaldConfigTest {
  private final Properties properties = new Properties();
  private final List<String> warnings = new ArrayList<>();

  @Test
  void propertiesAreReadAsDruidReadsThem() {
    set("diskPaths", "[\"/var/druid\", \"/var/log\"]");
    set("minFreeDiskPercent", "2.5");
    set("checkPeriod", "PT30S");
    JournaldConfig config = read();
    assertEquals(List.of("/var/druid", "/var/log"), config.diskPaths);
    assertEquals(2.5, config.minFreeDiskPercent);
    assertEquals(Duration.standardSeconds(30), config.checkPeriod);
  }

  @Test
  void theNamesOfDruidsIssueWork() {
    propose("enabled", "true");
    propose("paths", "[\"/var/druid\"]");
    propose("minFreeDiskPercent", "7.0");
    propose("writeProbe", "false");
    propose("period", "PT30S");
    propose("failureThreshold", "5");
    JournaldConfig config = read();
    assertEquals(List.of("/var/druid"), config.diskPaths);
    assertEquals(7, config.minFreeDiskPercent);
    assertFalse(config.writeProbe);
    assertEquals(Duration.standardSeconds(30), config.checkPeriod);
    assertEquals(5, config.failureThreshold);
    assertEquals(List.of(), warnings);
  }

  @Test
  void aNameOfDruidsIssueWithoutEffectIsWarnedOf() {
    propose("path", "[]");
    propose("failureThreshold", "5");
    set("failureThreshold", "2");
    assertEquals(2, read().failureThreshold);
    assertEquals(2, warnings.size(), warnings.toString());
  }

  @ParameterizedTest
  @CsvSource({
    "period, checkPeriod, PT0S",
    "period, checkPeriod, 30s",
    "paths, diskPaths, /var/druid",
    "failureThreshold, failureThreshold, three",
    "minFreeDiskPercent, minFreeDiskPercent, 5%",
    "writeProbe, writeProbe, yes",
  })
  void aWrongValueIsRefusedByTheNameThatWasUsed(String proposed, String own, String value) {
    propose(proposed, value);
    String message = assertThrows(RuntimeException.class, this::read).getMessage();
    assertTrue(message.startsWith("druid.leaderSelector.healthCheck." + proposed + " "), message);
    assertFalse(message.matches("(?s).*(checkPeriod|diskPaths|druid\\.journald).*"), message);

    set(own, value);
    message = assertThrows(RuntimeException.class, this::read).getMessage();
    assertTrue(message.startsWith("druid.journald." + own + " "), message);
  }

  @Test
  void durationsMayBeWrittenAsInTheGuide() {
    set("becomeLeaderTimeout", "PT3M");
    set("dutyTimeout", "PT1H");
    set("checkTimeout", "PT0.5S");
    JournaldConfig config = read();
    assertEquals(Duration.standardMinutes(3), config.becomeLeaderTimeout);
    assertEquals(Duration.standardHours(1), config.dutyTimeout);
    assertEquals(Duration.millis(500), config.checkTimeout);
  }

  @Test
  void aMisspelledPropertyIsRefusedByName() {
    set("diskPath", "[\"/var/druid\"]");
    String message = assertThrows(IllegalArgumentException.class, this::read).getMessage();
    assertEquals(
        "druid.journald.diskPath can't be used: journald-druid has no such property", message);
  }

  @ParameterizedTest
  @CsvSource({
    "minFreeDiskPercent, 100",
    "minFreeDiskPercent, -1",
    "checkPeriod, PT0S",
    "checkTimeout, PT0S",
    "failureThreshold, 0",
    "becomeLeaderTimeout, PT0S",
    "dutyTimeout, PT0S",
    "maxMovesPerHour, 0",
    "certificateFile, cert.pem",
  })
  void whatCannotWorkIsRefused(String name, String value) {
    read();
    set(name, value);
    assertThrows(IllegalArgumentException.class, this::read);
  }

  private void set(String name, String value) {
    properties.setProperty("druid.journald." + name, value);
  }

  private void propose(String name, String value) {
    properties.setProperty("druid.leaderSelector.healthCheck." + name, value);
  }

  private JournaldConfig read() {
    return new PropertyNames(properties, warnings::add)
        .read(
            new JsonConfigurator(
                new DefaultObjectMapper(),
                Validation.buildDefaultValidatorFactory().getValidator()));
  }
}
