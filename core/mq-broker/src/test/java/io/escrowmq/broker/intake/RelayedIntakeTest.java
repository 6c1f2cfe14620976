package io.escrowmq.broker.intake;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.InMemoryStorageProvider;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Between two databases nothing is lost and nothing comes twice, wherever the relay dies. */
class RelayedIntakeTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration REMOVAL = Duration.ofMillis(3);

  @TempDir Path directory;

  private final Applications applications = new Applications();
  private final Map<String, OptionalLong> sources = new HashMap<>();
  private Storage storage;

  @BeforeEach
  void open() {
    storage =
        new InMemoryStorageProvider()
            .open(StorageSettings.defaults(directory), StorageContext.system());
  }

  @AfterEach
  void close() {
    storage.close();
  }

  @Test
  void rowsThatAreMessagesAlreadyAreRemovedBeforeAnythingElseIsRead() {
    applications.enqueue(1L, 2L, 3L);
    // Dies between the two databases.
    RelayedIntake first = started();
    assertThat(first.read(2, 1000)).hasSize(2);
    assertThat(move(first, List.of(1L, 2L))).isTrue();

    RelayedIntake second = started();

    assertThat(second.read(10, 1000)).extracting(IntakeRow::id).containsExactly(3L);
    assertThat(move(second, List.of(3L))).isTrue();
    assertThat(started().read(10, 1000)).isEmpty();
    assertThat(texts()).containsExactly("1", "2", "3");
  }

  @Test
  void movedRowsAreRemovedWithinThePauseBeforeTheNextLook() {
    applications.enqueue(1L, 2L);
    RelayedIntake relay = started();
    assertThat(relay.read(1, 1000)).hasSize(1);
    assertThat(move(relay, List.of(1L))).isTrue();

    relay.await(Duration.ofMillis(20), false);

    assertThat(applications.rows).containsOnlyKeys(2L);
    assertThat(applications.paused).isEqualTo(Duration.ofMillis(20).minus(REMOVAL));
  }

  @Test
  void aNewRowWithAnIdThatWasMovedIsNotRemoved() {
    applications.enqueue(1L, 2L);
    RelayedIntake first = started();
    assertThat(first.read(10, 1000)).hasSize(2);
    assertThat(move(first, List.of(1L, 2L))).isTrue();
    // A replica takes over: it has row 2 still, never had row 1, and gives that id now.
    applications.nowMs++;
    applications.enqueue(1L);

    RelayedIntake second = started();

    assertThat(second.read(10, 1000)).extracting(IntakeRow::id).containsExactly(1L);
    assertThat(applications.rows).containsOnlyKeys(1L);
  }

  @Test
  void aNewRowWithAnOldIdHasAKeyOfItsOwn() {
    long nowMs = 1_800_000_000_123L;
    assertThat(IntakeRowConverter.uniqueKey(7, row(5, nowMs)))
        .isEqualTo("00000000000000071A3185C507B00005");
    assertThat(IntakeRowConverter.uniqueKey(7, row(5, nowMs + 1)))
        .isEqualTo("00000000000000071A3185C507C00005");
    assertThat(IntakeRowConverter.uniqueKey(7, row(5 + (1L << 40), nowMs))).endsWith("507B00005");
  }

  private static IntakeRow row(long id, long enqueuedAtMs) {
    return new IntakeRow(id, "orders", "", 0, enqueuedAtMs, Map.of(), ByteBuffer.allocate(1), "");
  }

  @Test
  void aBatchOfAnEarlierLookIsRefused() {
    applications.enqueue(1L, 2L);
    RelayedIntake late = started();
    assertThat(late.read(10, 1000)).hasSize(2);
    RelayedIntake other = started();
    assertThat(other.read(10, 1000)).hasSize(2);
    assertThat(move(other, List.of(1L, 2L))).isTrue();

    assertThat(move(late, List.of(1L, 2L))).isFalse();
    assertThat(texts()).containsExactly("1", "2");
  }

  @Test
  void anythingMayFailAtAnyTime() {
    long seed = RandomBytesSource.system().bytes(1)[0];
    System.out.println("RelayedIntakeTest seed " + seed);
    Random random = new Random(seed);
    long next = 1;
    RelayedIntake relay = started();
    for (int step = 0; step < 2000; step++) {
      for (int i = random.nextInt(4); i > 0; i--) {
        applications.enqueue(next++);
      }
      applications.fails = random.nextInt(5) == 0;
      if (random.nextInt(10) == 0) {
        applications.fails = false;
        relay = started();
      }
      step(relay, random);
    }
    applications.fails = false;
    RelayedIntake last = started();
    List<Long> rest = last.read(1000, 1000).stream().map(IntakeRow::id).toList();
    assertThat(rest.isEmpty() || move(last, rest)).isTrue();
    assertThat(started().read(10, 1000)).isEmpty();
    assertThat(texts()).as("seed " + seed).doesNotHaveDuplicates().hasSize((int) next - 1);
    assertThat(kinds()).isEmpty();
  }

  private void step(RelayedIntake relay, Random random) {
    try {
      List<Long> ids = relay.read(1000, 1000).stream().map(IntakeRow::id).toList();
      if (!ids.isEmpty() && random.nextInt(8) > 0) {
        boolean _ = move(relay, ids);
      }
      if (random.nextBoolean()) {
        relay.await(Duration.ZERO, false);
      }
    } catch (StorageException.Unavailable e) {
      // As its database: it is looked at again.
      assertThat(applications.fails).isTrue();
    }
  }

  @Test
  void aStoreKeepsItsName() {
    String name = RelayedIntake.nameOf(storage, () -> "first");
    assertThat(RelayedIntake.nameOf(storage, () -> "second")).isEqualTo(name).isNotBlank();
  }

  @Test
  void aCopyKeepsItsRowsWhileTheOriginalIsConfigured() {
    Applications copy = new Applications();
    copy.enqueue(1L);
    applications.nowMs++;
    moveAndMark(1);

    assertThatThrownBy(() -> started("south", copy).read(10, 1000))
        .hasMessageContaining("same source as that of intake north");
    assertThat(kinds()).containsExactly(RecoveryKind.COPY_REFUSED);
    sources.remove("north");
    assertThat(started("south", copy).read(10, 1000)).hasSize(1);
  }

  @Test
  void aDatabaseThatWentBackIsReportedOnceAndKeepsARowWithAReusedId() {
    moveAndMark(1);
    int backup = applications.mark;
    applications.nowMs = 10;
    moveAndMark(2);
    assertThat(kinds()).isEmpty();

    applications.mark = backup;
    applications.nowMs = 9; // the new primary's clock is behind
    moveAndMark(2);
    moveAndMark(3);

    assertThat(texts()).containsExactly("1", "2", "2", "3");
    assertThat(kinds()).containsExactly(RecoveryKind.SENDER_REWOUND);
  }

  @Test
  void aStoreThatWentBackIsReported() {
    moveAndMark(1);
    List<TableRow> backup = TableScan.all(storage.tables(), RelayedIntake.TABLE);
    moveAndMark(2);
    backup.forEach(row ->
        StoreWrites.atomic(storage, new Mutation.Put(RelayedIntake.TABLE, row.key(), row.value())));

    moveAndMark(3);

    assertThat(kinds()).containsExactly(RecoveryKind.BROKER_REWOUND);
  }

  private void moveAndMark(long id) {
    applications.enqueue(id);
    RelayedIntake relay = started();
    assertThat(relay.read(10, 1000)).hasSize(1);
    assertThat(move(relay, List.of(id))).isTrue();
    applications.time.advanceMs(1_000);
    assertThat(relay.read(10, 1000)).isEmpty();
  }

  private List<RecoveryKind> kinds() {
    return recovery().reports().stream().map(it -> it.kind()).toList();
  }

  private RecoveryLog recovery() {
    return new RecoveryLog(
        storage,
        PeerShards.none(),
        new StoredAuditLog(storage, applications.time, 1),
        applications.time);
  }

  private RelayedIntake started() {
    return started("north", applications);
  }

  private RelayedIntake started(String name, Applications table) {
    IntakeSourceGuard guard =
        new IntakeSourceGuard(name, sources, table, storage, recovery(), table.time);
    RelayedIntake relay = new RelayedIntake(storage, table, guard, table.time);
    assertThat(relay.check()).isEqualTo(7);
    return relay;
  }

  private boolean move(RelayedIntake relay, List<Long> ids) {
    WriteBatch.Builder batch = WriteBatch.builder();
    ids.forEach(
        id -> batch.add(new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, "" + id))));
    MovedRows rows = new MovedRows(ids, applications.nowMs);
    return relay.move(batch.build(), rows).toCompletableFuture().join().applied();
  }

  private List<String> texts() {
    try (var batch = storage.log().read(QUEUE, 0, new ReadLimits(100_000, 1 << 26))) {
      return batch.messages().stream().map(SampleMessages::textOf).toList();
    }
  }

  /** A database that sometimes does not answer. */
  private static final class Applications implements ForeignIntake {
    private final TreeMap<Long, Long> rows = new TreeMap<>();
    private final ManualTimeSource time = new ManualTimeSource();
    private Duration paused = Duration.ZERO;
    private long nowMs = 1;
    private boolean fails;
    private int mark;

    void enqueue(Long... ids) {
      for (Long id : ids) {
        rows.put(id, nowMs);
      }
    }

    @Override
    public long check() {
      return 7;
    }

    @Override
    public List<IntakeRow> read(int maxRows, long maxBytes) {
      answer();
      return rows.entrySet().stream()
          .limit(maxRows)
          .map(row -> row(row.getKey(), row.getValue()))
          .toList();
    }

    @Override
    public void remove(MovedRows moved) {
      answer();
      time.advance(REMOVAL);
      rows.entrySet()
          .removeIf(
              row -> moved.ids().contains(row.getKey()) && row.getValue() <= moved.newestMs());
    }

    @Override
    public void removeExactly(MovedRows moved, List<Long> enqueuedAtMs) {
      answer();
      time.advance(REMOVAL);
      for (int i = 0; i < enqueuedAtMs.size(); i++) {
        rows.remove(moved.ids().get(i), enqueuedAtMs.get(i));
      }
    }

    @Override
    public OptionalInt mark() {
      return OptionalInt.of(mark);
    }

    @Override
    public boolean advanceMark(int from, int to) {
      mark = to;
      answer();
      return true;
    }

    private void answer() {
      if (fails) {
        throw new StorageException.Unavailable(
            StorageException.Kind.RETRIABLE, "the database is away", "Wait.");
      }
    }

    @Override
    public void reject(IntakeRow row, String reason) {
      rows.remove(row.id());
    }

    @Override
    public void await(Duration atMost, boolean idle) {
      paused = paused.plus(atMost);
    }

    @Override
    public IntakeFigures figures() {
      return IntakeFigures.NONE;
    }

    @Override
    public void close() {}
  }
}
