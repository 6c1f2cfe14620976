package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.StorageCopyException.Reason;
import io.escrowmq.node.backup.BackupException;
import io.escrowmq.node.backup.BackupManager;
import io.escrowmq.node.backup.BackupRestore;
import io.escrowmq.node.backup.BackupRestore.Restored;
import io.escrowmq.node.backup.BackupState;
import io.escrowmq.node.backup.BackupState.Phase;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.copy.CopyStep;
import io.escrowmq.spi.storage.rewind.RewindRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of a running node, and stores made of them. */
final class BackupsTest {

  private static final QueueId QUEUE = new QueueId(SampleSend.TOPIC, 0);
  private static final int MESSAGES = 25;

  @TempDir private Path directory;

  @Test
  void aBackupOfAnyEngineIsRestoredOnAnyOther() throws Exception {
    Path ofFiles = backup(side("commitlog", "first"), "of-files");
    Path ofDatabase = backup(side("jdbc", "second"), "of-database");
    Path ofRocks = backup(side("rocksdb", "third"), "of-rocks");
    check(restore(ofFiles, side("commitlog", "a")), side("commitlog", "a"));
    check(restore(ofFiles, side("jdbc", "b")), side("jdbc", "b"));
    check(restore(ofDatabase, side("rocksdb", "c")), side("rocksdb", "c"));
    check(restore(ofRocks, side("rocksdb", "d")), side("rocksdb", "d"));
    try (EscrowNode node = EscrowNode.start(settings(side("commitlog", "a")))) {
      send(node, Map.of());
      assertThat(node.broker().offsets().bounds(QUEUE).max()).isEqualTo(MESSAGES + 1);
    }
    // A second time: the first store has changed nothing in the backup.
    check(restore(ofFiles, side("commitlog", "e")), side("commitlog", "e"));
    try (Stream<Path> left = Files.list(directory.resolve("a"))) {
      assertThat(left).containsExactly(directory.resolve("a").resolve("commitlog"));
    }
  }

  @Test
  void aBackupSharesNoFileWithItsStore() throws Exception {
    for (String engine : List.of("commitlog", "rocksdb")) {
      Path backup = backup(side(engine, engine), "of-" + engine);
      try (Stream<Path> files = Files.walk(backup)) {
        assertThat(files.filter(Files::isRegularFile))
            .isNotEmpty()
            .allSatisfy(file -> assertThat(HardLinks.isShared(file)).as(file.toString()).isFalse());
      }
    }
  }

  @Test
  void whatCannotBeBackedUpIsSaidAndLeavesNothing() throws Exception {
    StoreLocation storeLocation = side("commitlog", "data");
    CompletableFuture<Void> mayGoOn = new CompletableFuture<>();
    StorageContext waiting = new StorageContext(new WaitingClock(mayGoOn), Disk.real());
    try (EscrowNode node = EscrowNode.start(settings(storeLocation));
        BackupManager backupManager = new BackupManager(directory.resolve("backups"), waiting)) {
      fill(node);
      Files.createDirectories(directory.resolve("backups").resolve("taken"));
      refused(backupManager, node, "taken", BackupException.Reason.EXISTS);
      for (String outside : List.of("../x", "/tmp/x", "a/b", ".", "..", "", "a\nb", "\0")) {
        refused(backupManager, node, outside, BackupException.Reason.NOT_ALLOWED);
      }
      BackupState begun = backupManager.begin(node, Optional.of("one"), true);
      assertThat(begun.phase()).isEqualTo(Phase.RUNNING);
      refused(backupManager, node, "two", BackupException.Reason.BUSY);
      mayGoOn.complete(null);
      assertThat(finished(backupManager, "one").failure()).isEmpty();
      assertThat(backupManager.find("taken")).isEmpty();
      assertThat(backupManager.find("../data")).isEmpty();

      Path file = Files.createFile(directory.resolve("a-file"));
      try (BackupManager nowhere =
          new BackupManager(file.resolve("backups"), StorageContext.system())) {
        var _ = nowhere.begin(node, Optional.of("one"), false);
        assertThat(finished(nowhere, "one").failure()).isPresent();
      }
      try (Stream<Path> left = Files.list(storeLocation.settings().directory())) {
        assertThat(left.map(path -> path.getFileName().toString()))
            .containsExactlyInAnyOrder("LOCK", "durable-mark", "log", "views");
      }
    }
  }

