package io.escrowmq.server.files;

import io.escrowmq.spi.storage.NativeParts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A folder in the data directory that replaces the system's temporary directory if that directory
 * is mounted {@code noexec}, full, read-only or missing. Other accounts cannot read the folder.
 */
public final class ScratchFolder {

  public static final String NAME = "scratch";

  private static final Logger log = LoggerFactory.getLogger(ScratchFolder.class);

  /**
   * The system property that names the directory into which Netty extracts its native library.
   * Netty works without the library, but more slowly.
   */
  private static final String NETTY = "io.netty.native.workdir";

  private static final int PROBE_BYTES = 256 * 1024;

  private ScratchFolder() {}

  /** Returns the folder, creating it if necessary. */
  public static Path in(Path dataDirectory) throws IOException {
    OwnerOnlyPermissions.create(dataDirectory);
    Path folder = dataDirectory.toAbsolutePath().resolve(NAME);
    OwnerOnlyPermissions.create(folder);
    return folder;
  }

  /**
   * Makes libraries extract their native code into the scratch folder if the system's temporary
   * directory is unusable.
   */
  public static void useForNativeLibraries(Path dataDirectory) throws IOException {
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    if (allowsExecutables(temporary)) {
      return;
    }
    Path folder = in(dataDirectory);
    NativeParts.fallBackTo(folder);
    if (System.getProperty(NETTY) == null) {
      System.setProperty(NETTY, folder.toString());
    }
    log.info(
        "{} is mounted noexec, full, read-only or missing; native libraries are extracted"
            + " into {} instead",
        temporary,
        folder);
  }

  /**
   * Whether files in the folder can be written and executed. Creates a test file, because the
   * answer depends on both the permissions and the mount options.
   */
  private static boolean allowsExecutables(Path folder) {
    try {
      Path probe = Files.createTempFile(folder, "escrowmq-", ".probe");
      try {
        Files.write(probe, new byte[PROBE_BYTES]);
        return !probe.toFile().setExecutable(true) || Files.isExecutable(probe);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      log.debug("{} cannot be written", folder, e);
      return false;
    }
  }
}
