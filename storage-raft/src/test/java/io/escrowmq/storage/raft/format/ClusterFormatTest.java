package io.escrowmq.storage.raft.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterFormatTest {

  @TempDir private Path folder;

  /** Release 1.1.0 refuses to start if the first number exceeds 2, and 1.2.0 if it exceeds 3. */
  @ParameterizedTest
  @ValueSource(strings = {"1 1", "2 1", "2 2", "3 1", "3 2", "damaged"})
  void theFileOfEveryReleaseIsReadAndRaised(String stored) throws IOException {
    Path file = Files.writeString(folder.resolve("format"), stored);
    ClusterFormat.requireReadable(folder);
    assertThat(file).hasContent(stored);
    ClusterFormat.record(folder);
    assertThat(file).hasContent("3 2");
  }

  @Test
  void aLaterFormatIsRefused() throws IOException {
    Files.writeString(folder.resolve("format"), "4 2");
    assertThatThrownBy(() -> ClusterFormat.requireReadable(folder))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("requires format 4");
  }

  @Test
  void aFormatThatCannotBeRecordedStopsTheStart() throws IOException {
    Files.createDirectory(folder.resolve("format.next"));
    assertThatThrownBy(() -> ClusterFormat.record(folder))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("cannot be recorded");
  }
}
