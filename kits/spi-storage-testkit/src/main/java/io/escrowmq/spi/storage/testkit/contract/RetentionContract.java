package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Verifies that retention deletes old visible messages and nothing else. */
public abstract class RetentionContract extends StorageContract {

  private static final Duration MAX_AGE = Duration.ofHours(1);
  private static final int BODY_BYTES = 32 * 1024;

  @Test
  void youngMessagesStay() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.minusMinutes(1));
    storage().maintenance().retain();
    assertThat(bounds(ORDERS)).isEqualTo(new QueueBounds(0, countBeyondSlack()));
    assertThat(readAll(ORDERS)).hasSize(countBeyondSlack());
  }

  @Test
  void oldMessagesGoAndYoungOnesStay() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(2));
    Outcome young = append(ORDERS, "young");
    storage().maintenance().retain();

    QueueBounds bounds = bounds(ORDERS);
    assertThat(bounds.max()).isEqualTo(countBeyondSlack() + 1L);
    assertThat(bounds.min()).as("retention has deleted messages").isPositive();
    assertThat(oldBytes(ORDERS)).isLessThanOrEqualTo(engine().retentionSlackBytes());
    assertThat(readAll(ORDERS)).last().extracting(SampleMessages::textOf).isEqualTo("young");
    assertThat(storage().log().at(young.position())).isPresent();
    assertThat(append(ORDERS, "next").queueOffset()).isEqualTo(countBeyondSlack() + 1L);
  }

  @Test
  void aQueueThatIsAllOldIsEmptyAndItsOffsetsGoOn() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    append(PAYMENTS, "old and alone");
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(2));
    append(ORDERS, "young");
    storage().maintenance().retain();
    assertThat(bounds(PAYMENTS)).isEqualTo(new QueueBounds(1, 1));
    assertThat(append(PAYMENTS, "next").queueOffset()).isEqualTo(1);
    assertThat(texts(PAYMENTS)).containsExactly("next");
    fixture().restart();
    assertThat(bounds(PAYMENTS)).isEqualTo(new QueueBounds(1, 2));
  }

  @Test
  void liveHoldsSurvive() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    hold(id(1), PAYMENTS, "held for long");
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    for (int i = 0; i < 5; i++) {
      time().advance(MAX_AGE.multipliedBy(10));
      appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
      storage().maintenance().retain();
    }
    assertThat(storage().escrow().get(id(1)))
        .map(held -> SampleMessages.textOf(held.message()))
        .contains("held for long");
    fixture().restart();
    Outcome release = apply(new Mutation.Release(id(1)));
    assertThat(texts(PAYMENTS)).containsExactly("held for long");
    assertThat(textAt(release.position())).contains("held for long");
  }

  @Test
  void aMessageIsAsOldAsItsRelease() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    apply(
        new Mutation.Hold(
            id(1),
            PAYMENTS,
            SampleMessages.indexed(PAYMENTS, "held early", "k", "u"),
            io.escrowmq.spi.storage.HoldKind.DELAY,
            5,
            Bytes.EMPTY));
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(3));
    apply(new Mutation.Release(id(1)));
    for (int i = 0; i < 2; i++) {
      appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
      storage().maintenance().retain();
      assertThat(texts(PAYMENTS)).containsExactly("held early");
      assertThat(storage().index().find(query("payments", Field.UNIQUE_ID, "u")).messages())
          .extracting(SampleMessages::textOf)
          .containsExactly("held early");
      fixture().restart();
    }
    time().advance(MAX_AGE.multipliedBy(2));
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    appendSized(PAYMENTS, 1, BODY_BYTES);
    storage().maintenance().retain();
    assertThat(readAll(PAYMENTS)).last().extracting(Message::queueOffset).isEqualTo(1L);
  }

  @Test
  void manyReleasedMessagesOutliveTheTimeOfTheirHolds() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    List<String> texts = IntStream.range(0, 300).mapToObj(i -> "held " + i).toList();
    apply(
        IntStream.range(0, texts.size())
            .mapToObj(i -> holdOf(id(i + 1), PAYMENTS, texts.get(i)))
            .toArray(Mutation[]::new));
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(3));
    apply(
        IntStream.range(0, texts.size())
            .mapToObj(i -> new Mutation.Release(id(i + 1)))
            .toArray(Mutation[]::new));
    storage().maintenance().retain();
    assertThat(texts(PAYMENTS)).isEqualTo(texts);
    fixture().restart();
    assertThat(texts(PAYMENTS)).isEqualTo(texts);
  }

  @Test
  void theOldestGoWhileTheStoreIsTooLarge() {
    long maxBytes = 4L * BODY_BYTES + engine().retentionSlackBytes();
    openWith(Duration.ofDays(365), maxBytes);
    appendSized(ORDERS, 2 * countBeyondSlack(), BODY_BYTES);
    storage().maintenance().retain();
    assertThat(bounds(ORDERS).min()).isPositive();
    assertThat(bounds(ORDERS).max()).isEqualTo(2L * countBeyondSlack());
    long kept = readAll(ORDERS).stream().mapToLong(Message::size).sum();
    assertThat(kept).isBetween(1L, maxBytes + engine().retentionSlackBytes());
  }

  @Test
  void rowsAndDecisionsAreNotMessages() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    put("k", "kept");
    hold(id(1), PAYMENTS, "released");
    Outcome release = apply(new Mutation.Release(id(1)));
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(Duration.ofDays(2));
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    storage().maintenance().retain();
    fixture().restart();
    assertThat(storage().tables().get(TABLE, Bytes.utf8("k"))).isPresent();
    assertThat(storage().escrow().status(id(1)).state()).isEqualTo(HoldStatus.State.RELEASED);
    assertThat(apply(new Mutation.Release(id(1))))
        .isEqualTo(new Outcome(Outcome.Result.ALREADY_RELEASED, 0, release.position()));
  }

  @Test
  void aWrongClockMakesNothingOld() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    assertThat(storage().maintenance().clock().isPresent()).isEqualTo(engine().seesTimePass());
    assumeTrue(engine().seesTimePass(), "the engine has no retention clock");
    hold(id(1), PAYMENTS, "released");
    Outcome release = apply(new Mutation.Release(id(1)));
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    storage().maintenance().retain();
    for (int start = 0; start < 2; start++) {
      time().stepWallTo(time().nowMs() + Duration.ofDays(10).toMillis());
      fixture().restart();
      append(ORDERS, "by a wrong clock");
      time().advance(MAX_AGE.dividedBy(4));
      append(ORDERS, "a little later");
      storage().maintenance().retain();
      assertThat(bounds(ORDERS).min()).isZero();
      assertThat(apply(new Mutation.Release(id(1))))
          .isEqualTo(new Outcome(Outcome.Result.ALREADY_RELEASED, 0, release.position()));
    }

    time().advance(MAX_AGE);
    append(ORDERS, "seen to be younger");
    storage().maintenance().retain();
    assertThat(bounds(ORDERS).min()).isPositive();
  }

  @Test
  void timeWhileTheStoreIsClosedDoesNotCount() {
    assumeTrue(engine().seesTimePass(), "the engine has no retention clock");
    assumeTrue(engine().persistent(), "the engine is not persistent");
    openWith(MAX_AGE, Long.MAX_VALUE);
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    // Another replica may lead after the restart, and cannot date writes between the last two runs.
    boolean replicated = !engine().readsAfterFailure();
    int runs = replicated ? 2 : 1;
    for (int run = 0; run < runs; run++) {
      time().advance(MAX_AGE.dividedBy(2L * runs));
      storage().maintenance().retain();
    }
    fixture().close();
    time().advance(Duration.ofDays(7));
    fixture().open();
    append(ORDERS, "after a week");
    storage().maintenance().retain();
    assertThat(bounds(ORDERS).min()).isZero();

    time().advance(MAX_AGE.multipliedBy(2).dividedBy(3));
    append(ORDERS, "young");
    storage().maintenance().retain();
    assertThat(bounds(ORDERS).min()).isPositive();
  }

  @Test
  void readersHearWhatIsForgotten() {
    openWith(MAX_AGE, Long.MAX_VALUE);
    StubReaders readers = new StubReaders();
    Registration registration = storage().maintenance().readBy(readers);
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(2));
    append(ORDERS, "young");
    storage().maintenance().retain();
    QueueBounds reported = new QueueBounds(0, bounds(ORDERS).min());
    assertThat(reported.size()).isPositive();
    assertThat(readers.forgotten).isEqualTo(Map.of(ORDERS, reported));

    registration.close();
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(2));
    append(ORDERS, "young");
    storage().maintenance().retain();
    assertThat(bounds(ORDERS).min()).isGreaterThan(reported.max());
    assertThat(readers.forgotten).isEqualTo(Map.of(ORDERS, reported));
  }

  @Test
  void onlyWhatEverybodyHasReadGoesEarly() {
    assumeTrue(engine().watchesDisk(), "the engine does not monitor its disk");
    FaultyDisk disk = openOnADiskWithLimits();
    append(PAYMENTS, "the oldest");
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    disk.report(12L << 40, 100L << 40);
    fixture().reopen();
    retainAgain();
    assertThat(bounds(ORDERS).min())
        .as("nothing is deleted while no readers are registered")
        .isZero();

    StubReaders readers = new StubReaders();
    Registration _ = storage().maintenance().readBy(readers);
    readers.read.put(ORDERS, bounds(ORDERS).max());
    retainAgain();
    assertThat(bounds(PAYMENTS).min())
        .as("nothing is deleted while the oldest message is unread")
        .isZero();
    assertThat(readers.forgotten).isEmpty();

    readers.read.put(PAYMENTS, 1L);
    retainAgain();
    assertThat(bounds(PAYMENTS).min()).isEqualTo(1);
    assertThat(readers.forgotten).containsEntry(PAYMENTS, new QueueBounds(0, 1));
  }

  @Test
  void aFullDiskRefusesMessagesFirst() {
    assumeTrue(engine().watchesDisk(), "the engine does not monitor its disk");
    FaultyDisk disk = openOnADiskWithLimits();
    append(ORDERS, "read later");
    hold(id(1), ORDERS, "decided later");
    disk.report(4L << 40, 100L << 40);
    fixture().reopen();
    assertThatThrownBy(() -> append(ORDERS, "refused"))
        .isInstanceOfSatisfying(
            StorageException.Full.class, full -> assertThat(full.remedy()).isNotBlank());
    assertThat(storage().maintenance().health().state()).isEqualTo(StorageHealth.State.FULL);
    apply(new Mutation.Release(id(1)));
    put("offset", "2");
    retainAgain();
    assertThat(texts(ORDERS)).containsExactly("read later", "decided later");
  }

  @Test
  void keptMessagesOutliveTheirAge() {
    openGuarded(MAX_AGE, Long.MAX_VALUE);
    appendExpired();
    assertOnlyUnkeptMessagesGo();
  }

  @Test
  void keptMessagesOutliveTheSizeLimit() {
    openGuarded(Duration.ofDays(365), BODY_BYTES);
    appendSized(ORDERS, 2 * countBeyondSlack(), BODY_BYTES);
    assertOnlyUnkeptMessagesGo();
  }

  @Test
  void keptMessagesOutliveAFullDisk() {
    assumeGuard();
    assumeTrue(engine().watchesDisk(), "the engine does not monitor its disk");
    FaultyDisk disk = openOnADiskWithLimits();
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    disk.report(12L << 40, 100L << 40);
    fixture().reopen();
    assertOnlyUnkeptMessagesGo();
  }

  @Test
  void readersCanCopyMessagesBeforeTheirDeletion() {
    openGuarded(MAX_AGE, Long.MAX_VALUE);
    appendExpired();
    retainWith(expiring -> {
      long end = expiring.getOrDefault(ORDERS, 0L);
      // Write from another thread, which would block if the engine held a lock during this
      // callback.
      await(
          CompletableFuture.supplyAsync(() -> apply(copiesBelow(end)), Thread::startVirtualThread));
      return Map.of();
    });
    assertThat(bounds(ORDERS).min()).isPositive();
    for (long offset = 0; offset < bounds(ORDERS).min(); offset++) {
      assertThat(storage().tables().get(TABLE, Bytes.utf8("copy-" + offset))).isPresent();
    }
  }

  @Test
  void failingReadersPreventTheDeletionButNotATrim() {
    openGuarded(MAX_AGE, Long.MAX_VALUE);
    appendExpired();
    assertThatThrownBy(() ->
            retainWith(_ -> {
              throw new IllegalStateException("the copy failed");
            }))
        .hasMessageContaining("the copy failed");
    assertThat(bounds(ORDERS).min()).isZero();
    apply(RetentionGuard.require("kit"), new Mutation.Trim(ORDERS, 2));
    assertThat(bounds(ORDERS).min()).isEqualTo(2);
  }

  @Test
  void aGuardSuspendsRetentionWhileNoReadersAreRegistered() {
    openGuarded(MAX_AGE, Long.MAX_VALUE);
    apply(RetentionGuard.require("first"), RetentionGuard.require("second"));
    appendExpired();
    retainAgain();
    fixture().restart();
    apply(RetentionGuard.release("first"));
    retainAgain();
    assertThat(bounds(ORDERS).min()).isZero();

    retainWith(_ -> Map.of()).close();
    long min = bounds(ORDERS).min();
    assertThat(min).isPositive();
    appendExpired();
    retainAgain();
    assertThat(bounds(ORDERS).min()).isEqualTo(min);

    apply(RetentionGuard.release("second"));
    retainAgain();
    assertThat(bounds(ORDERS).min()).isGreaterThan(min);
  }

  private Mutation[] copiesBelow(long end) {
    return readAll(ORDERS).stream()
        .filter(message -> message.queueOffset() < end)
        .map(message -> putOf("copy-" + message.queueOffset(), "copied"))
        .toArray(Mutation[]::new);
  }

  private void assertOnlyUnkeptMessagesGo() {
    retainWith(_ -> Map.of(ORDERS, 0L));
    assertThat(bounds(ORDERS).min()).isZero();
    long kept = countBeyondSlack() / 2;
    retainWith(_ -> Map.of(ORDERS, kept));
    assertThat(bounds(ORDERS).min()).isBetween(1L, kept);
    assertThat(readAll(ORDERS)).extracting(Message::queueOffset).contains(kept);
  }

  /**
   * Registers readers without lag, and runs retention. The function {@code keptFrom} answers {@code
   * QueueReaders.keptFrom}: the offsets from which messages must not be deleted.
   */
  private Registration retainWith(UnaryOperator<Map<QueueId, Long>> keptFrom) {
    StubReaders readers = new StubReaders();
    readers.read.put(ORDERS, Long.MAX_VALUE);
    readers.kept = keptFrom;
    Registration registration = storage().maintenance().readBy(readers);
    retainAgain();
    return registration;
  }

  private void appendExpired() {
    appendSized(ORDERS, countBeyondSlack(), BODY_BYTES);
    time().advance(MAX_AGE.multipliedBy(2));
    append(ORDERS, "young");
  }

  private void openGuarded(Duration maxAge, long maxBytes) {
    assumeGuard();
    openWith(maxAge, maxBytes);
  }

  private void assumeGuard() {
    assumeTrue(
        storage().capabilities().contains(Capability.RETENTION_GUARD),
        "the engine has no retention guard");
  }

  private FaultyDisk openOnADiskWithLimits() {
    FaultyDisk disk = new FaultyDisk(1);
    fixture()
        .disk(disk)
        .settings(settings -> {
          Map<String, String> options = new HashMap<>(settings.options());
          options.keySet().removeIf(key -> key.startsWith("disk-"));
          return settings.withOptions(options);
        })
        .open();
    return disk;
  }

  private void retainAgain() {
    for (int i = 0; i < 3; i++) {
      storage().maintenance().retain();
    }
  }

  /** Readers whose consumed offsets are set by the test. */
  private static final class StubReaders implements QueueReaders {
    private final Map<QueueId, Long> read = new ConcurrentHashMap<>();
    private final Map<QueueId, QueueBounds> forgotten = new ConcurrentHashMap<>();
    private UnaryOperator<Map<QueueId, Long>> kept = _ -> Map.of();

    @Override
    public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
      return kept.apply(expiringBelow);
    }

    @Override
    public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
      return read;
    }

    @Override
    public void forgotten(Map<QueueId, QueueBounds> messages) {
      messages.forEach((queue, gone) ->
          forgotten.merge(queue, gone, (a, b) -> new QueueBounds(a.min(), b.max())));
    }
  }

  /**
   * Returns a number of messages whose total size exceeds {@code retentionSlackBytes}, the amount
   * of expired data that the engine may keep.
   */
  private int countBeyondSlack() {
    return (int) (3 * engine().retentionSlackBytes() / BODY_BYTES) + 10;
  }

  private long oldBytes(QueueId queue) {
    long youngMs = time().nowMs() - MAX_AGE.toMillis();
    return readAll(queue).stream()
        .filter(message -> message.storeTimeMs() < youngMs)
        .mapToLong(Message::size)
        .sum();
  }

  private void openWith(Duration maxAge, long maxBytes) {
    RetentionPolicy retention = new RetentionPolicy(maxAge, maxBytes);
    fixture().settings(settings -> settings.withRetention(retention)).open();
  }
}
