package io.github.leadershipjournal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TextFileTest {
  @Test
  void readsFilesFromWindows(@TempDir Path dir) throws IOException {
    Path file = dir.resolve("token");
    for (String encoding : new String[] {"UTF-8", "UTF-16LE", "UTF-16BE"}) {
      Files.write(file, "\uFEFFljt_a\r\n".getBytes(Charset.forName(encoding)));
      assertEquals("ljt_a\r\n", TextFile.read(file), encoding);
    }
  }

  @Test
  void refusesHugeFiles(@TempDir Path dir) throws IOException {
    Path file = Files.write(dir.resolve("token"), new byte[(16 << 20) + 1]);
    assertThrows(IOException.class, () -> TextFile.read(file));
  }
}
