package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.LOCAL_AGE;
import static io.escrowmq.archive.ArchiveFixture.ORDERS;
import static io.escrowmq.archive.UploadPipeline.MAX_CONCURRENT_UPLOADS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.ArchiveProblem.Kind;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Parallel uploads of one topic. Each message fills an object, and object 0 is archived. */
final class UploadPipelineTest {

  private static final int OBJECTS = MAX_CONCURRENT_UPLOADS + 3;

  @AutoClose private final ArchiveFixture archive = new ArchiveFixture();
  private final FaultyBucket bucket = archive.bucket;
  private final AtomicInteger started = new AtomicInteger();
  private List<Message> sent;

  @BeforeEach
  void createBacklog() {
    sent = createBacklog(archive);
  }

  private static List<Message> createBacklog(ArchiveFixture archive) {
    archive.objectBytes = 16 << 10;
    archive.uploadMemory = new UploadMemoryBudget(30 << 10);
    archive.restart("*");
    append(archive, 1);
    archive.pass(Duration.ZERO);
    append(archive, OBJECTS - 1);
    return archive.readAll(ORDERS);
  }

  private static void append(ArchiveFixture archive, int count) {
    Message message = SampleMessages.builder(ORDERS, "").body(new byte[140_000]).build();
    for (int i = 0; i < count; i++) {
      archive.write(new Mutation.Append(ORDERS, message));
    }
  }

