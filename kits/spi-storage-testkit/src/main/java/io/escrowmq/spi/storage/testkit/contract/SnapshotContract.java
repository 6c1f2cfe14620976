package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.spi.storage.copy.StoreComparison;
import io.escrowmq.spi.storage.copy.StoreCopy;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Verifies that a snapshot of a store under write load is a point-in-time state: it contains all
 * batches acknowledged before it, none that started after it, and no partial batch. A snapshot
 * opens as a store of the same engine, and can be copied into any other engine.
 */
public abstract class SnapshotContract extends StorageContract {

  private static final int WRITERS = 3;
  private static final int BATCHES_BEFORE = 20;
  private static final int MAX_BATCHES = 5_000;

  /** A writer releases or discards each hold this many batches after it created the hold. */
  private static final int HELD_BATCHES = 2;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final int[] begun = new int[WRITERS];
  private final int[] acknowledged = new int[WRITERS];

  @AfterEach
  final void closeSnapshots() throws Exception {
    for (AutoCloseable store : opened.reversed()) {
      store.close();
    }
  }

  @Test
  void whoeverMakesNoneSaysSo() {
    assertThat(storage().snapshots().isPresent()).isEqualTo(engine().snapshots());
  }

  @Test
  void underLoadItIsTheStateOfOneMoment() {
    assumeTrue(engine().snapshots(), "the engine has no snapshots");
    CountDownLatch busy = new CountDownLatch(WRITERS * BATCHES_BEFORE);
    AtomicBoolean done = new AtomicBoolean();
    int[] minBatches = new int[WRITERS];
    int[] maxBatches = new int[WRITERS];
    Storage[] taken = new Storage[1];
    ParallelTasks.of(
        WRITERS + 1,
        thread -> {
          if (thread < WRITERS) {
            write(thread, busy, done);
            return;
          }
          busy.await();
          try {
            System.arraycopy(counts(acknowledged), 0, minBatches, 0, WRITERS);
            taken[0] =
                restore("taken", () -> System.arraycopy(counts(begun), 0, maxBatches, 0, WRITERS));
          } finally {
            done.set(true);
          }
        });
    for (int writer = 0; writer < WRITERS; writer++) {
      int batches = batchesOf(taken[0], writer);
      assertThat(batches)
          .as("batches of writer %s", writer)
          .isBetween(minBatches[writer], maxBatches[writer]);
      checkHistory(taken[0], writer, batches);
    }
    assertThat(taken[0].maintenance().verify().records()).isPositive();
  }

  @Test
  void itGoesOnByItselfOnThisEngineAndOnAnother() {
    assumeTrue(engine().snapshots(), "the engine has no snapshots");
    append(ORDERS, "before");
    hold(id(1), ORDERS, "open");
    hold(id(2), ORDERS, "decided");
    apply(new Mutation.Discard(id(2)));
    put("k", "before");
    Storage copy =
        restore(
            "copy",
            () -> {
              append(ORDERS, "meanwhile");
              apply(new Mutation.Discard(id(1)));
              put("k", "meanwhile");
            });
    append(ORDERS, "later");
    assertThat(texts(readAll(copy, ORDERS))).containsExactly("before");
    assertThat(copy.escrow().status(id(1))).isEqualTo(HoldStatus.HELD);
    assertThat(copy.escrow().status(id(2)).state()).isEqualTo(HoldStatus.State.DISCARDED);
    assertThat(copy.tables().get(TABLE, Bytes.utf8("k")).orElseThrow().value())
        .isEqualTo(Bytes.utf8("before"));

    InMemoryStorage other = model(UnaryOperator.identity());
    opened.add(other);
    new StoreCopy(copy, other, CopyListener.NONE).run("the copy");
    assertThat(new StoreComparison(copy, other, CopyListener.NONE).run().holds()).isEqualTo(1);

    var _ = await(copy.write(WriteBatch.of(new Mutation.Release(id(1)))));
    assertThat(texts(readAll(copy, ORDERS))).containsExactly("before", "open");
    assertThat(texts(ORDERS)).containsExactly("before", "meanwhile", "later");
  }

  @Test
  void itIsWholeWhileOldMessagesAreForgotten() {
    assumeTrue(engine().snapshots(), "the engine has no snapshots");
    hold(id(1), PAYMENTS, "held for long");
    appendSized(ORDERS, 40, 16 * 1024);
    time().advance(Duration.ofDays(4));
    append(ORDERS, "young");
    Storage[] taken = new Storage[1];
    ParallelTasks.of(
        2,
        thread -> {
          if (thread == 0) {
            storage().maintenance().retain();
          } else {
            taken[0] = restore("taken", () -> {});
          }
        });
    assertThat(taken[0].log().bounds(ORDERS).max()).isEqualTo(41);
    List<Message> messages = readAll(taken[0], ORDERS);
    assertThat(SampleMessages.textOf(messages.getLast())).isEqualTo("young");
    assertThat(taken[0].escrow().get(id(1)).orElseThrow().message())
        .extracting(SampleMessages::textOf)
        .isEqualTo("held for long");
    assertThat(taken[0].maintenance().verify().records()).isPositive();
  }

