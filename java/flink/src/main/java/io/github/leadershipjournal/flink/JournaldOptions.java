package io.github.leadershipjournal.flink;

import io.github.leadershipjournal.client.Options;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.Optional;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.Configuration;

/**
 * The {@code journald.*} options of Flink's configuration. docs/guides/flink.md lists
 * them.
 */
final class JournaldOptions {
  static final ConfigOption<String> SERVER = option("journald.server");
  static final ConfigOption<String> GROUP = option("journald.group");
  static final ConfigOption<String> CANDIDATE = option("journald.candidate");
  static final ConfigOption<String> TOKEN = option("journald.token");
  static final ConfigOption<String> TOKEN_FILE = option("journald.token-file");
  static final ConfigOption<String> CA_FILE = option("journald.ca-file");
  static final ConfigOption<String> CERTIFICATE_FILE = option("journald.certificate-file");
  static final ConfigOption<String> KEY_FILE = option("journald.key-file");

  static final ConfigOption<Duration> CHECK_INTERVAL =
      ConfigOptions.key("journald.check-interval")
          .durationType()
          .defaultValue(Duration.ofSeconds(10));

  private JournaldOptions() {}

  private static ConfigOption<String> option(String key) {
    return ConfigOptions.key(key).stringType().noDefaultValue();
  }

  /**
   * The options of the client, or none without {@code journald.server}.
   *
   * @param cluster the group, unless the configuration names another
   * @param lock see {@link Circumstances#lock}
   * @throws IllegalArgumentException that names each option that can't be used
   */
  static Optional<Options> read(Configuration configuration, String cluster, String lock) {
    Optional<String> server = configuration.getOptional(SERVER);
    if (!server.isPresent()) {
      return Optional.empty();
    }
    Options.Builder options =
        Options.of(
                server.get(),
                configuration.getOptional(GROUP).orElse(cluster),
                candidate(configuration))
            .components(Components.PERMANENT.toArray(new String[0]))
            .lock(lock)
            .log(new ClientLog());
    configuration.getOptional(TOKEN).ifPresent(options::token);
    configuration.getOptional(TOKEN_FILE).map(Paths::get).ifPresent(options::tokenFile);
    configuration.getOptional(CA_FILE).map(Paths::get).ifPresent(options::caFile);
    Optional<String> certificate = configuration.getOptional(CERTIFICATE_FILE);
    Optional<String> key = configuration.getOptional(KEY_FILE);
    if (certificate.isPresent() != key.isPresent()) {
      throw new IllegalArgumentException(
          CERTIFICATE_FILE.key() + " and " + KEY_FILE.key() + " need each other");
    }
    if (certificate.isPresent()) {
      options.clientCertificate(Paths.get(certificate.get()), Paths.get(key.get()));
    }
    return Optional.of(options.build());
  }

  /**
   * What journald calls this JobManager. Of two with one name journald hears
   * only the leader, so it knows of no standby and replaces no unhealthy leader.
   */
  static String candidate(Configuration configuration) {
    return configuration.getOptional(CANDIDATE).orElseGet(JournaldOptions::host);
  }

  /** In a pod the name of the pod. */
  private static String host() {
    String name = System.getenv("HOSTNAME");
    if (name != null && !name.isEmpty()) {
      return name;
    }
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(
          "the host has no name; set " + CANDIDATE.key() + " to one for this JobManager", e);
    }
  }
}
