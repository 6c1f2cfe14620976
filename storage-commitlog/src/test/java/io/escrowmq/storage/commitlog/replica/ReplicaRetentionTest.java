package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.ReadersThatKeepUp;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.commitlog.CommitLogEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that all members expire the same data as the leader, at the same log position. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ReplicaRetentionTest {

  private static final HoldId HELD = new HoldId(7, 7);
  private static final HoldId DECIDED = new HoldId(8, 8);
  private static final int MESSAGES = 60;
  private static final int MESSAGE_BYTES = 20_000;

  @TempDir Path directory;

  @Test
  void membersForgetTheSame() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 3)) {
      fill(group);
      group.time().advance(Duration.ofHours(2));
      new RandomWorkload(1).write(group.storage(), 20);
      group.compare();

      retain(group, 1);
      assertThat(firstPosition(group, 1)).as("only the leader decides").isZero();
      retain(group, 0);
      QueueBounds bounds = group.storage().log().bounds(RandomWorkload.ORDERS);
      assertThat(bounds.min()).isPositive();
      assertThat(firstPosition(group, 0)).isPositive();
      group.compare();
      for (int member = 1; member < 3; member++) {
        assertThat(group.member(member).store().reads().log().bounds(RandomWorkload.ORDERS))
            .isEqualTo(bounds);
        retain(group, member);
        assertThat(firstPosition(group, member)).isEqualTo(firstPosition(group, 0));
        assertThat(group.member(member).store().reads().escrow().get(HELD)).isPresent();
      }
      group.restart(2);
      group.elect(2);
      assertThat(group.storage().escrow().status(HELD)).isEqualTo(HoldStatus.HELD);
      new RandomWorkload(2).write(group.storage(), 20);
      group.compare();
    }
  }

  @Test
  void decisionsAreForgottenEverywhere() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      fill(group);
      RandomWorkload.write(group.storage(), hold(DECIDED), new Mutation.Release(DECIDED));
      group.member(0).run(() -> group.member(0).store().checkpoint());
      group.member(1).catchUp();
      group.member(1).run(() -> group.member(1).store().checkpoint());
      group.time().advance(Duration.ofDays(8));
      retain(group, 0);
      long end = group.member(0).store().end();
      retain(group, 0);
      assertThat(group.member(0).store().end()).as("nothing more to say").isEqualTo(end);
      group.compare();
      group.restart(1);
      group.elect(1);
      retain(group, 1);
      assertThat(group.storage().escrow().status(DECIDED)).isEqualTo(HoldStatus.UNKNOWN);
      assertThat(RandomWorkload.write(group.storage(), hold(DECIDED)).outcome(0).result())
          .isEqualTo(Outcome.Result.APPLIED);
      group.compare();
    }
  }

  @Test
  void readersOfAnEarlierTermDoNotLiftTheGuard() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      fill(group);
      RandomWorkload.write(group.storage(), RetentionGuard.require("test"));
      var _ = group.member(0).termStorage().maintenance().readBy(new ReadersThatKeepUp());
      group.elect(1);
      group.elect(0);
      retain(group, 0);
      group.time().advance(Duration.ofHours(2));
      new RandomWorkload(1).write(group.storage(), 20);
      retain(group, 0);
      assertThat(firstPosition(group, 0)).isZero();

      var _ = group.member(0).termStorage().maintenance().readBy(new ReadersThatKeepUp());
      retain(group, 0);
      assertThat(firstPosition(group, 0)).isPositive();
    }
  }

  /** Like a crash, a snapshot keeps the views only as of their last completed checkpoint. */
  @Test
  void segmentsAndRaftEntriesAreGivenUpOnlyAfterACompletedCheckpoint() throws IOException {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 1)) {
      for (int i = 0; i < 6; i++) {
        RandomWorkload.write(
            group.storage(), RandomWorkload.append(RandomWorkload.ORDERS, 100_000));
      }
      group.time().advance(Duration.ofHours(2));
      RandomWorkload.write(group.storage(), RandomWorkload.append(RandomWorkload.ORDERS, 200_000));
      retain(group, 0);
      assertThat(checkpointAfterCrash(group, "retained").first()).isPositive();

      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      long end = group.leader().store().checkpoint().end();
      assertThat(checkpointAfterCrash(group, "checkpointed").end()).isEqualTo(end);
    }
  }

  @Test
  void aRestartedFollowerSkipsTheEntriesOfSegmentsThatItHasDeleted() throws IOException {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      group.member(1).connect(false);
      for (int i = 0; i < 6; i++) {
        RandomWorkload.write(
            group.storage(), RandomWorkload.append(RandomWorkload.ORDERS, 100_000));
      }
      group.time().advance(Duration.ofHours(2));
      retain(group, 0);
      // The follower applies all entries within one checkpoint interval.
      group.restart(1);
      try (ReplicaStore crashed = openAfterCrash(group, 1, "follower")) {
        long applied = crashed.lastCheckpoint().entry().index();
        assertThat(applied).isZero();
        crashed.storage().maintenance().retain();
        assertThat(crashed.first()).isPositive();
        new RandomWorkload(1).write(group.storage(), 20);
        for (InMemoryRaftLog.Entry entry : group.entries().after(applied)) {
          var _ = crashed.apply(entry.id(), entry.piece());
        }
        ReplicaGroupFixture.compare(group.leader().store(), crashed);
      }
    }
  }

  private ReplicaCheckpoint checkpointAfterCrash(ReplicaGroupFixture group, String name)
      throws IOException {
    try (ReplicaStore crashed = openAfterCrash(group, 0, name)) {
      return crashed.lastCheckpoint();
    }
  }

  private ReplicaStore openAfterCrash(ReplicaGroupFixture group, int member, String name)
      throws IOException {
    Path copy = directory.resolve(name);
    var _ = group.member(member).store().snapshots().write(copy);
    return ReplicaStore.open(
        StorageSettings.defaults(copy).withOptions(new CommitLogEngine().options(copy)),
        group.context());
  }

  private static void fill(ReplicaGroupFixture group) {
    RandomWorkload.write(group.storage(), hold(HELD));
    for (int i = 0; i < MESSAGES; i++) {
      RandomWorkload.write(
          group.storage(), RandomWorkload.append(RandomWorkload.ORDERS, MESSAGE_BYTES));
    }
  }

  private static Mutation hold(HoldId id) {
    return new Mutation.Hold(
        id,
        RandomWorkload.ORDERS,
        SampleMessages.message(RandomWorkload.ORDERS, "held"),
        HoldKind.TRANSACTION,
        5,
        Bytes.EMPTY);
  }

  private static void retain(ReplicaGroupFixture group, int member) {
    group.member(member).store().storage().maintenance().retain();
  }

  private static long firstPosition(ReplicaGroupFixture group, int member) {
    return SegmentFiles.firstPosition(group.directory(member));
  }
}
