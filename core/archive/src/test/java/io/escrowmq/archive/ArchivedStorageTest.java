package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.LOCAL_AGE;
import static io.escrowmq.archive.ArchiveFixture.MAX_WAIT;
import static io.escrowmq.archive.ArchiveFixture.ORDERS;
import static io.escrowmq.archive.ArchiveFixture.ORDERS_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.ArchiveProblem.Kind;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Uploads and reads, with a bucket that works and one that fails. */
final class ArchivedStorageTest {

  @AutoClose private final ArchiveFixture archive = new ArchiveFixture();
  private final FaultyBucket bucket = archive.bucket;

  @Test
  void aConsumerReadsTheSameBytesAcrossObjectsAndTheEngine() {
    List<Message> sent = new ArrayList<>(archive.archive(ORDERS, 20));
    archive.archive(ORDERS_1, 3);
    sent.addAll(archive.archive(ORDERS, 20));
    sent.addAll(archive.append(ORDERS, 5));
    archive.restart("*");

    assertThat(archive.storage.archive().localStartOffset(ORDERS)).isEqualTo(40);
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
    assertThat(archive.reportedLost).isEmpty();
    for (Message message : sent) {
      assertThat(archive.storage.log().offsetAt(ORDERS, message.storeTimeMs()))
          .isEqualTo(message.queueOffset());
      assertThat(archive.storage.log().offsetAt(ORDERS, message.storeTimeMs() + 1))
          .isEqualTo(message.queueOffset() + 1);
    }
  }

  @Test
  void aSearchByTimeFindsMessagesThatTheEngineIsDeleting() {
    List<Message> sent = archive.archive(ORDERS, 5);
    archive.append(ORDERS, 2);
    MessageLog log = archive.engine.log();
    InvocationHandler staleBounds =
        (_, method, arguments) ->
            method.getName().equals("bounds")
                ? new QueueBounds(2, 7)
                : method.invoke(log, arguments);
    Storage deleting =
        new ForwardingStorage(archive.engine) {
          @Override
          public MessageLog log() {
            return (MessageLog)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {MessageLog.class}, staleBounds);
          }
        };
    ArchivedStorage storage =
        ArchivedStorage.open(
            deleting,
            ArchiveFixture.options(bucket, archive.lock, "*"),
            "broker-a",
            archive.time,
            () -> 1);

