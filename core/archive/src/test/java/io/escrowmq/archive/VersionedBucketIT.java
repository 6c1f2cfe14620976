package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.FakeS3Server.Version;
import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.ObjectLock.Mode;
import io.escrowmq.archive.offline.BackupRepository;
import io.escrowmq.archive.offline.BucketAccessCheck;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageHealth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies, deletions and locks of messages and backups in buckets with versions. */
@Tag("campaign")
final class VersionedBucketIT {

  @AutoClose private final ArchiveFixture archive = new ArchiveFixture();
  @AutoClose private final FakeS3Server original = new FakeS3Server(archive.time);
  @AutoClose private final FakeS3Server copy = new FakeS3Server(archive.time);
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "404,NoSuchVersion,true,true",
    "400,InvalidArgument,true,false",
    "400,InvalidArgument,false,true",
    "403,AccessDenied,false,false"
  })
  void aCopyIsReadRestoredAndExpired(
      int status, String code, boolean versioned, boolean listsVersions) throws IOException {
    use(original, Mode.OFF);
    List<Message> sent = archive.archive(ORDERS, 3);
    archive.archive(new QueueId("never-read", 0), 1);
    backUp("first");
    copy.versioned = versioned;
    copy.unknownVersion = FakeS3Server.error(status, code);
    copy.denied = it -> !listsVersions && it.contains("versions");
    copyAll();
    use(copy, Mode.OFF);
    assertReadable(sent);
    assertRestorable("first");

    copy.requests.clear();
    use(copy, Mode.OFF);
    assertThat(damage()).isEmpty();
    String foreignId = original.below("messages/").getFirst().id();
    assertThat(copy.requests).as("the new id is recorded").noneMatch(it -> it.contains(foreignId));
    expire();
    assertThat(copy.below("messages/")).isEmpty();
  }

  @Test
  void aCopyInADirectoryIsReadRestoredAndExpired() throws IOException {
    use(original, Mode.OFF);
    List<Message> sent = archive.archive(ORDERS, 3);
    backUp("first");
    archive.client = new DirectoryBucket(directory.resolve("bucket"));
    original.versions.forEach(
        it -> archive.client.put(it.name(), it.content().toArray(), ObjectLock.NONE));
    archive.restart("*");
    assertReadable(sent);
    assertRestorable("first");
    expire();
    assertThat(archive.client.list("messages/")).isEmpty();
  }

  @Test
  void onlyTheVersionWithTheRecordedDigestIsUsedAndLocked() {
    use(original, Mode.GOVERNANCE);
    List<Message> sent = archive.archive(ORDERS, 3);
    Version object = original.below("messages/").getFirst();
    overwrite(copy, object);
    use(copy, Mode.GOVERNANCE);
    assertThat(damage()).hasSize(1);

    copyAll();
    overwrite(copy, object);
    assertReadable(sent);
    assertThat(copy.below("messages/"))
        .map(Version::lock)
        .containsExactly(ObjectLock.NONE, object.lock(), ObjectLock.NONE);
    copy.deleteUnlocked();
    assertThat(copy.below("stores/")).hasSize(1);
  }

  @Test
  void lockedMessagesAndBackupsNeedNoUnlockedObject() throws IOException {
    use(original, Mode.GOVERNANCE);
    List<Message> sent = archive.archive(ORDERS, 3);
    backUp("first");
    original.below("backups/").forEach(it -> overwrite(original, it));
    assertRestorable("first");
    archive.pass(Duration.ofDays(6));
    backUp("second");
    assertThat(original.below("backups/chunks/")).as("three chunks, two overwritten").hasSize(5);
    archive.pass(Duration.ofDays(6));

    original.deleteUnlocked();
    assertThat(original.below("stores/"))
        .map(it -> it.content().asUtf8())
        .containsExactly("broker-a\n");
    original.versions.forEach(it -> original.add(it.name(), Bytes.EMPTY, ObjectLock.NONE));
    assertReadable(sent);
    assertRestorable("second");
  }

  @Test
  void aLostMarkerStopsNeitherExportNorUploads() {
    use(original, Mode.OFF);
    List<Message> sent = archive.archive(ORDERS, 3);
    original.versions.removeAll(original.below("stores/"));
    assertReadable(sent);
    archive.archive(ORDERS, 1);
    assertThat(original.below("messages/")).hasSize(2);
    assertThat(original.below("stores/")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void prunedBackupsLeaveNoVersion(boolean listsVersions) throws IOException {
    original.denied = it -> !listsVersions && it.contains("versions");
    use(original, Mode.OFF);
    for (int i = 0; i < 4; i++) {
      archive.time.advance(Duration.ofDays(10));
      backUp("backup " + i);
    }
    assertThat(original.below("backups/inventories/")).hasSize(3);
    assertThat(original.below("backups/chunks/")).hasSize(4);
    assertRestorable("backup 3");
  }

  @Test
  void pruningPassesLockedChunksAndRemovesHiddenOnes() throws IOException {
    String prefix = "backups/chunks/aa/unused-";
    original.versioned = false;
    original.add(prefix + "older-than-versioning", Bytes.utf8("x"), ObjectLock.NONE);
    original.versioned = true;
    Version held =
        original.add(
            prefix + "held", Bytes.utf8("x"), new ObjectLock(Mode.COMPLIANCE, Long.MAX_VALUE));
    original.add(prefix + "hidden", Bytes.utf8("x"), ObjectLock.NONE);
    original.add(prefix + "hidden", Bytes.EMPTY, ObjectLock.NONE);
    use(original, Mode.OFF);
    backUp("first");
    assertThat(original.below(prefix)).containsExactly(held);
  }

  @Test
  void aDamagedInventoryDoesNotPreventBackups() throws IOException {
    original.add(
        "backups/inventories/aa/1-backup",
        Bytes.utf8("damaged"),
        new ObjectLock(Mode.COMPLIANCE, Long.MAX_VALUE));
    use(original, Mode.COMPLIANCE);
    backUp("first");
    assertRestorable("first");
  }

  @Test
  void aLegalHoldDelaysOnlyItsTopic() {
    use(original, Mode.OFF);
    archive.archive(new QueueId("held", 0), 1);
    List<Version> held = original.below("messages/");
    archive.archive(ORDERS, 1);
    original.denied = it -> it.matches("DELETE .*/held/.*");
    expire();
    assertThat(original.below("messages/")).isEqualTo(held);
    assertThat(archive.problems()).containsExactly(ArchiveProblem.Kind.UNDELETABLE);
    assertThat(archive.storage.maintenance().health().state()).isEqualTo(StorageHealth.State.UP);

    original.denied = _ -> false;
    archive.pass(Duration.ofMinutes(1));
    assertThat(original.below("messages/")).isEmpty();
    assertThat(archive.problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "OFF,COMPLIANCE,400,COMPLIANCE,400,false",
    "GOVERNANCE,GOVERNANCE,400,GOVERNANCE,400,false",
    "GOVERNANCE,COMPLIANCE,400,COMPLIANCE,400,true",
    "GOVERNANCE,COMPLIANCE,1,GOVERNANCE,90,true"
  })
  void aDefaultRetentionIsKeptOrCausesAWarning(
      Mode lock, Mode defaultMode, int defaultDays, Mode mode, int days, boolean warns) {
    original.defaultRetention = new DefaultRetention(defaultMode, Duration.ofDays(defaultDays));
    use(original, lock);
    List<String> warnings = new ArrayList<>();
    new BucketAccessCheck(archive.client, lock, archive.time).run(_ -> {}, warnings::add);
    assertThat(warnings).hasSize(warns ? 2 : 1).allMatch(it -> it.contains("default retention"));

    archive.archive(ORDERS, 1);
    assertThat(original.below("messages/"))
        .map(Version::lock)
        .containsExactly(
            new ObjectLock(mode, archive.time.nowMs() + Duration.ofDays(days).toMillis()));
    expire();
    assertThat(archive.problems()).isEmpty();
    archive.pass(Duration.ofDays(days));
    assertThat(original.below("messages/")).isEmpty();
  }

  @Test
  void aRejectedUploadDelaysOnlyItsTopic() {
    use(original, Mode.OFF);
    // Each failed read-back leaves an object in the bucket.
    original.denied = it -> it.matches("GET /messages/.*/(a|b|y|z)/.*");
    List.of("a", "b", "y", "z").forEach(it -> archive.append(new QueueId(it, 0), 1));
    archive.archive(ORDERS, 1);
    assertThat(archivedObjects()).isEqualTo(1);
    assertThat(original.below("messages/")).hasSize(5);

    archive.archive(ORDERS, 1);
    assertThat(archivedObjects()).isEqualTo(2);
    assertThat(original.below("messages/")).as("one topic is retried at a time").hasSize(7);
    assertThat(archive.problems()).contains(ArchiveProblem.Kind.UNREACHABLE);

    original.denied = _ -> false;
    archive.pass(Duration.ofMinutes(2));
    assertThat(archivedObjects()).isEqualTo(6);
    assertThat(archive.problems()).isEmpty();
  }

  @Test
  void aCopyGetsNoComplianceLockBeyondItsTopicsRetention() {
    use(original, Mode.GOVERNANCE);
    archive.archive(ORDERS, 1);
    copyAll();
    Duration retention = Duration.ofDays(2);
    archive.rules.put("orders", new ArchiveTopicPolicy(Optional.of(retention), false));
    use(copy, Mode.COMPLIANCE);
    archive.pass(Duration.ZERO);
    assertThat(damage()).isEmpty();
    assertThat(copy.below("messages/"))
        .map(Version::lock)
        .containsExactly(
            new ObjectLock(Mode.COMPLIANCE, archive.time.nowMs() + retention.toMillis()));
  }

  @Test
  void anUnreadableObjectExpiresWithoutAListingOfVersions() {
    use(original, Mode.OFF);
    archive.archive(ORDERS, 1);
    original.denied = it -> it.contains("versions") || it.startsWith("GET /messages/");
    expire();
    assertThat(original.below("messages/")).isEmpty();
  }

  @Test
  void anUndeletableFileDelaysOnlyItsTopic() throws IOException {
    archive.client = new DirectoryBucket(directory);
    archive.restart("*");
    archive.archive(new QueueId("held", 0), 1);
    Path held = directory.resolve(archive.client.list("messages/").getFirst().name());
    archive.archive(ORDERS, 1);
    Files.delete(held);
    Files.createDirectories(held.resolve("child"));
    expire();
    assertThat(archive.problems()).containsExactly(ArchiveProblem.Kind.UNDELETABLE);
    assertThat(archivedObjects()).isEqualTo(1);
  }

  @Test
  void aBackupReplacesTheChunksOfAnInterruptedCopy() throws IOException {
    archive.client = new DirectoryBucket(directory.resolve("bucket"));
    backUp("first");
    for (var chunk : archive.client.list("backups/chunks/")) {
      archive.client.put(chunk.name(), archive.client.get(chunk, 0, 6), ObjectLock.NONE);
    }
    archive.time.advance(Duration.ofHours(1));
    backUp("second");
    assertRestorable("second");
  }

  private long archivedObjects() {
    return archive.storage.maintenance().statistics().getOrDefault("archive-objects", 0L);
  }

  private void use(FakeS3Server server, Mode lock) {
    archive.lock = lock;
    archive.client = server.client(lock);
    archive.restart("*");
  }

  private void copyAll() {
    original.versions.forEach(it -> copy.add(it.name(), it.content(), ObjectLock.NONE));
  }

  private static void overwrite(FakeS3Server server, Version version) {
    byte[] changed = version.content().toArray().clone();
    changed[3] ^= 1;
    server.add(version.name(), Bytes.wrap(changed), ObjectLock.NONE);
  }

  private void expire() {
    archive.pass(ArchiveFixture.MAX_AGE);
    archive.pass(ArchiveOptions.DELETION_DELAY);
  }

  private List<String> damage() {
    return archive.storage.admin().verify("orders", 0, false).damaged();
  }

  private void assertReadable(List<Message> sent) {
    // A read that waits two seconds gets a retriable error.
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).contains("has not answered"))
        .until(() -> archive.readAll(ORDERS).equals(sent));
    assertThat(SearchResult.export(archive.client)).isEqualTo(new SearchResult(sent, List.of()));
    assertThat(damage()).isEmpty();
    assertThat(archive.problems()).isEmpty();
  }

  private void backUp(String manifest) throws IOException {
    Path folder = Files.createDirectories(directory.resolve("backup"));
    Files.writeString(folder.resolve("segment"), "unchanged");
    Files.writeString(folder.resolve("manifest"), manifest);
    new BackupRepository(archive.client)
        .upload("aa", Instant.ofEpochMilli(archive.time.nowMs()), folder, archive.lock, _ -> {});
  }

  private void assertRestorable(String manifest) throws IOException {
    BackupRepository repository = new BackupRepository(archive.client);
    Path folder = Files.createTempDirectory(directory, "restored");
    repository.download(repository.list().getLast(), folder, _ -> {});
    assertThat(folder.resolve("segment")).hasContent("unchanged");
    assertThat(folder.resolve("manifest")).hasContent(manifest);
  }
}
