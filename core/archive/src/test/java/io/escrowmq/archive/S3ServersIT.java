package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.offline.BucketAccessCheck;
import io.escrowmq.archive.s3.S3Bucket;
import io.escrowmq.archive.s3.S3Server;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The archive on real S3 servers. */
final class S3ServersIT {

  @TempDir private Path directory;

  @Test
  void s3ProxyStoresMessagesAndChecksSecretAndClock() throws IOException {
    ManualTimeSource skewed = new ManualTimeSource();
    skewed.stepWallTo(TimeSource.system().nowMs() - Duration.ofHours(1).toMillis());
    try (S3Server server = S3Server.s3Proxy(directory);
        Bucket bucket = server.bucket();
        Bucket mistyped = new S3Bucket(server.options("mistyped"), TimeSource.system());
        Bucket late = new S3Bucket(server.options(S3Server.SECRET), skewed);
        ArchivedStorage storage = open(bucket, ObjectLock.Mode.OFF)) {
      assertThat(check(bucket, ObjectLock.Mode.OFF)).hasSize(4);
      assertThatThrownBy(() -> check(bucket, ObjectLock.Mode.GOVERNANCE))
          .isInstanceOf(ArchiveException.class);
      assertThatThrownBy(() -> mistyped.list("a/")).hasMessageContaining("SignatureDoesNotMatch");
      assertThatThrownBy(() -> late.list("a/")).hasMessageContaining("RequestTimeTooSkewed");
      assertReadable(storage, bucket, archive(storage, 3));
      assertAbortedPutLeavesNothing(bucket);
    }
  }

  @Test
  @Tag("campaign")
  void lockedObjectsSurviveBeingOverwrittenAndDeletedByName() throws IOException {
    try (S3Server server = S3Server.seaweedFs(directory, true);
        Bucket bucket = server.bucket();
        ArchivedStorage storage = open(bucket, ObjectLock.Mode.GOVERNANCE)) {
      assertThat(check(bucket, ObjectLock.Mode.COMPLIANCE)).hasSize(5);
      List<Message> sent = archive(storage, 5);
      for (StoredObject object : bucket.list("messages/")) {
        bucket.put(object.name(), new byte[100], ObjectLock.NONE);
        bucket.delete(new StoredObject(object.name(), "", 0));
        assertThatThrownBy(() -> bucket.delete(object)).hasMessageContaining("AccessDenied");
      }
      assertReadable(storage, bucket, sent);
      assertAbortedPutLeavesNothing(bucket);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("campaign")
  void aKeyIsFoundAmongMoreObjectsThanOnePageLists(boolean versions) throws IOException {
    try (S3Server server = S3Server.seaweedFs(directory, versions);
        Bucket bucket = server.bucket();
        ArchivedStorage storage = open(bucket, ObjectLock.Mode.OFF)) {
      List<Message> sent = archive(storage, 1010);
      assertThat(bucket.list("messages/")).hasSize(1010);
      long startMs = TimeSource.system().steadyMs();
      assertThat(SearchResult.find(bucket, "k1005").messages()).containsExactly(sent.get(1005));
      System.out.println(
          "archive: key among 1010 objects in ms: " + (TimeSource.system().steadyMs() - startMs));
    }
  }

  @Test
  void aDirectoryKeepsNothingOfAnAbortedPut() {
    assertAbortedPutLeavesNothing(new DirectoryBucket(directory));
  }

  private static void assertAbortedPutLeavesNothing(Bucket bucket) {
    byte[] content = new byte[100_000];
    CompletableFuture<?> failing = new CompletableFuture<>().orTimeout(200, TimeUnit.MILLISECONDS);
    assertThatThrownBy(() -> bucket.putAfter(failing, "held/aborted", content, ObjectLock.NONE))
        .hasCauseInstanceOf(TimeoutException.class);
    CompletableFuture<?> late =
        new CompletableFuture<>().completeOnTimeout(true, 200, TimeUnit.MILLISECONDS);
    bucket.verify(bucket.putAfter(late, "held/late", content, ObjectLock.NONE), content);
    assertThat(bucket.list("held/")).map(StoredObject::name).containsExactly("held/late");
  }

  private static void assertReadable(ArchivedStorage storage, Bucket bucket, List<Message> sent) {
    await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptionsInstanceOf(StorageException.class)
        .until(() -> ArchiveFixture.readAll(storage, ORDERS).equals(sent));
    assertThat(SearchResult.export(bucket).messages()).isEqualTo(sent);
    VerificationPage verified = storage.admin().verify("orders", 0, false);
    assertThat(verified.objects()).isEqualTo(sent.size());
    assertThat(verified.damaged()).isEmpty();
    String topics = ObjectName.topicsFolder(storage.admin().archiveId());
    assertThat(bucket.folders(topics)).containsExactly(topics + "orders/");
  }

  private static List<String> check(Bucket bucket, ObjectLock.Mode lock) {
    List<String> passed = new ArrayList<>();
    new BucketAccessCheck(bucket, lock, TimeSource.system()).run(passed::add, passed::add);
    return passed;
  }

  private static ArchivedStorage open(Bucket bucket, ObjectLock.Mode lock) {
    return ArchivedStores.withoutLocalMessages(
        StorageContext.system(), ArchiveFixture.options(bucket, lock, "*"));
  }

  private static List<Message> archive(ArchivedStorage storage, int objects) {
    List<Message> sent = new ArrayList<>();
    for (int i = 0; i < objects; i++) {
      WriteBatch batch =
          WriteBatch.of(
              new Mutation.Append(
                  ORDERS, SampleMessages.indexed(ORDERS, "m" + i, "k" + i, "id" + i)));
      sent.add(
          storage
              .log()
              .at(storage.write(batch).toCompletableFuture().join().outcome(0).position())
              .orElseThrow());
      ArchivedStores.drain(storage);
    }
    assertThat(storage.admin().problems()).isEmpty();
    assertThat(storage.archive().localStartOffset(ORDERS)).isEqualTo(objects);
    return sent;
  }
}
