package io.escrowmq.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.offline.ArchivedBackup;
import io.escrowmq.archive.offline.BackupRepository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupRepositoryTest {

  private static final int SEGMENT_BYTES = 100_000;

  private final FaultyBucket bucket = new FaultyBucket();
  private final BackupRepository repository = new BackupRepository(bucket);

  @TempDir private Path folder;
  @TempDir private Path restored;

  @Test
  void unchangedFilesAreUploadedOnceAndOldBackupsAreDeleted() throws IOException {
    byte[] segment = new byte[SEGMENT_BYTES];
    new Random(1).nextBytes(segment);
    Files.write(Files.createDirectory(folder.resolve("log")).resolve("segment"), segment);
    Files.createFile(folder.resolve("empty"));
    upload("bb", 0);
    for (int day = 0; day < 50; day += 10) {
      upload("aa", day);
    }
    assertThat(bucket.writtenBytes).as("once for each series").hasValueLessThan(3L * SEGMENT_BYTES);
    assertThat(repository.list())
        .map(ArchivedBackup::series)
        .containsExactly("bb", "aa", "aa", "aa");
    assertThat(bucket.names("backups/chunks/aa/")).hasSize(4);

    repository.download(repository.list().getLast(), restored, _ -> {});
    assertThat(restored.resolve("log/segment")).hasBinaryContent(segment);
    assertThat(restored.resolve("manifest")).hasContent("day 40");
    assertThat(restored.resolve("empty")).isEmptyFile();
  }

  @Test
  void aChunkOfAFailedUploadIsNotReused() throws IOException {
    bucket.afterPut = bucket::flipByte;
    assertThatThrownBy(() -> upload("aa", 1)).hasMessageContaining("other bytes");
    assertThat(repository.list()).isEmpty();
    bucket.afterPut = _ -> {};
    upload("aa", 1);
    repository.download(repository.list().getLast(), restored, _ -> {});
    assertThat(restored.resolve("manifest")).hasContent("day 1");
  }

  @Test
  void aDamagedChunkFailsTheDownload() throws IOException {
    upload("aa", 1);
    String chunk = bucket.names("backups/chunks/").getFirst();
    bucket.flipByte(chunk);
    assertThatThrownBy(() -> repository.download(repository.list().getLast(), restored, _ -> {}))
        .hasMessageContaining(chunk);
  }

  @Test
  void theInventoryKeepsItsFormat() throws IOException {
    upload("aa", 1);
    assertThat(
            HexFormat.of()
                .formatHex(bucket.objects.get(repository.list().getFirst().inventory().name())))
        .isEqualTo(
            "0240f2b646408200c66a6b62f6434f2dc121c530df5d9e7b7f5bfdd7c70ab1ca573c02106d616e69"
                + "666573740240e9732851e070156311b50d4f2c8b829447d95ed5e99a57c329a2840234e45ccf0a");
  }

  private void upload(String series, int day) throws IOException {
    Files.writeString(folder.resolve("manifest"), "day " + day);
    repository.upload(
        series, Instant.EPOCH.plus(Duration.ofDays(day)), folder, ObjectLock.Mode.OFF, _ -> {});
  }
}
