package io.github.leadershipjournal.druid;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.joda.time.Duration;

/** The properties {@code druid.journald.*}. Durations are written as {@code PT5S}. */
public final class JournaldConfig {
  static final String PREFIX = "druid.journald";

  /** False leaves Druid's election as it is without the extension. */
  @JsonProperty boolean enabled = true;

  /** Directories that the node writes to. */
  @JsonProperty List<String> diskPaths = List.of(System.getProperty("java.io.tmpdir"));

  /** Without {@link #diskPaths}: those that Druid's settings name, perhaps for other services. */
  List<String> druidPaths = List.of();

  /** A disk with less space free fails the check. */
  @JsonProperty double minFreeDiskPercent = 5;

  /** Whether a small file is written and synced. Only this finds a disk that is read-only. */
  @JsonProperty boolean writeProbe = true;

  /** Whether the node checks that the metadata database takes its writes. */
  @JsonProperty boolean databaseProbe = true;

  /** The time between two runs of a check. One whose result is new is run again after 1 s. */
  @JsonProperty Duration checkPeriod = Duration.standardSeconds(5);

  /** A run that takes longer has failed, and fails once more with each second. */
  @JsonProperty Duration checkTimeout = Duration.standardSeconds(2);

  /** How many runs in a row must fail, or pass, to change what is known of a node. */
  @JsonProperty int failureThreshold = 3;

  /** A node that takes longer to become leader gives way to a fit one. */
  @JsonProperty Duration becomeLeaderTimeout = Duration.standardMinutes(2);

  /** A Coordinator whose duties did not begin for so long gives way to a fit one. */
  @JsonProperty Duration dutyTimeout = Duration.standardMinutes(15);

  /** How often this node gives up a term that it began fit, within an hour. */
  @JsonProperty int maxMovesPerHour = 6;

  /** URLs of journald, separated by commas. Empty: nothing is reported. */
  @JsonProperty String server = "";

  /** The group of journald that has this cluster's leaders. */
  @JsonProperty String group = "druid";

  /** The node's name in journald, which its token or certificate bears. Empty: its URL. */
  @JsonProperty String name = "";

  /** Files for journald: a bearer token, authorities, and a certificate with its key, in PEM. */
  @JsonProperty String tokenFile = "";

  @JsonProperty String caFile = "";
  @JsonProperty String certificateFile = "";
  @JsonProperty String keyFile = "";

  /** A misspelled property would be a check that is not made. */
  @SuppressWarnings("DoNotCallSuggester") // Jackson calls it
  @JsonAnySetter
  void refuse(String name, Object value) {
    throw new IllegalArgumentException("journald-druid has no such property");
  }

  /**
   * Returns the configuration.
   *
   * @throws Refusal for the first property that can't be used
   */
  JournaldConfig validated() {
    require(!diskPaths.contains(""), "diskPaths", "must not name an empty path");
    require(
        minFreeDiskPercent >= 0 && minFreeDiskPercent < 100,
        "minFreeDiskPercent",
        "must be at least 0 and below 100");
    require(positive(checkPeriod), "checkPeriod", "must be positive");
    require(positive(checkTimeout), "checkTimeout", "must be positive");
    require(failureThreshold > 0, "failureThreshold", "must be positive");
    require(positive(becomeLeaderTimeout), "becomeLeaderTimeout", "must be positive");
    require(positive(dutyTimeout), "dutyTimeout", "must be positive");
    require(maxMovesPerHour > 0, "maxMovesPerHour", "must be positive");
    require(server.isEmpty() || !group.isEmpty(), "group", "is needed with server");
    require(certificateFile.isEmpty() == keyFile.isEmpty(), "keyFile", "goes with certificateFile");
    return this;
  }

  private static boolean positive(Duration duration) {
    return duration.getMillis() > 0;
  }

  private static void require(boolean condition, String name, String rule) {
    if (!condition) {
      throw new Refusal(name, rule);
    }
  }

  /** Its message is the rule that a property breaks. */
  static final class Refusal extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    final String property;

    Refusal(String property, String rule) {
      super(rule);
      this.property = property;
    }
  }
}
