package io.escrowmq.spi.storage.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/**
 * Records the files and directories that this JVM syncs, for code that does not run on a {@link
 * FaultyDisk}. Uses the JDK's flight recorder, which sees every {@code FileChannel.force}, but no
 * sync of native code. Not thread-safe.
 */
public final class SyncRecorder implements AutoCloseable {

  private static final String EVENT = "jdk.FileForce";

  private final Path root;
  private final Recording recording = new Recording();
  private int taken;

  /** Starts recording the syncs in and below a directory. */
  public SyncRecorder(Path root) {
    this.root = root.toAbsolutePath();
    recording.enable(EVENT).withoutThreshold().withoutStackTrace();
    recording.start();
  }

  /**
   * Returns the syncs since the last call, in order. Each is the path under which the file was
   * opened, relative to the root; the root itself is the empty string.
   */
  public List<String> take() throws IOException {
    Path dump = Files.createTempFile("syncs", ".jfr");
    try {
      recording.dump(dump);
      List<String> paths =
          RecordingFile.readAllEvents(dump).stream()
              .filter(event ->
                  event.getEventType().getName().equals(EVENT) && event.getString("path") != null)
              .sorted(Comparator.comparing(RecordedEvent::getEndTime))
              .map(event -> Path.of(event.getString("path")).toAbsolutePath())
              .filter(path -> path.startsWith(root))
              .skip(taken)
              .map(path -> root.relativize(path).toString())
              .toList();
      taken += paths.size();
      return paths;
    } finally {
      Files.delete(dump);
    }
  }

  @Override
  public void close() {
    recording.close();
  }
}
