package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.copy.CopyFigures;
import io.escrowmq.storage.commitlog.replica.ReplicaFixture.Fault;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that all members end up with the same log and views, despite leader changes and failed
 * proposals.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ReplicaGroupTest {

  @TempDir Path directory;

  @Test
  void followersHaveWhatTheLeaderDecided() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 3)) {
      new RandomWorkload(1).write(group.storage(), 600);
      CopyFigures figures = group.compare();
      assertThat(figures.messages()).isPositive();
      assertThat(figures.holds()).isPositive();
      assertThat(figures.decisions()).isPositive();
      assertThat(SegmentFiles.used(group.directory(1), 0, group.member(1).store().end()))
          .hasSizeGreaterThan(3);
    }
  }

  @Test
  void followersGoOnAfterARestart() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      RandomWorkload work = new RandomWorkload(2);
      work.write(group.storage(), 200);
      group.member(1).catchUp();
      group.restart(1);
      work.write(group.storage(), 200);
      group.member(1).run(() -> group.member(1).store().checkpoint());
      work.write(group.storage(), 200);
      group.restart(1);
      assertThat(group.compare().messages()).isPositive();
    }
  }

  @Test
  void theNextLeaderGoesOnInTheMiddleOfWrites() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 3)) {
      RandomWorkload work = new RandomWorkload(3);
      List<WriteReceipt> acknowledged = new ArrayList<>();
      for (int round = 1; round <= 9; round++) {
        List<CompletableFuture<WriteReceipt>> receipts = new ArrayList<>();
        Storage storage = group.storage();
        for (int i = 0; i < 60; i++) {
          WriteBatch batch =
              i % 2 == 0
                  ? work.next()
                  : WriteBatch.of(RandomWorkload.append(RandomWorkload.ORDERS, 99));
          receipts.add(storage.write(batch).toCompletableFuture());
        }
        group.elect(round % 3);
        int applied = answered(receipts, acknowledged);
        assertThat(applied).as("answered in round %s", round).isEqualTo(receipts.size());
      }
      group.compare();
      assertThat(acknowledged).isNotEmpty();
      for (WriteReceipt receipt : acknowledged) {
        Outcome outcome = receipt.outcomes().getFirst();
        assertThat(group.storage().log().at(outcome.position()))
            .hasValueSatisfying(
                message -> assertThat(message.queueOffset()).isEqualTo(outcome.queueOffset()));
      }
    }
  }

  /** Remembers single appends; every other answer must say that nothing happened. */
  private static int answered(
      List<CompletableFuture<WriteReceipt>> receipts, List<WriteReceipt> acknowledged) {
    int answered = 0;
    for (int i = 0; i < receipts.size(); i++) {
      try {
        WriteReceipt receipt = RandomWorkload.await(receipts.get(i));
        if (i % 2 == 1) {
          acknowledged.add(receipt);
        }
      } catch (StorageException.Fenced nothingHappened) {
        assertThat(nothingHappened.remedy()).isNotBlank();
      }
      answered++;
    }
    return answered;
  }

  @Test
  void nothingIsLeftOfARefusedProposal() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      decideInVain(group, Fault.REFUSED);
    }
  }

  @Test
  void nothingIsLeftOfALostProposal() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      decideInVain(group, Fault.LOST_SILENTLY);
    }
  }

  /**
   * Lets the leader sequence writes that are never committed (a new queue, row, hold and more).
   * They must leave no trace, so that the same writes can succeed later.
   */
  private static void decideInVain(ReplicaGroupFixture group, Fault fault) {
    RandomWorkload work = new RandomWorkload(4);
    work.write(group.storage(), 50);
    Storage storage = group.storage();
    long before = group.leader().store().end();
    group.leader().expect(fault);
    CompletableFuture<WriteReceipt> first = write(storage, "new", "1");
    CompletableFuture<WriteReceipt> second = write(storage, "new", "2");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> write(storage, "new", "3").isCompletedExceptionally());
    group.elect(0);
    assertThatThrownBy(() -> RandomWorkload.await(first))
        .isInstanceOf(StorageException.Fenced.class);
    assertThatThrownBy(() -> RandomWorkload.await(second))
        .isInstanceOf(StorageException.Fenced.class);
    assertThat(group.leader().store().end()).isEqualTo(before);
    assertThat(group.storage().log().bounds(queue("new")).max()).isZero();
    WriteReceipt again = RandomWorkload.await(write(group.storage(), "new", "4"));
    assertThat(again.outcome(0).queueOffset()).isZero();
    assertThat(again.outcome(1).result()).isEqualTo(Outcome.Result.APPLIED);
    work.write(group.storage(), 50);
    group.compare();
  }

  @Test
  void aProposalWithoutNewsMayHaveHappened() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      group.leader().expect(Fault.AGREED_SILENTLY);
      CompletableFuture<WriteReceipt> write = write(group.storage(), "new", "1");
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !leads(group));
      group.leader().catchUp();
      assertThat(RandomWorkload.await(write).outcome(0).queueOffset()).isZero();
      group.elect(1);
      assertThat(RandomWorkload.await(write(group.storage(), "new", "2")).outcome(0).queueOffset())
          .isOne();
      group.compare();
    }
  }

  @Test
  void aWriteWithoutNewsIsAnsweredAfterAWhile() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      Storage storage = group.storage();
      RandomWorkload.await(
          write(storage, "former", "0")); // otherwise the next write might wait for the
      // leader's first chunk
      group.leader().connect(false);
      CompletableFuture<WriteReceipt> write = write(storage, "new", "1");
      group.leader().run(() -> group.member(0).store().follow());
      assertThat(write).isNotDone();
      group.time().advanceMs(3_000);
      assertThatThrownBy(() -> RandomWorkload.await(write))
          .isInstanceOf(StorageException.Unavailable.class);
      group.member(0).connect(true);
      group.elect(1);
      assertThat(RandomWorkload.await(write(group.storage(), "new", "2")).outcome(0).queueOffset())
          .isOne();
      group.compare();
    }
  }

  @Test
  void aReelectedLeaderDoesNotProposeTheFramesOfItsPreviousEpoch() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      RandomWorkload.await(write(group.storage(), "former", "0"));
      group.leader().expect(Fault.REFUSED_LATE);
      CompletableFuture<WriteReceipt> proposed = writeAndAwaitSequencer(group, "1");
      CompletableFuture<WriteReceipt> queued = writeAndAwaitSequencer(group, "2");

      group.elect(0);
      CompletableFuture<WriteReceipt> next = writeAndAwaitSequencer(group, "3");
      group.member(1).catchUp();

      assertThatThrownBy(() -> RandomWorkload.await(proposed))
          .isInstanceOf(StorageException.Fenced.class);
      assertThatThrownBy(() -> RandomWorkload.await(queued))
          .isInstanceOf(StorageException.Fenced.class);
      assertThat(RandomWorkload.await(next).outcome(0).queueOffset()).isZero();
      assertThat(group.compare().messages()).isEqualTo(2);
    }
  }

  @Test
  void aPendingWriteHasAnUnknownOutcomeIfTheFormerLeaderFetchesTheLog() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      RandomWorkload.await(write(group.storage(), "former", "0"));
      ReplicaStore former = group.leader().store();
      group.leader().run(() -> group.leader().connect(false));
      CompletableFuture<WriteReceipt> pending = writeAndAwaitSequencer(group, "1");
      group.elect(1);

      group.member(0).run(() -> former.load(group.leader().store().read(former.end(), 1 << 20)));

      assertThat(former.reads().log().bounds(queue("new")).max()).isOne();
      assertThatThrownBy(() -> RandomWorkload.await(pending))
          .isInstanceOf(StorageException.Unavailable.class);
    }
  }

  /** A checkpoint is a task of the engine thread, which runs the sequencer between two tasks. */
  private static CompletableFuture<WriteReceipt> writeAndAwaitSequencer(
      ReplicaGroupFixture group, String key) {
    CompletableFuture<WriteReceipt> receipt = write(group.storage(), "new", key);
    ReplicaCheckpoint _ = group.leader().store().checkpoint();
    ReplicaCheckpoint _ = group.leader().store().checkpoint();
    return receipt;
  }

  private static boolean leads(ReplicaGroupFixture group) {
    return !write(group.storage(), "probe", "p").isCompletedExceptionally();
  }

  private static QueueId queue(String topic) {
    return new QueueId(topic, 0);
  }

  private static CompletableFuture<WriteReceipt> write(Storage storage, String topic, String key) {
    return storage
        .write(
            WriteBatch.of(
                RandomWorkload.append(queue(topic), 10),
                RandomWorkload.put(key, "v"),
                new Mutation.Delete(RandomWorkload.TABLE, Bytes.utf8("nothing"))))
        .toCompletableFuture();
  }
}
