package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Paths;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.Test;

final class OptionsTest {
  @Test
  void takesSeveralServers() {
    Options options =
        Options.of("http://a:8086, https://[::1]/journald/", "g", "http://[::1]:8290")
            .components("job-%2F:/")
            .build();
    assertEquals("https://[::1]/journald/", options.servers.get(1).toString());
  }

  @Test
  void saysAllThatIsWrong() {
    Options.Builder options =
        Options.of("journald:8086,http://a b,", "a/b", "_")
            .token("x")
            .tokenFile(Paths.get("x"))
            .queueSize(0)
            .heartbeat(Duration.ofMillis(1));
    IllegalArgumentException wrong =
        assertThrows(IllegalArgumentException.class, () -> options.build());
    assertEquals(
        "invalid journald options: server 'journald:8086' is not a URL such as http://journald:8086; "
            + "server: Illegal character in authority at index 8: http://a b; "
            + "server '' is not a URL such as http://journald:8086; "
            + "group 'a/b' is not a name of 1 to 128 characters: letters, digits and ._-; "
            + "candidate '_' is not a name of 1 to 128 characters: printable ASCII; "
            + "components are missing; "
            + "token and tokenFile exclude each other; queueSize 0 is less than 1; "
            + "heartbeat PT0.001S is less than 50 ms",
        wrong.getMessage());
  }

  @Test
  void refusesNulls() {
    Options.Builder options =
        Options.of(null, null, null)
            .address(null)
            .components((String[]) null)
            .token(null)
            .tokenFile(null)
            .caFile(null)
            .clientCertificate(Paths.get("x"), null)
            .heartbeat(null)
            .log(null);
    assertEquals(
        "invalid journald options: null is set for address, caFile, candidate, components, group, "
            + "heartbeat, keyFile, log, servers, token, tokenFile",
        assertThrows(IllegalArgumentException.class, options::build).getMessage());
    Options.Builder component = Options.of("http://a", "g", "c").components("web", null);
    assertEquals(
        "invalid journald options: component is null",
        assertThrows(IllegalArgumentException.class, component::build).getMessage());
  }

  @Test
  void refusesWhatIsTooMuch() {
    Options.Builder options =
        Options.of("http://a", "g", "c")
            .components(Collections.nCopies(1025, "web").toArray(new String[0]))
            .address(String.join("", Collections.nCopies(40_000, "é")))
            .heartbeat(Duration.ofSeconds(Long.MAX_VALUE));
    String message = assertThrows(IllegalArgumentException.class, options::build).getMessage();
    assertTrue(message.contains("1025 components are more than 1,024; address is longer"), message);
    assertTrue(message.endsWith("is more than a day"), message);
  }

  /** A token never appears in a message. */
  @Test
  void checksTheToken() {
    Options.Builder options = Options.of("http://a", "g", "c").components("web");
    assertEquals("abc", options.token(" abc\n").build().token);
    options.token("abc\ndef");
    assertEquals(
        "invalid journald options: token is not one line of printable ASCII",
        assertThrows(IllegalArgumentException.class, options::build).getMessage());
  }

  @Test
  void namesWhatIsWrongWithAServer() {
    assertEquals(
        "http://my_host:80",
        Options.of("http://my_host:80", "g", "c")
            .components("web")
            .build()
            .servers
            .get(0)
            .toString());
    Options.Builder options =
        Options.of("http://a:99999,http://my_host:0,http://ä:80,http://u:secret@a", "g", "c")
            .components("web");
    assertEquals(
        "invalid journald options: "
            + "server 'http://a:99999' has port 99999, which is not between 1 and 65535; "
            + "server 'http://my_host:0' has port 0, which is not between 1 and 65535; "
            + "server 'http://ä:80' has a host with other characters than letters, digits and ._-; "
            + "server: a URL with a user, query or fragment is not accepted; set a token",
        assertThrows(IllegalArgumentException.class, options::build).getMessage());
  }
}