  @Test
  void aBackupWithAFeatureOfALaterReleaseIsNotRestored() throws Exception {
    StoreLocation data = side("commitlog", "data");
    Path backups = directory.resolve("backups");
    Storage storage = OfflineStore.open(data, StorageContext.system());
    LaterRelease.useFeature(storage);
    try (EscrowNode node =
            new NodeBootstrap(settings(data), StorageContext.system())
                .start(() -> storage, List.of(), Optional.empty(), _ -> true);
        BackupManager manager = new BackupManager(backups, StorageContext.system())) {
      var _ = manager.begin(node, Optional.of("later"), false);
      assertThat(finished(manager, "later").failure()).isEmpty();
    }

    for (StoreLocation to : List.of(side("commitlog", "files"), side("rocksdb", "copy"))) {
      refused(backups.resolve("later"), to, Reason.NOT_USABLE, LaterRelease.FEATURE);
      assertThat(OfflineStore.exists(to)).isFalse();
    }
  }

  @Test
  void aBackupThatIsNotWholeIsNotRestored() throws Exception {
    Path backup = backup(side("commitlog", "data"), "backup");
    StoreLocation to = side("commitlog", "to");
    refused(directory.resolve("none"), to, Reason.NO_SOURCE, "is not a backup");

    Path manifest = backup.resolve("manifest");
    String whole = Files.readString(manifest);
    Files.writeString(manifest, "escrowmq-backup 1\nunfinished\n");
    refused(backup, to, Reason.NOT_USABLE, "the backup " + backup + " was not finished");
    Files.writeString(manifest, whole.replace("file ", "file 1"));
    refused(backup, to, Reason.NOT_USABLE, "does not match its checksum");
    Files.writeString(manifest, whole.replace("escrowmq-backup 1", "escrowmq-backup 2"));
    refused(backup, to, Reason.NOT_USABLE, "escrowmq-backup 2");
    Files.writeString(manifest, whole);

    Path mark = backup.resolve("store").resolve("durable-mark");
    byte[] right = Files.readAllBytes(mark);
    Files.write(mark, new byte[right.length]);
    refused(backup, to, Reason.NOT_USABLE, mark + " does not match its checksum");
    Files.write(mark, right, StandardOpenOption.APPEND);
    refused(backup, to, Reason.NOT_USABLE, mark + " does not have the expected size");
    Files.delete(mark);
    refused(backup, to, Reason.NOT_USABLE, mark + " is missing");
    Files.write(mark, right);
    assertThat(to.settings().directory().getParent()).isEmptyDirectory();

    check(restore(backup, to), to);
    refused(backup, to, Reason.NOT_USABLE, "is not empty");
  }

  @Test
  void anIoFailureOfARestoreNamesTheRestore() throws Exception {
    Path backup = backup(side("commitlog", "data"), "backup");
    StoreLocation to = side("commitlog", "to");
    Files.createFile(to.settings().directory().getParent());
    refused(backup, to, Reason.FAILED, "restoring the backup " + backup + " into " + to.name());
  }

  /** Fills a node and makes a backup of it while more messages come. */
  private Path backup(StoreLocation storeLocation, String name) throws Exception {
    try (EscrowNode node = EscrowNode.start(settings(storeLocation));
        BackupManager backupManager =
            new BackupManager(directory.resolve("backups"), StorageContext.system())) {
      fill(node);
      var _ = backupManager.begin(node, Optional.of(name), false);
      BackupState made = finished(backupManager, name);
      assertThat(made.failure()).isEmpty();
      assertThat(made.takenAt()).isPresent();
      send(node, Map.of());
      return made.folder();
    }
  }

  private static BackupState finished(BackupManager backupManager, String name) {
    return await()
        .atMost(Duration.ofMinutes(3))
        .until(
            () -> backupManager.find(name).orElseThrow(), state -> state.phase() != Phase.RUNNING);
  }

