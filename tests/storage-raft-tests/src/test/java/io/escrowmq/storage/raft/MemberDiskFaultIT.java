package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.Status;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members whose commitlog, Raft log and votes are all on a faulty disk. */
final class MemberDiskFaultIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final int WRITES_IN_FLIGHT = 20;

  @TempDir private Path folder;
  private final List<FaultyDisk> disks =
      List.of(new FaultyDisk(1), new FaultyDisk(2), new FaultyDisk(3));
  private final Map<String, CompletableFuture<WriteReceipt>> writes = new LinkedHashMap<>();

  @Test
  void aPowerCutAfterAFailedSyncAndARestartLosesNeitherEntriesNorTheEpoch() throws IOException {
    try (TestGroup group = start(1, TestGroup.TIMING)) {
      writeAcknowledged(group);
      Storage storage = group.storage();
      disks.getFirst().fail(FaultyDisk.Call.FORCE, 1, FaultyDisk.Repeat.FOREVER);
      assertThat(submit(storage)).failsWithin(TestGroup.AWAIT_TIMEOUT);
      group.stop(0);
      disks.getFirst().heal();
      start(group, 0);
      writeAcknowledged(group);
      long epoch = group.group(0).proposer().orElseThrow().epoch();

      cutPower(group, 0);

      assertOutcomesAreTrue(group);
      assertThat(group.group(0).proposer().orElseThrow().epoch()).isGreaterThan(epoch);
    }
  }

  @Test
  void aPowerCutLosesNothingThatASnapshotHasRemovedFromTheRaftLog() throws IOException {
    var rareSnapshots =
        new GroupSettings.Timing(TestGroup.TIMING.election(), 1 << 30, Duration.ofDays(1));
    try (TestGroup group = start(1, rareSnapshots)) {
      writeAcknowledged(group);
      boolean _ =
          group.await(
              "a snapshot",
              () -> {
                CompletableFuture<Status> saved = new CompletableFuture<>();
                NodeManager.getInstance().get("shard-0", group.peer(0)).snapshot(saved::complete);
                return saved.join().isOk() ? true : null;
              });
      writeAcknowledged(group);

      cutPower(group, 0);

      assertOutcomesAreTrue(group);
    }
  }

  @Test
  void writesInFlightGetTrueOutcomesThroughALeaderChangeAndAPowerCutOfAll() throws IOException {
    try (TestGroup group = start(3, TestGroup.TIMING)) {
      writeAcknowledged(group);
      int leader = group.awaitLeader();
      ShardMember member = group.group(leader).member().orElseThrow();
      Storage former = member.store().storage();
      // A faulty disk's monitor blocks its calls, so no follower can confirm an entry.
      synchronized (disks.get((leader + 1) % 3)) {
        synchronized (disks.get((leader + 2) % 3)) {
          long writesBefore = disks.get(leader).calls(FaultyDisk.Call.WRITE);
          submitMany(former);
          Awaitility.await()
              .atMost(TestGroup.AWAIT_TIMEOUT)
              .until(() ->
                  disks.get(leader).calls(FaultyDisk.Call.WRITE) > writesBefore || !member.leads());
          member.transferLeadership(group.peer((leader + 1) % 3));
        }
      }
      submitMany(former);
      writeAcknowledged(group);
      submitMany(group.storage());

      long restartNanos = cutPower(group, 0, 1, 2);

      var _ = group.store(0);
      assertThat(Duration.ofNanos(System.nanoTime() - restartNanos))
          .as("a restarted member does not vote before the last leader's lease has ended")
          .isGreaterThanOrEqualTo(TestGroup.TIMING.election());
      assertOutcomesAreTrue(group);
      group.awaitIdentical();
    }
  }

  private TestGroup start(int members, GroupSettings.Timing timing) {
    TestGroup group = new TestGroup(folder, FreePorts.find(members), timing, SmallStores::of);
    IntStream.range(0, members).forEach(member -> start(group, member));
    return group;
  }

  private void start(TestGroup group, int member) {
    group.start(member, new StorageContext(TimeSource.system(), disks.get(member)));
  }

  /** Cuts the members' power, and starts them again. Returns the time of the restart. */
  private long cutPower(TestGroup group, int... members) throws IOException {
    IntStream.of(members).forEach(member -> disks.get(member).cutPower());
    for (int member : members) {
      group.stop(member);
      disks.get(member).restorePowerWithoutUnsyncedData();
    }
    long restartNanos = System.nanoTime();
    IntStream.of(members).forEach(member -> start(group, member));
    return restartNanos;
  }

  private CompletableFuture<WriteReceipt> submit(Storage storage) {
    String text = "message " + writes.size();
    Mutation append = new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, text));
    CompletableFuture<WriteReceipt> write =
        storage.write(WriteBatch.of(append)).toCompletableFuture();
    writes.put(text, write);
    return write;
  }

  private void submitMany(Storage storage) {
    for (int i = 0; i < WRITES_IN_FLIGHT; i++) {
      var _ = submit(storage);
    }
  }

  private void writeAcknowledged(TestGroup group) {
    var _ =
        group.await(
            "an acknowledgement", () -> submit(group.storage()).exceptionally(_ -> null).join());
  }

  private void assertOutcomesAreTrue(TestGroup group) {
    writeAcknowledged(group);
    List<String> stored;
    try (MessageBatch batch =
        group
            .store(group.awaitLeader())
            .reads()
            .log()
            .read(QUEUE, 0, new ReadLimits(1000, 1 << 20))) {
      stored = batch.messages().stream().map(SampleMessages::textOf).toList();
    }
    assertThat(stored).doesNotHaveDuplicates();
    writes.forEach((text, write) -> {
      assertThat(write).as(text).isDone();
      if (!write.isCompletedExceptionally()) {
        assertThat(stored.indexOf(text)).as(text).isEqualTo(write.join().outcome(0).queueOffset());
      } else if (!(write.exceptionNow() instanceof StorageException.Unavailable)) {
        assertThat(stored).as("after %s", write.exceptionNow()).doesNotContain(text);
      }
    });
  }
}
