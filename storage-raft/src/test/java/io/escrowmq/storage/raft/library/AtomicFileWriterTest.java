package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.SyncRecorder;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AtomicFileWriterTest {

  @Test
  void syncsANewFolderThenTheContentAndThenTheName(@TempDir Path root) throws IOException {
    try (SyncRecorder syncs = new SyncRecorder(root)) {
      AtomicFileWriter.write(root.resolve("raft/members"), "a,b,c");

      assertThat(syncs.take()).containsExactly("", "raft/members.next", "raft");
    }
  }
}
