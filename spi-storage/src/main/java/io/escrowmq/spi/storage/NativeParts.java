package io.escrowmq.spi.storage;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directories into which engines extract their native (JNI) libraries. The temporary directory
 * is preferred, unless it is mounted {@code noexec}, full, read-only or missing.
 */
public final class NativeParts {

  private static final String FALLBACK_DIR_PROPERTY = "escrowmq.native-dir";

  private NativeParts() {}

  /** Sets a process-wide fallback directory, which is tried after the temporary directory. */
  public static void fallBackTo(Path folder) {
    System.setProperty(FALLBACK_DIR_PROPERTY, folder.toAbsolutePath().toString());
  }

  /** Returns the directories in the order in which they are tried. Some of them might not exist. */
  public static List<Path> folders() {
    return Stream.of("java.io.tmpdir", FALLBACK_DIR_PROPERTY, "user.dir")
        .flatMap(name -> Optional.ofNullable(System.getProperty(name)).stream())
        .map(Path::of)
        .distinct()
        .toList();
  }
}
