package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth.State;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.ReadersThatKeepUp;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies the store's behavior at each disk use threshold, and its recovery when space is freed.
 */
class DiskPressureTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final long TOTAL = 1_000L << 20;
  private static final int MESSAGE_BYTES = 32 * 1024;

  @TempDir Path directory;

  private final FaultyDisk disk = new FaultyDisk(7);
  private StorageFixture fixture = new StorageFixture(new CommitLogEngine(), Path.of("."));

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void readOnlyFromNinetyFivePercentAndBack() {
    openWithDefaultLimits(50);
    append();
    use(96);
    awaitState(State.FULL);
    assertThatThrownBy(this::append)
        .isInstanceOf(StorageException.Full.class)
        .hasMessageContaining("95 %");
    assertThat(fixture.storage().log().bounds(QUEUE).max()).isEqualTo(1);
    putRow();
    awaitState(State.FULL);
    assertThatThrownBy(this::append).isInstanceOf(StorageException.Full.class);
    use(50);
    awaitState(State.UP);
    append();
  }

  @Test
  void aboveNinetyPercentMessagesAreRefusedAndDecisionsGoOn() {
    openWithDefaultLimits(50);
    append();
    use(92);
    awaitState(State.FULL);
    assertThatThrownBy(this::append)
        .isInstanceOf(StorageException.Full.class)
        .hasMessageContaining("90 %");
    assertThatThrownBy(
            () ->
                write(
                    WriteBatch.of(
                        new Mutation.Put(
                            WriteBatch.STATE_TABLE, Bytes.utf8("count"), Bytes.utf8("7")))),
            "state of streams")
        .isInstanceOf(StorageException.Full.class);
    awaitState(State.FULL);
    putRow();
    awaitState(State.FULL);
    assertThatThrownBy(this::append).isInstanceOf(StorageException.Full.class);
    use(50);
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(this::accepts);
    awaitState(State.UP);
  }

  @Test
  void aboveEightyFivePercentTheOldestSegmentsGo() {
    openWithDefaultLimits(50);
    for (int i = 0; i < 64; i++) {
      append();
    }
    fixture.storage().maintenance().retain();
    assertThat(fixture.storage().log().bounds(QUEUE).min()).isZero();
    use(86);
    awaitState(State.DEGRADED);
    fixture.storage().maintenance().retain();
    assertThat(fixture.storage().log().bounds(QUEUE).min()).isPositive();
    assertThat(fixture.storage().log().bounds(QUEUE).max()).isEqualTo(64);
  }

  @Test
  void whatABackupHoldsIsNotDeletedForRoom() throws IOException {
    openWithDefaultLimits(50);
    for (int i = 0; i < 32; i++) {
      append();
    }
    Path backup = directory.resolve("backup");
    Set<Path> links =
        ((Snapshots.OfFiles) fixture.storage().snapshots().orElseThrow()).write(backup);
    use(86);
    awaitState(State.DEGRADED);
    fixture.storage().maintenance().retain();
    assertThat(fixture.storage().log().bounds(QUEUE).min()).isZero();
    for (Path link : links) {
      Files.delete(link);
    }
    fixture.storage().maintenance().retain();
    assertThat(fixture.storage().log().bounds(QUEUE).min()).isPositive();
  }

  private void openWithDefaultLimits(int usedPercent) {
    use(usedPercent);
    fixture =
        new StorageFixture(new CommitLogEngine(), directory.resolve("store"))
            .disk(disk)
            .settings(DiskPressureTest::defaultLimits);
    Registration _ = fixture.open().maintenance().readBy(new ReadersThatKeepUp());
  }

  private static StorageSettings defaultLimits(StorageSettings settings) {
    Map<String, String> options = new HashMap<>(settings.options());
    options.keySet().removeIf(key -> key.startsWith("disk-"));
    return settings.withOptions(options);
  }

  private void use(int percent) {
    disk.report(TOTAL * (100 - percent) / 100, TOTAL);
  }

  private void awaitState(State state) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> fixture.storage().maintenance().health().state() == state);
  }

  private boolean accepts() {
    try {
      append();
      return true;
    } catch (StorageException.Full stillFull) {
      return false;
    }
  }

  /** Writes a small row, like a consumer's offset commit. */
  private void putRow() {
    write(WriteBatch.of(new Mutation.Put("progress", Bytes.utf8("group"), Bytes.utf8("7"))));
  }

  private void append() {
    write(WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, MESSAGE_BYTES))));
  }

  private void write(WriteBatch batch) {
    try {
      fixture.storage().write(batch).toCompletableFuture().join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageException cause) {
        throw cause;
      }
      throw e;
    }
  }
}
