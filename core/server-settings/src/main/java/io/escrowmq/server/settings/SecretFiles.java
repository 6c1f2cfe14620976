package io.escrowmq.server.settings;

import io.escrowmq.server.files.OwnerOnlyPermissions;
import io.escrowmq.tx.RandomBytesSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The administrator's secret and the key file, which a server finds beside its settings file. */
public final class SecretFiles {

  static final String ADMIN_SECRET = "admin-secret";
  static final String ENCRYPTION_KEYS = "encryption-keys";

  private static final int RANDOM_BYTES = 32;

  private SecretFiles() {}

  /**
   * Creates the files that do not exist, and returns their paths.
   *
   * @param settingsFile null for a server without one, which uses its working directory
   */
  public static List<Path> create(@Nullable Path settingsFile) throws IOException {
    List<Path> created = new ArrayList<>();
    for (String name : List.of(ADMIN_SECRET, ENCRYPTION_KEYS)) {
      Path file = directory(settingsFile).resolve(name);
      if (Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
        String line =
            HexFormat.of().formatHex(RandomBytesSource.system().bytes(RANDOM_BYTES)) + "\n";
        try (var out =
            OwnerOnlyPermissions.open(
                file, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC)) {
          out.write(line.getBytes(StandardCharsets.US_ASCII));
        }
        created.add(file);
      }
    }
    return created;
  }

  static Path directory(@Nullable Path settingsFile) {
    Path directory =
        settingsFile == null
            ? Path.of("")
            : Objects.requireNonNull(settingsFile.toAbsolutePath().getParent());
    try {
      // The Debian package reaches /etc/escrowmq through a link, which messages should not name.
      return directory.toRealPath();
    } catch (IOException e) {
      return directory.toAbsolutePath(); // the reader of each file reports the cause
    }
  }
}
