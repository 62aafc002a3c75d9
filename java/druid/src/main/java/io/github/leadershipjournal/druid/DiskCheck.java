package io.github.leadershipjournal.druid;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Collectors;

/** Fails if one of the directories has too little space, or takes no writes. */
final class DiskCheck implements LeadershipHealthCheck {
  private static final int PROBE_BYTES = 4096;

  private final Set<Path> paths = new CopyOnWriteArraySet<>();
  private final List<Path> druidPaths;
  private final double minFreePercent;
  private final boolean writeProbe;
  private final String probe;

  /**
   * Makes a check.
   *
   * @param owner names the probe's file, so that nodes may share a directory
   */
  DiskCheck(JournaldConfig config, String owner) {
    config.diskPaths.stream().map(Path::of).forEach(paths::add);
    druidPaths = config.druidPaths.stream().map(Path::of).collect(Collectors.toList());
    minFreePercent = config.minFreeDiskPercent;
    writeProbe = config.writeProbe;
    probe = ".journald-probe-" + owner.replaceAll("[^A-Za-z0-9.-]", "_");
  }

  @Override
  public String getUnhealthyReason() throws IOException {
    // Druid makes a directory when it needs it, and a node may lack one or only read it.
    // So it counts from the first run that finds it writable, which a full disk still is.
    druidPaths.stream().filter(Files::isDirectory).filter(Files::isWritable).forEach(paths::add);
    for (Path path : paths) {
      if (!Files.isDirectory(path)) {
        return path + " is not a directory";
      }
      double free = freePercent(Files.getFileStore(path));
      if (free < minFreePercent) {
        return String.format(
            Locale.ROOT, "%s has %.1f %% free, %.1f %% is needed", path, free, minFreePercent);
      }
      if (writeProbe) {
        write(path.resolve(probe));
      }
    }
    return null;
  }

  private static double freePercent(FileStore store) throws IOException {
    long total = store.getTotalSpace();
    return total <= 0 ? 0 : 100.0 * store.getUsableSpace() / total;
  }

  /** Leaves no file behind, whatever happens: it has no name once it is open. */
  private static void write(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, CREATE, WRITE, SYNC, DELETE_ON_CLOSE)) {
      for (ByteBuffer bytes = ByteBuffer.allocate(PROBE_BYTES); bytes.hasRemaining(); ) {
        channel.write(bytes);
      }
    }
  }
}
