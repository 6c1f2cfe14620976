package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.storage.commitlog.replica.EntryId;
import io.escrowmq.storage.commitlog.replica.ReplicaCheckpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies the snapshot file, on which a lagging member relies to catch up. */
final class SnapshotFileTest {

  private static final ReplicaCheckpoint STATE =
      new ReplicaCheckpoint(-7, new EntryId(3, 4711), 1L << 40, 1L << 39);

  @TempDir private Path folder;

  @Test
  void saysWhatWasWritten() throws IOException {
    SnapshotFile.write(folder, STATE);
    assertThat(SnapshotFile.read(folder)).isEqualTo(STATE);
  }

  @Test
  void noticesDamage() throws IOException {
    SnapshotFile.write(folder, STATE);
    Path file = folder.resolve(SnapshotFile.NAME);
    byte[] good = Files.readAllBytes(file);
    for (int i = 0; i < good.length; i++) {
      byte[] bad = good.clone();
      bad[i] ^= 4;
      Files.write(file, bad);
      assertThatThrownBy(() -> SnapshotFile.read(folder)).isInstanceOf(IOException.class);
    }
  }
}
