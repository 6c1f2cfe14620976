package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_BODY;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_DECISION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_HOLD;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_ROW;
import static io.escrowmq.storage.ignite.TestStore.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.TransactionOptions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A restarted node of Ignite 3.1 discards the committed rows of a transaction that was open during
 * its last checkpoint (IGNITE-25665). Control transactions show when that has happened.
 */
@Tag("ignite")
class NodeRestartIT {

  private static final int ROUNDS = 4;
  private static final int MESSAGES_PER_GROUP = 50;
  private static final int CONTROL_ROWS = 300;

  /** Spans several checkpoints. */
  private static final long LOAD_MS = 4_000;

  private int groups;

  @Test
  void groupsThatWereOpenDuringACheckpointSurviveARestart(@TempDir Path directory) {
    try (DevIgnite ignite =
        DevIgnite.start(1, "storage.engines.aipersist.checkpoint.intervalMillis = 1000")) {
      TestStore store =
          new TestStore(
                  StorageSettings.defaults(directory).withOptions(ignite.engineOptions("restarts")))
              .with("partitions", "1")
              .with("write-deadline-ms", "60000")
              .with("retention-interval-ms", "0");
      // The store stays open and unread, because an early read repairs the affected rows.
      try (Storage storage = store.open();
          IgniteConnection control = new IgniteConnection(store.options())) {
        for (int round = 0; round < ROUNDS; round++) {
          writeDuringControlTransaction(storage, control, round);
          ignite.kill(0);
          TestStore.awaitHealth(storage, health -> !health.writable());
          ignite.restart(0);
          TestStore.awaitHealth(storage, StorageHealth::writable);
        }
        awaitLossOfControlRows(control);
      }

      Map<IgniteTable, Integer> counts = new EnumMap<>(IgniteTable.class);
      store.rows().forEach((table, rows) -> counts.put(table, rows.size()));
      assertThat(counts)
          .containsAllEntriesOf(
              Map.of(
                  MQ_MESSAGE,
                  groups * (MESSAGES_PER_GROUP + 1) - 1,
                  MQ_HOLD,
                  1,
                  MQ_DECISION,
                  groups - 1,
                  MQ_ROW,
                  groups + 1));
    }
  }

  private void writeDuringControlTransaction(Storage storage, IgniteConnection control, int round) {
    List<Tuple> rows =
        LongStream.range(0, CONTROL_ROWS)
            .mapToObj(id -> controlKey(round, id).set("body", new byte[0]))
            .toList();
    boolean _ =
        control.inTransaction(
            new TransactionOptions(),
            transaction -> {
              control.view(MQ_BODY).upsertAll(transaction, rows);
              long endMs = TimeSource.system().steadyMs() + LOAD_MS;
              while (TimeSource.system().steadyMs() < endMs) {
                writeGroup(storage);
              }
              transaction.commit();
              return true;
            });
  }

  /** Adds messages, a hold and two rows, and removes the hold and one row of the previous group. */
  private void writeGroup(Storage storage) {
    Message message = new MessageBuilder().queue(QUEUE).build();
    List<Mutation> group =
        new ArrayList<>(
            Collections.nCopies(MESSAGES_PER_GROUP, new Mutation.Append(QUEUE, message)));
    int previous = groups++;
    group.add(
        new Mutation.Hold(new HoldId(1, groups), QUEUE, message, HoldKind.DELAY, 1, Bytes.EMPTY));
    group.add(new Mutation.Put("kept", Bytes.utf8("k" + groups), Bytes.EMPTY));
    group.add(new Mutation.Put("deleted", Bytes.utf8("k" + groups), Bytes.EMPTY));
    if (previous > 0) {
      group.add(new Mutation.Release(new HoldId(1, previous)));
      group.add(new Mutation.Delete("deleted", Bytes.utf8("k" + previous)));
    }
    storage.write(WriteBatch.of(group.toArray(Mutation[]::new))).toCompletableFuture().join();
  }

  /** Ignite remembers the outcome of a transaction for about a minute. Each poll reads new rows. */
  private static void awaitLossOfControlRows(IgniteConnection control) {
    AtomicLong nextId = new AtomicLong();
    Awaitility.await("the loss of a committed control row")
        .pollInterval(Duration.ofSeconds(1))
        .atMost(Duration.ofSeconds(CONTROL_ROWS))
        .until(() -> {
          long id = nextId.getAndIncrement();
          return IntStream.range(0, ROUNDS)
              .anyMatch(round -> control.view(MQ_BODY).get(null, controlKey(round, id)) == null);
        });
  }

  private static Tuple controlKey(int round, long id) {
    return MQ_BODY.key("control" + round, id);
  }
}