  private static void fill(EscrowNode node) throws Exception {
    for (int i = 0; i < MESSAGES; i++) {
      send(node, Map.of());
    }
    send(
        node,
        Map.of(
            MessageProperties.TRANSACTION, "true",
            MessageProperties.PRODUCER_GROUP, SampleSend.GROUP,
            MessageProperties.UNIQUE_KEY, "open"));
  }

  private static void send(EscrowNode node, Map<String, String> properties) throws Exception {
    var _ = SampleSend.send(node.broker(), 0, properties, new byte[] {1}).get(60, TimeUnit.SECONDS);
  }

  private static Restored restore(Path backup, StoreLocation to) {
    return new BackupRestore(backup, to, StorageContext.system()).run(new Quiet());
  }

  private static void check(Restored restored, StoreLocation storeLocation) {
    assertThat(restored.records()).isGreaterThanOrEqualTo(MESSAGES);
    try (Storage storage = OfflineStore.open(storeLocation, StorageContext.system())) {
      assertThat(storage.log().bounds(QUEUE).max()).isEqualTo(MESSAGES);
      assertThat(RewindRows.decode(TableScan.all(storage.tables(), RewindRows.TABLE)))
          .extracting(it -> it.resumeOffset(QUEUE))
          .containsExactly((long) MESSAGES);
      assertThat(storage.escrow().scan(HoldKind.TRANSACTION, Optional.empty(), 10)).hasSize(1);
    }
  }

  private static void refused(
      BackupManager backupManager, EscrowNode node, String name, BackupException.Reason reason) {
    assertThatThrownBy(() -> backupManager.begin(node, Optional.of(name), false))
        .isInstanceOfSatisfying(
            BackupException.class,
            e -> {
              assertThat(e.reason()).as("%s", e).isEqualTo(reason);
              assertThat(e.remedy()).isNotEmpty();
            });
  }

  private static void refused(Path backup, StoreLocation to, Reason reason, String message)
      throws IOException {
    assertThatThrownBy(() -> restore(backup, to))
        .isInstanceOfSatisfying(
            StorageCopyException.class,
            e -> {
              assertThat(e).hasMessageContaining(message);
              assertThat(e.reason()).as("%s", e).isEqualTo(reason);
              assertThat(e.remedy()).isNotEmpty();
            });
  }

  private StoreLocation side(String type, String name) {
    Path home = directory.resolve(name).resolve(type);
    Map<String, String> options =
        switch (type) {
          case "jdbc" -> Map.of("url", "jdbc:h2:file:" + directory.resolve(name).resolve("db"));
          case "commitlog" ->
              Map.of(
                  "segment-bytes", "1048576",
                  "first-segment-bytes", "1048576",
                  "ring-bytes", "8388608");
          default -> Map.of();
        };
    return new StoreLocation(
        type, StorageSettings.defaults(home).withOptions(options), type + " in " + home);
  }

  private static NodeSettings settings(StoreLocation storeLocation) {
    NodeSettings defaults = NodeSettings.defaults(storeLocation.settings().directory());
    return new NodeSettings(
        defaults.bindAddress(),
        defaults.advertisedAddress(),
        storeLocation.type(),
        storeLocation.settings(),
        defaults.broker(),
        List.of(),
        Map.of("remoting", Map.of("enabled", "false")),
        defaults.shutdownGrace(),
        SiteSettings.DEFAULT,
        Optional.empty());
  }

  /** Whoever measures a time with it waits for the test first, as a backup does when it begins. */
  private record WaitingClock(CompletableFuture<Void> mayGoOn) implements TimeSource {

    @Override
    public long nowMs() {
      return TimeSource.system().nowMs();
    }

    @Override
    public long nanos() {
      return mayGoOn.thenApply(_ -> TimeSource.system().nanos()).join();
    }
  }

  /** Hears what is done. */
  private static final class Quiet implements StorageCopy.Progress {
    private final List<String> works = new ArrayList<>();

    @Override
    public void onPhase(String what) {
      works.add(what);
    }

    @Override
    public void progress(CopyStep step, long done, long total) {
      assertThat(works).isNotEmpty();
    }
  }
}