    assertThat(sent)
        .map(it -> storage.log().offsetAt(ORDERS, it.storeTimeMs()))
        .containsExactly(0L, 1L, 2L, 3L, 4L);
  }

  @Test
  void theLocalCopyIsUsedWhileItExists() {
    List<Message> sent = archive.append(ORDERS, 3);
    archive.pass(Duration.ZERO);
    assertThat(archive.objects()).isEmpty();
    archive.pass(MAX_WAIT);
    assertThat(archive.objects()).hasSize(1);
    bucket.beforeRequest = FaultyBucket.OUTAGE;
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
  }

  @Test
  void aStoreAtItsSizeLimitUploadsAtOnce() {
    archive.localBytes = 1;
    archive.restart("*");
    List<Message> sent = archive.append(ORDERS, 3);
    archive.pass(Duration.ZERO);
    assertThat(archive.engine.log().bounds(ORDERS).min()).isZero();
    archive.pass(Duration.ZERO);
    assertThat(archive.engine.log().bounds(ORDERS).size()).isZero();
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
  }

  @Test
  void anOutageKeepsMessagesLocalAndFailsOnlyArchivedReads() {
    List<Message> sent = new ArrayList<>(archive.archive(ORDERS, 3));
    bucket.beforeRequest = FaultyBucket.OUTAGE;
    sent.addAll(archive.archive(ORDERS, 2));

    assertThat(archive.engine.log().bounds(ORDERS)).isEqualTo(new QueueBounds(3, 5));
    assertReadFails("the bucket is away");
    assertThat(archive.problems()).containsExactly(Kind.UNREACHABLE, Kind.BEHIND);
    assertThat(archive.storage.maintenance().statistics())
        .containsEntry("archive-behind", 1L)
        .containsEntry("archive-pending-messages", 2L);

    bucket.beforeRequest = FaultyBucket.NO_FAULT;
    archive.pass(Duration.ZERO);
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
    assertThat(archive.problems()).isEmpty();
  }

  @Test
  void aSlowReadIsRetriableAndItsFetchContinues() {
    List<Message> sent = archive.archive(ORDERS, 3);
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    AtomicInteger requests = new AtomicInteger();
    bucket.beforeRequest =
        () -> {
          requests.incrementAndGet();
          answer.join();
        };
    assertReadFails("has not answered");
    assertReadFails("has not answered");
    answer.complete(true);
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(StorageException.class)
        .until(() -> archive.readAll(ORDERS).equals(sent));
    assertThat(requests).as("the index and one range").hasValue(2);
  }

  @Test
  void aDamagedBlockStopsOnlyItsQueueUntilItIsRepaired() {
    List<Message> other = archive.append(ORDERS_1, 2);
    List<Message> sent = archive.archive(ORDERS, 3);
    String object = archive.objects().getFirst();
    bucket.flipByte(object);

    assertReadFails(object);
    assertThat(archive.readAll(ORDERS_1)).isEqualTo(other);
    assertThat(archive.problems()).containsExactly(Kind.DAMAGED);
    assertThat(archive.storage.admin().verify("orders", 0, false).damaged())
        .singleElement()
        .asString()
        .contains(object);

    bucket.flipByte(object);
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
    assertThat(archive.problems()).isEmpty();
  }

  @Test
  void anotherBucketGetsNoUploads() {
    archive.archive(ORDERS, 3);
    bucket.objects.clear();
    archive.archive(ORDERS, 3);

    assertThat(bucket.objects).isEmpty();
    assertReadFails("is not this store's archive");
    assertThat(archive.problems()).doesNotContain(Kind.DAMAGED);
    assertThatThrownBy(archive.storage.admin()::requireOwner)
        .hasMessageContaining("is not this store's archive");
    StorageHealth health = archive.storage.maintenance().health();
    assertThat(health.state()).isEqualTo(StorageHealth.State.DEGRADED);
    assertThat(health.reason()).contains("is not this store's archive");
  }

  @Test
  void anUploadWithoutItsRowIsRepeatedUnderAnotherName() {
    archive.pass(Duration.ZERO);
    List<Message> sent = new ArrayList<>(archive.append(ORDERS, 3));
    bucket.afterPut = _ -> archive.engine.close();
    assertThatThrownBy(() -> archive.pass(MAX_WAIT)).isInstanceOf(StorageException.Closed.class);
    List<String> abandoned = archive.objects();
    bucket.afterPut = _ -> {};
    archive.restart("*");
    sent.addAll(archive.archive(ORDERS, 2));

    assertThat(SearchResult.export(bucket).messages()).isEqualTo(sent);
    assertThat(archive.storage.admin().verify("orders", 0, false).unknown())
        .hasSize(1)
        .isEqualTo(abandoned);
    assertThat(archive.storage.admin().verify("orders", 0, true).deleted()).isEqualTo(abandoned);
    assertThat(archive.objects()).hasSize(1);
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
  }

  @Test
  void aPositionIsFoundOnlyInACachedBlock() {
    Message sent = archive.archive(ORDERS, 3).get(1);
    assertThat(archive.storage.log().at(sent.position())).isEmpty();
    archive.readAll(ORDERS);
    assertThat(archive.storage.log().at(sent.position())).contains(sent);
    archive.write(new Mutation.Trim(ORDERS, 2));
    assertThat(archive.storage.log().at(sent.position())).isEmpty();
  }

  @Test
  void aTrimCountsOnlyIfItsBatchIsApplied() {
    archive.archive(ORDERS, 5);
    assertThat(
            archive
                .write(new Mutation.Trim(ORDERS, 4), new Mutation.Require("t", Bytes.utf8("k"), 9))
                .applied())
        .isFalse();
    assertThat(archive.write(new Mutation.Trim(ORDERS, 2)).outcomes()).hasSize(1);
    archive.restart("*");
    assertThat(archive.bounds(ORDERS)).isEqualTo(new QueueBounds(2, 5));
  }

  @Test
  void theSearchSelectsByKeyIdAndTimeAndReportsGaps() {
    archive.append(ORDERS_1, 2);
    List<Message> first = archive.archive(ORDERS, 700);
    archive.archive(ORDERS, 1);
    archive.archive(ORDERS, 1);
    assertThat(SearchResult.find(bucket, "k77").messages()).containsExactly(first.get(77));
    assertThat(SearchResult.find(bucket, "orders-0-5").messages()).containsExactly(first.get(5));
    assertThat(SearchResult.find(bucket, "all").messages()).hasSize(704);
    assertThat(
            SearchResult.of(
                    bucket,
                    Optional.empty(),
                    first.get(3).storeTimeMs(),
                    first.get(6).storeTimeMs())
                .messages())
        .isEqualTo(first.subList(3, 6));

    bucket.objects.remove(archive.objects().get(1));
    bucket.flipByte(archive.objects().getFirst());
    assertThat(SearchResult.export(bucket).damage()).hasSize(2);
    assertThat(SearchResult.export(bucket).messages()).hasSize(3);
  }

  @Test
  void twoUploadsRunAtOnceAndAreNotUnknownMeanwhile() {
    archive.pass(Duration.ZERO);
    archive.append(ORDERS, 1);
    archive.append(new QueueId("refunds", 0), 1);
    List<String> unknown = new CopyOnWriteArrayList<>();
    bucket.afterPut =
        _ -> {
          await().atMost(Duration.ofMinutes(1)).until(() -> archive.objects().size() == 2);
          unknown.addAll(archive.storage.admin().verify("orders", 0, false).unknown());
        };
    archive.pass(MAX_WAIT);
    assertThat(archive.storage.admin().topics())
        .map(ArchivedTopic::messages)
        .containsExactly(1L, 1L);
    assertThat(unknown).isEmpty();
  }

  @Test
  void theObjectAfterAFailedUploadIsDiscarded() {
    archive.pass(Duration.ZERO);
    byte[] body = new byte[600_000];
    new Random(1).nextBytes(body);
    IntStream.range(0, 6)
        .forEach(_ ->
            archive.write(
                new Mutation.Append(
                    ORDERS, SampleMessages.builder(ORDERS, "").body(body).build())));
    List<Message> sent = archive.readAll(ORDERS);
    bucket.afterPut =
        name -> {
          bucket.flipByte(name);
          bucket.afterPut = _ -> {};
        };
    archive.pass(LOCAL_AGE);
    assertThat(archive.objects()).hasSize(1);
    archive.pass(LOCAL_AGE);
    assertThat(archive.objects()).hasSize(4);
    assertThat(archive.engine.log().bounds(ORDERS).size()).isZero();
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
  }

  @Test
  void aMissingObjectNamesTheTimeThatSkipsIt() {
    List<Message> lost = archive.archive(ORDERS, 3);
    archive.archive(ORDERS, 2);
    bucket.objects.remove(archive.objects().getFirst());
    long afterMs = lost.getLast().storeTimeMs() + 1;
    assertReadFails("stored from " + Instant.ofEpochMilli(lost.getFirst().storeTimeMs()));
    assertThat(archive.storage.admin().problems().getFirst().remedy())
        .contains("orders --at " + Instant.ofEpochMilli(afterMs));
    assertThat(archive.storage.log().offsetAt(ORDERS, afterMs)).isEqualTo(3);
    assertThat(archive.storage.archive().estimatedStoreMs(ORDERS, 2))
        .hasValue(lost.getFirst().storeTimeMs());
  }

  @Test
  void readsAfterATimeoutNameTheBucketsError() {
    archive.archive(ORDERS, 1);
    Semaphore answers = new Semaphore(0);
    bucket.beforeRequest =
        () -> {
          answers.acquireUninterruptibly();
          FaultyBucket.OUTAGE.run();
        };
    assertReadFails("has not answered");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          if (answers.hasQueuedThreads()) {
            answers.release();
          }
          assertReadFails("the bucket is away");
        });
    answers.release();
  }

  /** Trims, restarts and faults at any step; the expected messages are a list for each queue. */
  @Test
  void randomFaultsLeaveNoGapAndNoDuplicate() {
    long seed = Long.getLong("escrowmq.seed", 59);
    System.out.println("escrowmq.seed=" + seed);
    Random random = new Random(seed);
    Map<QueueId, List<Message>> expected =
        Map.of(ORDERS, new ArrayList<>(), ORDERS_1, new ArrayList<>());
    archive.pass(Duration.ZERO);
    for (int round = 0; round < 200; round++) {
      QueueId queue = random.nextBoolean() ? ORDERS : ORDERS_1;
      expected.get(queue).addAll(archive.append(queue, 1 + random.nextInt(5)));
      Runnable trim =
          () -> {
            long offset = archive.bounds(queue).min() + random.nextInt(20);
            archive.write(new Mutation.Trim(queue, offset));
            expected.get(queue).removeIf(it -> it.queueOffset() < offset);
          };
      switch (random.nextInt(8)) {
        case 0 -> bucket.beforeRequest = FaultyBucket.OUTAGE;
        case 1 -> bucket.afterPut = bucket::flipByte;
        case 2 -> bucket.afterPut = _ -> FaultyBucket.OUTAGE.run();
        case 3 -> bucket.afterPut = _ -> trim.run();
        case 4 -> trim.run();
        default -> archive.restart("*");
      }
      archive.pass(Duration.ofMinutes(random.nextInt(400)));
      bucket.beforeRequest = FaultyBucket.NO_FAULT;
      bucket.afterPut = _ -> {};
      expected.forEach((id, messages) -> assertThat(archive.readAll(id)).isEqualTo(messages));
    }
    assertThat(archive.storage.admin().verify("orders", 0, false).damaged()).isEmpty();
    assertThat(archive.reportedLost).isEmpty();
  }

  private void assertReadFails(String message) {
    assertThatThrownBy(() -> archive.readAll(ORDERS))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            StorageException.class,
            e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.RETRIABLE));
    assertThat(archive.bounds(ORDERS).min()).isZero();
  }
}
