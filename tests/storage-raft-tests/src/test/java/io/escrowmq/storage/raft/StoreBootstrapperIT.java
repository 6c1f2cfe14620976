package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One member starts with existing data. The others copy it, and no other member may start with its
 * own data.
 */
@Tag("campaign")
final class StoreBootstrapperIT {

  private static final QueueId QUEUE = Traffic.QUEUE;
  private static final int MESSAGES = 60; // several segments

  @TempDir private Path folder;

  private TestGroup members() {
    return new TestGroup(folder, FreePorts.find(3), TestGroup.TIMING, SmallStores::of);
  }

  private static Storage single(TestGroup group, int member) {
    return new CommitLogStorageProvider()
        .open(group.settings(member).store(), StorageContext.system());
  }

  private static void fill(Storage store) {
    for (int i = 0; i < MESSAGES; i++) {
      assertThat(
              store
                  .write(
                      WriteBatch.of(
                          new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, 20_000)),
                          new Mutation.Hold(
                              new HoldId(7, i),
                              QUEUE,
                              SampleMessages.message(QUEUE, "held " + i),
                              HoldKind.TRANSACTION,
                              i,
                              Bytes.EMPTY)))
                  .toCompletableFuture())
          .succeedsWithin(TestGroup.AWAIT_TIMEOUT);
    }
  }

  @Test
  void theStoreOfASingleServerBecomesEverybodys() {
    try (TestGroup group = members()) {
      try (Storage store = single(group, 1)) {
        fill(store);
      }
      group.startAll();
      assertThat(group.awaitLeader()).isEqualTo(1);
      Traffic.write(group, 0);
      group.awaitEqual();
      ReplicaComparison.check(IntStream.range(0, 3).mapToObj(group::store).toList());
      assertThat(group.store(0).reads().log().bounds(QUEUE).size()).isGreaterThan(MESSAGES);

      // The group now behaves like any other, including the member that brought the data.
      group.stop(1);
      Traffic.write(group, 1);
      group.start(1);
      group.lead(1);
      Traffic.write(group, 2);
      group.awaitEqual();
      ReplicaComparison.check(IntStream.range(0, 3).mapToObj(group::store).toList());
    }
  }

  @Test
  void onlyOneMemberBringsData() throws Exception {
    try (TestGroup group = members()) {
      for (int member = 0; member < 2; member++) {
        try (Storage store = single(group, member)) {
          fill(store);
        }
      }
      group.startAll();
      for (int member = 0; member < 2; member++) {
        int each = member;
        Exception refusal =
            group.await("a refusal", () -> group.group(each).failure().orElse(null));
        assertThat(refusal).hasMessageContaining("also has data");
      }
      assertThat(IntStream.range(0, 3).mapToObj(it -> group.group(it).proposer()))
          .containsOnly(Optional.empty());

      // Apply the remedy that the error message gives.
      group.stop(1);
      group.loseDisk(1);
      group.start(1);
      group.awaitEqual();
      assertThat(group.store(2).reads().log().bounds(QUEUE).size()).isEqualTo(MESSAGES);
    }
  }

  @Test
  void aStoreThatWasNotCopiedWholeIsRefused() {
    try (TestGroup group = members()) {
      try (Storage store = single(group, 0)) {
        CopyMark.set(store, "another store");
      }
      group.startAll();
      Exception refusal = group.await("a refusal", () -> group.group(0).failure().orElse(null));
      assertThat(refusal).hasMessageContaining("only part of another store");
      assertThat(group.group(1).member()).isEmpty();
    }
  }
}
