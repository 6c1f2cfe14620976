package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Other accounts of the machine see no messages. */
final class DataDirectoryTest {

  private static final String OPEN = "rwxr-xr-x";
  private static final String CLOSED = "rwx------";

  @TempDir private Path directory;

  @Test
  void aNewOneIsItsOwnersOnly() throws IOException {
    Path data = directory.resolve("above").resolve("data");
    DataDirectory.prepare(data, "memory");
    assertThat(rights(data)).isEqualTo(CLOSED);
    assertThat(rights(data.getParent())).isNotEqualTo(CLOSED);
  }

  @Test
  void anOldOneIsClosed() throws IOException {
    Path data = open(directory.resolve("data"));
    open(data.resolve("commitlog"));
    open(data.resolve("logs"));
    Files.writeString(data.resolve("endpoints.json"), "{}");
    Files.createFile(data.resolve("job-time-slices"));
    DataDirectory.prepare(data, "memory");
    assertThat(rights(data)).isEqualTo(CLOSED);
  }

  /** The data directory is shared with other files, as /var/lib or a home directory would be. */
  @Test
  void ifOthersHaveFilesThereOnlyTheStoreIsClosed() throws IOException {
    Path shared = open(directory.resolve("shared"));
    open(shared.resolve("public_html"));
    open(shared.resolve("logs"));
    DataDirectory.prepare(shared, "memory");
    assertThat(rights(shared)).isEqualTo(OPEN);
    assertThat(rights(shared.resolve("public_html"))).isEqualTo(OPEN);
    assertThat(rights(shared.resolve("memory"))).isEqualTo(CLOSED);
    assertThat(rights(shared.resolve("logs"))).isEqualTo(CLOSED);
  }

  private static Path open(Path path) throws IOException {
    return Files.setPosixFilePermissions(
        Files.createDirectory(path), PosixFilePermissions.fromString(OPEN));
  }

  private static String rights(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
