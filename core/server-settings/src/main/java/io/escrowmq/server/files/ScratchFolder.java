package io.escrowmq.server.files;

import io.escrowmq.spi.storage.NativeParts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A folder in the data directory that takes the place of the system's temporary directory where
 * that one is mounted {@code noexec}, full, read-only or missing. Other accounts cannot read it.
 */
public final class ScratchFolder {

  public static final String NAME = "scratch";

  private static final Logger log = LoggerFactory.getLogger(ScratchFolder.class);

  /** Where Netty unpacks its native part; it goes on without, but slower. */
  private static final String NETTY = "io.netty.native.workdir";

  private static final int PROBE_BYTES = 256 * 1024;

  private ScratchFolder() {}

  /** The folder, made if it is missing. */
  public static Path in(Path dataDirectory) throws IOException {
    OwnerOnly.create(dataDirectory);
    Path folder = dataDirectory.toAbsolutePath().resolve(NAME);
    OwnerOnly.create(folder);
    return folder;
  }

  /** Has libraries unpack their native parts there if the temporary directory is of no use. */
  public static void useForNativeParts(Path dataDirectory) throws IOException {
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    if (holdsPrograms(temporary)) {
      return;
    }
    Path folder = in(dataDirectory);
    NativeParts.fallBackTo(folder);
    if (System.getProperty(NETTY) == null) {
      System.setProperty(NETTY, folder.toString());
    }
    log.info(
        "{} may not hold programs, is full, read-only or missing: native parts of libraries are"
            + " unpacked into {}",
        temporary,
        folder);
  }

  /** A file is executable only if its rights and its mount allow it. */
  private static boolean holdsPrograms(Path folder) {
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
