package io.github.leadershipjournal.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file in UTF-8, or in UTF-16 as Windows PowerShell writes it. */
final class TextFile {
  private static final int MAX_BYTES = 16 << 20;

  private TextFile() {}

  /** Returns the text without its byte order mark. */
  static String read(Path file) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    try (InputStream in = Files.newInputStream(file)) {
      byte[] part = new byte[1024];
      for (int n = in.read(part); n >= 0; n = in.read(part)) {
        all.write(part, 0, n);
        if (all.size() > MAX_BYTES) {
          throw new IOException(file + " has more than 16 MiB");
        }
      }
    }
    byte[] bytes = all.toByteArray();
    // Both marks of UTF-16 begin with 0xFE or 0xFF, which UTF-8 never has.
    boolean isUtf16 = bytes.length > 0 && (bytes[0] & 0xFE) == 0xFE;
    String text = new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }
}
