package io.github.leadershipjournal.client;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/** A CloudEvent for journald. Its id and time are those of its creation. */
final class Event {
  private static final int MAX_TEXT = 4000;
  private static final int MAX_ADDRESS_BYTES = 65_535;
  private static final SecureRandom RANDOM = new SecureRandom();

  final String kind;
  final String component;
  final Map<String, Object> json = new LinkedHashMap<>();
  private final Map<String, Object> data = new LinkedHashMap<>();

  /**
   * Creates an event.
   *
   * @param component the subject; empty for events of the whole group
   */
  Event(Options who, String kind, String component) {
    this.kind = kind;
    this.component = component;
    long now = System.currentTimeMillis();
    json.put("specversion", "1.0");
    json.put("id", id(now).toString());
    json.put("source", "candidate/" + HttpClient.percentEncode(who.candidate, "-_.~@:"));
    json.put("type", "leadership." + kind + ".v1");
    json.put("subject", component.isEmpty() ? who.group : who.group + "/" + component);
    json.put("time", Instant.ofEpochMilli(now).toString());
    json.put("data", data);
  }

  /** Returns whether an address is longer than journald accepts. */
  static boolean isTooLong(String address) {
    return address.length() > MAX_ADDRESS_BYTES
        || address.getBytes(StandardCharsets.UTF_8).length > MAX_ADDRESS_BYTES;
  }

  /** Adds a member to the data, unless it is an empty string. */
  Event with(String name, Object value) {
    if (!value.equals("")) {
      data.put(name, value);
    }
    return this;
  }

  /** Returns a member of the data; empty if it is missing. */
  String text(String name) {
    return Json.text(data, name);
  }

  /** Adds free text: control characters are replaced, and long text is cut. */
  Event withText(String name, String text) {
    StringBuilder out = new StringBuilder();
    for (int i = 0; i < text.length() && i < MAX_TEXT; i++) {
      char c = text.charAt(i);
      boolean control = c < ' ' || c == 0x7f;
      out.append(control && c != '\n' && c != '\t' ? ' ' : c);
    }
    return with(name, out.toString());
  }

  /** Returns a UUIDv7 (RFC 9562, section 5.7). */
  private static UUID id(long now) {
    long high = now << 16 | 0x7000 | RANDOM.nextInt(1 << 12);
    return new UUID(high, RANDOM.nextLong() >>> 2 | 1L << 63);
  }

  @Override
  public String toString() {
    return kind + (component.isEmpty() ? "" : " of " + component);
  }
}
