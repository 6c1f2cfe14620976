package io.escrowmq.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** What an operator is told who let backups go to another disk. */
final class BackupExceptionTest {

  @Test
  void aFolderThatTheServiceMayNotWriteComesWithTheLineToAdd() {
    Path folder = Path.of("/backup/escrowmq/monday");
    BackupException refused =
        BackupException.of(
            folder, new FileSystemException(folder.toString(), null, "Read-only file system"));
    assertThat(refused.reason()).isEqualTo(BackupException.Reason.NOT_ALLOWED);
    assertThat(refused.remedy()).contains("ReadWritePaths=/backup/escrowmq'", "systemctl edit");
  }
}