  @Test
  void aStalledTransferChangesNeitherTheObjectsNorTheirOrder() {
    List<String> appeared = new CopyOnWriteArrayList<>();
    bucket.afterPut = appeared::add;
    whenPipelineIsFull(() -> assertThat(appeared).isEmpty());
    archive.pass(LOCAL_AGE);

    assertThat(appeared).hasSize(OBJECTS - 1).isSorted();
    assertComplete();
    try (ArchiveFixture undisturbed = new ArchiveFixture()) {
      createBacklog(undisturbed);
      undisturbed.pass(LOCAL_AGE);
      assertThat(undisturbed.bucket.objects).containsAllEntriesOf(bucket.objects);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noObjectAppearsAfterAFailedOne(boolean rejection) {
    whenPipelineIsFull(() -> {
      throw rejection
          ? ArchiveException.rejected("denied", "Allow.")
          : ArchiveException.unavailable("away", "Wait.", null);
    });
    archive.pass(Duration.ZERO);
    assertThat(started).hasValue(MAX_CONCURRENT_UPLOADS);
    assertThat(archive.objects()).hasSize(1);
    assertThat(archive.problems()).containsExactly(Kind.UNREACHABLE);

    archive.pass(Duration.ofMinutes(1));
    assertThat(started).as("a single retry").hasValue(MAX_CONCURRENT_UPLOADS + 1);
    assertComplete();
  }

  @Test
  void noObjectIsRecordedAfterOneThatWasReadBackWrong() {
    whenPipelineIsFull(() -> {});
    bucket.afterPut =
        name -> {
          if (numberOf(name) == 2) {
            bucket.flipByte(name);
          }
        };
    archive.storage.runRound(_ -> ArchiveTopicPolicy.DEFAULT);

    assertThat(archive.storage.admin().topics()).map(ArchivedTopic::messages).containsExactly(2L);
    bucket.flipByte(archive.objects().get(2));
    bucket.afterPut = _ -> {};
    assertComplete();
  }

  @Test
  void theObjectsOfAServerThatLostItsStoreAreExportedOnceAndCanBeDeleted() {
    bucket.duringGet =
        name -> {
          if (numberOf(name) == 1) {
            awaitUntil(() -> archive.objects().size() == 1 + MAX_CONCURRENT_UPLOADS);
            archive.engine.close();
          }
        };
    assertThatThrownBy(() -> archive.pass(Duration.ZERO))
        .isInstanceOf(StorageException.Closed.class);
    bucket.duringGet = _ -> {};
    assertThat(SearchResult.export(bucket))
        .isEqualTo(new SearchResult(sent.subList(0, 1 + MAX_CONCURRENT_UPLOADS), List.of()));

    archive.objectBytes *= 4;
    archive.restart("*");
    assertComplete();
  }

  @Test
  void aDropCancelsTheWaitingObjects() {
    whenPipelineIsFull(() -> archive.storage.admin().drop("orders"));
    archive.pass(Duration.ZERO);

    assertThat(archive.objects()).hasSize(2);
    assertThat(archive.storage.admin().verify("orders", 0, false).objects()).isOne();
    assertThat(archive.problems()).isEmpty();
  }

  @Test
  void theMessagesOfADeletedTopicDoNotReturn() {
    whenPipelineIsFull(() -> archive.write(new Mutation.Trim(ORDERS, OBJECTS)));
    archive.pass(Duration.ZERO);
    List<Message> later = archive.archive(ORDERS, 2);
    archive.restart("*");

    assertThat(archive.storage.archive().localStartOffset(ORDERS)).isEqualTo(OBJECTS + 2);
    assertThat(archive.readAll(ORDERS)).isEqualTo(later);
  }

  @Test
  void transfersDoNotOverlapAfterASlowOne() {
    archive.pass(Duration.ZERO);
    bucket.duringPut = _ -> archive.time.advance(Duration.ofSeconds(6));
    append(archive, 1);
    archive.pass(Duration.ZERO);

    bucket.duringPut = _ -> started.incrementAndGet();
    bucket.afterPut =
        _ -> {
          // Once the next object is sealed, only the pipeline's rule keeps its transfer from
          // starting.
          awaitUntil(() -> objectsInFlight() > 1);
          FaultyBucket.OUTAGE.run();
        };
    append(archive, 4);
    archive.pass(Duration.ZERO);

    assertThat(started).hasValue(1);
  }

  @Test
  void theBrokersOfAServerShareTheMemory() {
    archive.uploadMemory.onRoundStarted();
    assertThat(capacityOfNextRound()).isEqualTo(2);

    archive.uploadMemory.onRoundEnded();
    append(archive, OBJECTS);
    assertThat(capacityOfNextRound()).isEqualTo(MAX_CONCURRENT_UPLOADS);
  }

  @Test
  void topicsWithoutAFastTransferUploadTwoObjectsAtATime() {
    archive.pass(Duration.ZERO);
    for (int i = 0; i < OBJECTS; i++) {
      archive.append(new QueueId("quiet-" + i, 0), 1);
    }

    assertThat(capacityOfNextRound()).isEqualTo(2);
  }

  /** Stalls all transfers until the round waits for capacity, and counts the objects in flight. */
  private int capacityOfNextRound() {
    Thread round = Thread.currentThread();
    AtomicInteger capacity = new AtomicInteger();
    bucket.duringPut =
        _ -> {
          awaitUntil(() -> capacity.get() > 0 || waitsForCapacity(round));
          capacity.compareAndSet(0, objectsInFlight());
        };
    archive.pass(ArchiveFixture.MAX_WAIT);
    return capacity.get();
  }

  private static boolean waitsForCapacity(Thread round) {
    return Arrays.stream(round.getStackTrace())
        .map(StackTraceElement::getMethodName)
        .toList()
        .containsAll(List.of("awaitCapacity", "join"));
  }

  private int objectsInFlight() {
    return ((ArchivedMaintenance) archive.storage.maintenance())
        .context()
        .monitor()
        .uploadsInFlight
        .size();
  }

  /** Stalls the transfer of object 1 until all others have started, and then runs the action. */
  private void whenPipelineIsFull(Runnable action) {
    bucket.duringPut =
        name -> {
          started.incrementAndGet();
          if (numberOf(name) == 1) {
            awaitUntil(() -> started.get() >= MAX_CONCURRENT_UPLOADS);
            action.run();
          }
        };
  }

  private void assertComplete() {
    bucket.duringPut = _ -> {};
    archive.pass(LOCAL_AGE.plusSeconds(1));
    assertThat(archive.engine.log().bounds(ORDERS).size()).isZero();
    assertThat(SearchResult.export(bucket)).isEqualTo(new SearchResult(sent, List.of()));
    VerificationPage verified = archive.storage.admin().verify("orders", 0, true);
    assertThat(verified.damaged()).isEmpty();
    assertThat(verified.unknown()).isEmpty();
    assertThat(archive.readAll(ORDERS)).isEqualTo(sent);
  }

  private static long numberOf(String name) {
    return ObjectName.parse(name).map(ObjectName::number).orElse(-1L);
  }

  private static void awaitUntil(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofMinutes(1)).until(condition);
  }
}
