package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ShardFiles.RescueRequest;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.raft.library.FolderTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The directory of a follower that release 1.1.0 wrote, with five messages in a cluster of three,
 * opens whole. That release refuses to start if the first number in the file {@code format} exceeds
 * 2.
 */
final class RescueMigrationTest {
  private static final QueueId QUEUE = new QueueId("orders", 0);

  @TempDir private Path folder;
  @TempDir private Path logDisk;

  private final RaftShardFiles files = new RaftShardFiles();

  @BeforeEach
  void unpack() throws IOException {
    try (ZipInputStream zip =
        new ZipInputStream(
            Objects.requireNonNull(getClass().getResourceAsStream("/member-1.1.0.zip")))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = folder.resolve(entry.getName());
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.copy(zip, file);
      }
    }
  }

  private StorageSettings settings() {
    return StorageSettings.defaults(folder)
        .withOptions(Map.of("segment-bytes", "262144", "ring-bytes", "4194304"));
  }

  private Path raftDirectory() {
    return RaftShardFiles.raftDirectory(settings(), 0);
  }

  private long messages() {
    try (Storage store = files.read(settings(), StorageContext.system(), 0)) {
      return store.log().bounds(QUEUE).max();
    }
  }

  /** Naming all voters as empty keeps the rescue from connecting to their recorded ports. */
  private void rescue(boolean preview) throws IOException {
    Set<String> voters;
    try (ReceivedLog log = new ReceivedLog(raftDirectory())) {
      voters = Set.copyOf(log.voters());
    }
    assertThat(voters).hasSize(3);
    RescueRequest request = new RescueRequest(Set.of(), voters, preview, (_, _) -> List.of());
    var _ = files.rescue(settings(), StorageContext.system(), request);
  }

  @Test
  void aMovedLogAndAPreviewKeepTheWayBack() throws IOException {
    Path entries = RaftNodeLifecycle.log(raftDirectory());
    Map<String, Long> before = FolderTree.sizes(entries);

    RaftNodeLifecycle.logLocation(raftDirectory()).place(Optional.of(logDisk));
    rescue(true);
    RaftNodeLifecycle.logLocation(raftDirectory()).place(Optional.empty());

    assertThat(messages()).isEqualTo(5);
    assertThat(FolderTree.sizes(entries)).isEqualTo(before);
    assertThat(folder.resolve("format")).hasContent("2 2");
  }

  @Test
  void aRescueFindsEveryMessageInTheMovedLogAndEndsTheWayBack() throws IOException {
    Path store = RaftShardFiles.store(settings(), 0).directory();
    FolderTree.delete(store);
    Files.createDirectory(store);
    RaftNodeLifecycle.logLocation(raftDirectory()).place(Optional.of(logDisk));

    rescue(false);

    assertThat(messages()).isEqualTo(5);
    assertThat(folder.resolve("format")).hasContent("3 2");
    assertThat(logDisk).isEmptyDirectory();
  }
}
