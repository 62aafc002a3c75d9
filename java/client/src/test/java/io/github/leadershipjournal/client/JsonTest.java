package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonTest {
  @Test
  void readsWhatJournaldWrites() throws ProtocolException {
    Map<String, Object> read =
        Json.object(
            Json.read(
                " {\"sequence\": 9007199254740991, \"terms\" : [ {} , [ ] ],\r\n\t\"joined\":true,"
                    + "\"health\":null,\"rate\":-1.5e2,\"reason\":\"a\\\"\\\\\\/\\b\\f\\n\\r\\t"
                    + "\\u00e9\\ud83d\\ude00 \u00e9\"} "));
    assertEquals(9007199254740991L, Json.number(read, "sequence"));
    assertEquals(2, Json.list(read.get("terms")).size());
    assertEquals(true, read.get("joined"));
    assertEquals("", Json.text(read, "health"));
    assertEquals(-150.0, read.get("rate"));
    assertEquals("a\"\\/\b\f\n\r\t\u00e9\ud83d\ude00 \u00e9", Json.text(read, "reason"));
    assertEquals(1e20, Json.read("100000000000000000000"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", " ", "{", "[", "[1,]", "[1 2]", "{\"a\"}", "{\"a\":}", "{\"a\":1,}", "{a:1}", "\"",
            "\"\\",
        "\"\\x\"", "\"\\u12g4\"", "\"\\u12", "\"\n\"", "01", "-", "1.", ".5", "1e", "+1", "tru",
            "nul",
        "NaN", "'a'", "1 1", "[]]", "<html>", "\u00a01", "\"\\u\uff11234\""
      })
  void refusesWhatIsNoJson(String text) {
    assertThrows(ProtocolException.class, () -> Json.read(text));
  }

  @Test
  void refusesWhatIsTooDeep() {
    char[] deep = new char[100_000];
    Arrays.fill(deep, '[');
    assertThrows(ProtocolException.class, () -> Json.read(new String(deep)));
  }

  @Test
  void writesNoHalfCharacters() throws ProtocolException {
    assertEquals("\"\ufffda\ufffd\"", Json.write("\ud83da\ude00"));
    assertEquals("\"\\u0000\\u001f\"", Json.write("\0\u001f"));
  }

  /**
   * Whatever is written is read as it was, and no damage to it does worse than
   * to be refused.
   */
  @Test
  void readsWhatItWrites() throws ProtocolException {
    Random random = new Random(1);
    for (int i = 0; i < 20_000; i++) {
      Object value = value(random, 4);
      String text = Json.write(value);
      assertEquals(value, Json.read(text));
      char[] damaged = text.toCharArray();
      damaged[random.nextInt(damaged.length)] = "{}[]\",:\\u0e-.\0 t".charAt(random.nextInt(16));
      try {
        Json.write(Json.read(new String(damaged)));
      } catch (ProtocolException e) {
        assertEquals("not JSON", e.getMessage().substring(0, 8));
      }
    }
  }

  private static Object value(Random random, int depth) {
    return switch (random.nextInt(depth > 0 ? 7 : 5)) {
      case 0 -> null;
      case 1 -> random.nextBoolean();
      case 2 -> random.nextLong();
      case 3 -> random.nextGaussian();
      case 4 -> string(random);
      case 5 -> {
        List<Object> list = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
          list.add(value(random, depth - 1));
        }
        yield list;
      }
      default -> {
        Map<String, Object> map = new LinkedHashMap<>();
        for (int i = random.nextInt(4); i > 0; i--) {
          map.put(string(random), value(random, depth - 1));
        }
        yield map;
      }
    };
  }

  private static String string(Random random) {
    StringBuilder out = new StringBuilder();
    for (int i = random.nextInt(6); i > 0; i--) {
      int point = random.nextInt(random.nextBoolean() ? 128 : Character.MAX_CODE_POINT + 1);
      if (point < Character.MIN_SURROGATE || point > Character.MAX_SURROGATE) {
        out.appendCodePoint(point);
      }
    }
    return out.toString();
  }
}