  /**
   * Writes batches that each contain two messages, a hold, a decision about an earlier hold, and a
   * row with the writer's number of batches so far.
   */
  private void write(int writer, CountDownLatch busy, AtomicBoolean done) {
    for (int batch = 0; batch < MAX_BATCHES && !done.get(); batch++) {
      String text = writer + "." + batch;
      List<Mutation> mutations = new ArrayList<>();
      mutations.add(appendOf(ORDERS, text));
      mutations.add(holdOf(idOf(writer, batch), ORDERS_1, text));
      int decided = batch - HELD_BATCHES;
      if (decided >= 0) {
        HoldId id = idOf(writer, decided);
        mutations.add(decided % 2 == 0 ? new Mutation.Release(id) : new Mutation.Discard(id));
      }
      mutations.add(putOf("writer " + writer, Integer.toString(batch + 1)));
      mutations.add(appendOf(PAYMENTS, text));
      count(begun, writer);
      apply(mutations.toArray(Mutation[]::new));
      count(acknowledged, writer);
      busy.countDown();
    }
  }

  private void checkHistory(Storage taken, int writer, int batches) {
    List<String> all = IntStream.range(0, batches).mapToObj(i -> writer + "." + i).toList();
    assertThat(textsOf(writer, taken, ORDERS)).isEqualTo(all);
    assertThat(textsOf(writer, taken, PAYMENTS)).isEqualTo(all);
    int decided = Math.max(batches - HELD_BATCHES, 0);
    assertThat(textsOf(writer, taken, ORDERS_1))
        .isEqualTo(
            IntStream.range(0, decided)
                .filter(i -> i % 2 == 0)
                .mapToObj(i -> writer + "." + i)
                .toList());
    for (int batch = Math.max(decided - 10, 0); batch <= batches; batch++) {
      assertThat(taken.escrow().status(idOf(writer, batch)).state())
          .as("hold %s of %s, of which %s are decided", batch, batches, decided)
          .isEqualTo(expected(batch, decided, batches));
    }
  }

  private static HoldStatus.State expected(int batch, int decided, int batches) {
    if (batch >= batches) {
      return HoldStatus.State.UNKNOWN;
    }
    if (batch >= decided) {
      return HoldStatus.State.HELD;
    }
    return batch % 2 == 0 ? HoldStatus.State.RELEASED : HoldStatus.State.DISCARDED;
  }

  private static int batchesOf(Storage taken, int writer) {
    return taken
        .tables()
        .get(TABLE, Bytes.utf8("writer " + writer))
        .map(row -> Integer.parseInt(row.value().asUtf8()))
        .orElse(0);
  }

  private static HoldId idOf(int writer, int batch) {
    return id(1 + batch * (long) WRITERS + writer);
  }

  private static List<String> textsOf(int writer, Storage store, QueueId queue) {
    return texts(readAll(store, queue)).stream()
        .filter(text -> text.startsWith(writer + "."))
        .toList();
  }

  private static void count(int[] counters, int writer) {
    synchronized (counters) {
      counters[writer]++;
    }
  }

  private static int[] counts(int[] counters) {
    synchronized (counters) {
      return counters.clone();
    }
  }

  /**
   * Returns a store restored from a snapshot, which must not contain any change made by {@code
   * afterSnapshot}.
   */
  private Storage restore(String name, Runnable afterSnapshot) {
    return switch (storage().snapshots().orElseThrow()) {
      case Snapshots.OfFiles files -> opened(files, name, afterSnapshot);
      case Snapshots.OfReads reads ->
          reads.read(view -> {
            afterSnapshot.run();
            return copied(view, name);
          });
    };
  }

  private Storage opened(Snapshots.OfFiles files, String name, Runnable afterSnapshot) {
    Path snapshot = scratch(name + "-snapshot");
    try {
      Set<Path> links = files.write(snapshot);
      afterSnapshot.run();
      assertThat(links).allSatisfy(link -> assertThat(link).startsWith(snapshot).exists());
      StoreImage.copyTree(snapshot, Files.createDirectories(scratch(name)));
    } catch (IOException e) {
      throw new AssertionError("cannot restore the snapshot in " + snapshot, e);
    }
    return fixtureIn(name).open();
  }

  private Storage copied(StoreReads view, String name) {
    Storage target = fixtureIn(name).open();
    new StoreCopy(view, target, CopyListener.NONE).run("a snapshot");
    var _ = new StoreComparison(view, target, CopyListener.NONE).run();
    CopyMark.clear(target);
    return target;
  }

  private StorageFixture fixtureIn(String name) {
    StorageFixture restored = new StorageFixture(engine(), scratch(name)).clock(time());
    opened.add(restored);
    return restored;
  }
}
