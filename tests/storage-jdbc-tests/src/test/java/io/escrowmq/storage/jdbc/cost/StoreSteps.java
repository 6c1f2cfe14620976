package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Ages the tables of a store through the storage SPI, and measures each call of that SPI. */
final class StoreSteps {
  /** The driver and PostgreSQL switch to a cached generic plan after five calls each. */
  private static final int REPEATS = 12;

  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final QueueId EMPTIED = new QueueId("emptied", 0);
  private static final QueueId TRIMMED = new QueueId("trimmed", 0);
  private static final long MIDNIGHT_MS = ManualTimeSource.START_MS + 86_400_000;
  private static final int EXPIRING = 5;
  private static final int PAGE = 5;

  private final CostRun run;
  private final AgedStore store;
  private long ids;
  private long filledAtMs;

  StoreSteps(CostRun run, AgedStore store) {
    this.run = run;
    this.store = store;
  }

  /** Passes rows through every table, and leaves the tables empty. */
  void passRetentionPeriod() {
    long first = ids;
    store.writeEach(run.rows(), n -> List.of(hold(EMPTIED, HoldKind.TRANSACTION), put("gone", n)));
    store.writeEach(
        run.rows(),
        n -> List.of(new Mutation.Release(id(first + n)), new Mutation.Delete("gone", key(n))));
    store.time().advance(AgedStore.RETENTION.plusMinutes(1));
    storage().maintenance().retain();
    assertThat(storage().maintenance().statistics()).containsEntry("visible-messages", 0L);
  }

  /** Lets the sessions plan their statements while the tables are empty. */
  void cachePlans() {
    for (int i = 0; i < REPEATS; i++) {
      writeOfEachKind();
      readHolds();
    }
    store.time().advance(AgedStore.RETENTION.plusMinutes(1));
    storage().maintenance().retain();
  }

  void fill() {
    store.writeEach(EXPIRING, _ -> transaction());
    store.time().advance(Duration.ofMinutes(1));
    filledAtMs = store.time().nowMs();
    store.writeEach(run.rows(), _ -> transaction());
    store.writeEach(run.rows(), n -> List.of(hold(ORDERS, HoldKind.DELAY), put("kept", n)));
    store.writeEach(
        run.rows() / 5, n -> List.of(new Mutation.Restore.Begin(new QueueId("device", n), 1)));
  }

  void measure() throws Exception {
    run.measure("expire a few rows", this::expire);
    repeat("write", this::writeOfEachKind);
    run.measure("delete trimmed messages", () -> storage().maintenance().retain());
    repeat("read holds", this::readHolds);
    run.measureEachCall("page through one delivery time", this::readDue);
    repeat("list holds", () -> listHolds(HoldKind.DELAY));
    repeat("list transactions", () -> listHolds(HoldKind.TRANSACTION));
    if (run.condition() == CostRun.Condition.SNAPSHOT) {
      run.allowGrowth(
          "list transactions",
          "from mq_hold",
          "passes the decided holds that the snapshot retains, whose ids are random");
    }
    repeat("list a rare kind of holds", () -> listHolds(HoldKind.MEMBER));
    repeat(
        "list decisions",
        () -> assertThat(storage().escrow().decided(Optional.of(id(7)), PAGE)).hasSize(PAGE));
    repeat("read messages", this::readMessages);
    repeat("search", this::search);
    repeat("read rows", this::readRows);
    run.measure("list tables", () -> assertThat(storage().tables().names()).contains("kept"));
    run.measureEachCall(
        "verify", () -> assertThat(storage().maintenance().verify().records()).isPositive());
    run.allowGrowth(
        "list tables",
        "table_name >",
        "passes the deleted rows that a snapshot retains; only copies list tables");
    run.measure("begin a backup", this::beginBackup);
    run.allowGrowth(
        "begin a backup",
        "select",
        "loads all queues and counts all holds, which the backup then reads");
    measureStart("start", Map.of());
    if (store.isPostgres()) {
      measureSweep();
      measureBuckets();
    }
  }

  private void repeat(String name, CostRun.Step step) throws Exception {
    run.measure(
        name,
        () -> {
          for (int i = 0; i < REPEATS; i++) {
            step.run();
          }
        });
  }

  private void expire() {
    store
        .time()
        .advanceMs(filledAtMs + AgedStore.RETENTION.toMillis() - 30_000 - store.time().nowMs());
    storage().maintenance().retain();
    assertThat(storage().log().bounds(ORDERS).min()).isEqualTo(EXPIRING);
  }

  private void writeOfEachKind() {
    Mutation.Hold released = hold(TRIMMED, HoldKind.TRANSACTION);
    Mutation.Hold parked = hold(TRIMMED, HoldKind.TRANSACTION);
    store.write(
        released,
        parked,
        new Mutation.Require("kept", key(-ids), Mutation.Require.ABSENT),
        put("kept", -ids));
    store.write(
        new Mutation.Reschedule(parked.id(), HoldKind.PARKED, Mutation.Hold.NEVER, Bytes.EMPTY),
        put("kept", -ids));
    store.write(
        new Mutation.Release(released.id()),
        new Mutation.Discard(parked.id()),
        new Mutation.Delete("kept", key(-ids)));
    Mutation changed = new Mutation.Require("kept", key(900), Long.MAX_VALUE);
    assertThat(storage().write(WriteBatch.of(changed)).toCompletableFuture().join().applied())
        .isFalse();
    // The writer has not cached the decided hold, and reads the tables.
    QueueId created = new QueueId("created", (int) ids);
    store.write(
        new Mutation.Release(released.id()),
        new Mutation.Append(created, message(created)),
        new Mutation.Trim(TRIMMED, Long.MAX_VALUE));
  }

  private void readHolds() {
    Escrow escrow = storage().escrow();
    assertThat(escrow.get(id(ids - 1))).isEmpty();
    assertThat(escrow.status(id(ids - 1)).state()).isEqualTo(HoldStatus.State.DISCARDED);
    assertThat(escrow.due(HoldKind.TRANSACTION, Optional.empty(), store.time().nowMs(), PAGE))
        .isEmpty();
    assertThat(escrow.sizes().orElseThrow().of(List.of(id(ids - 1), id(0)))).isEmpty();
    assertThat(escrow.counts()).hasSizeLessThan(2);
  }

  private void readDue() {
    int found = 0;
    List<HoldEntry> page =
        storage().escrow().due(HoldKind.DELAY, Optional.empty(), Long.MAX_VALUE, 100);
    while (!page.isEmpty()) {
      found += page.size();
      page =
          storage().escrow().due(HoldKind.DELAY, Optional.of(page.getLast()), Long.MAX_VALUE, 100);
    }
    assertThat(found).isEqualTo(run.rows());
  }

  private void listHolds(HoldKind kind) {
    for (Optional<HoldId> after : List.of(Optional.<HoldId>empty(), Optional.of(id(3)))) {
      assertThat(storage().escrow().withKey(kind, "account", after, PAGE).holds())
          .isEqualTo(storage().escrow().scan(kind, after, PAGE));
    }
  }

  private void readMessages() {
    try (MessageBatch batch =
        storage().log().read(ORDERS, run.rows() / 2, new ReadLimits(PAGE, 1 << 20))) {
      assertThat(storage().log().at(batch.messages().getFirst().position())).isPresent();
    }
    assertThat(storage().log().offsetAt(ORDERS, filledAtMs)).isEqualTo(EXPIRING);
  }

  private void search() {
    MessageIndex.Query frequent =
        new MessageIndex.Query(
            "orders", MessageIndex.Field.KEY, "account", 0, Long.MAX_VALUE, PAGE, Optional.empty());
    Optional<Bytes> next = storage().index().find(frequent).continuation();
    assertThat(storage().index().find(frequent.page(PAGE, next)).messages()).hasSize(PAGE);
    MessageIndex.Query missing =
        new MessageIndex.Query(
            "orders",
            MessageIndex.Field.UNIQUE_ID,
            "none",
            0,
            Long.MAX_VALUE,
            PAGE,
            Optional.empty());
    assertThat(storage().index().find(missing).messages()).isEmpty();
    assertThat(
            storage()
                .index()
                .candidateTopics(
                    Set.of("orders", "device", "other"), MessageIndex.Field.KEY, "account"))
        .containsExactly("orders");
  }

  private void readRows() {
    Tables tables = storage().tables();
    assertThat(tables.get("kept", key(500))).isPresent();
    assertThat(tables.getAll("kept", List.of(key(1), key(900)))).hasSize(2);
    assertThat(tables.scan("kept", Bytes.EMPTY, Optional.of(key(500)), PAGE)).hasSize(PAGE);
    assertThat(tables.scan("kept", key(7), Optional.empty(), PAGE)).hasSize(PAGE);
  }

  private void beginBackup() {
    Snapshots.OfReads snapshots = (Snapshots.OfReads) storage().snapshots().orElseThrow();
    Map<Escrow.HoldGroup, Long> counts = snapshots.read(reads -> reads.escrow().counts());
    assertThat(counts).containsValue((long) run.rows());
  }

  private void measureSweep() throws Exception {
    // The first run after a start passes the deleted rows once.
    storage().maintenance().retain();
    run.execute("drop index mq_decision_expiry, mq_message_key_expiry");
    run.measure("expire without indexes", () -> storage().maintenance().retain());
    run.allowGrowthUpTo(32, "expire without indexes", "ctid", "reads a fixed number of pages");
    run.execute(
        "create index mq_decision_expiry on mq_decision (decided_ms); create index mq_message_key_expiry on mq_message_key (position)");
  }

  private void measureStart(String name, Map<String, String> options) throws Exception {
    run.measure(name, () -> store.reopen(options));
    run.allowGrowth(name, "order by position asc", "passes the deleted rows of one bucket");
    run.allowGrowth(name, "count(*)", "counts the holds once");
    run.allowGrowth(name, "min_offset", "loads the head of each queue");
  }

  private void measureBuckets() throws Exception {
    measureStart("start as the tables' owner", Map.of("url", run.url(), "bucket-bytes", "65536"));
    run.measure("create a bucket", () -> store.write(new Mutation.Append(ORDERS, message(ORDERS))));
    assertThat(storage().maintenance().statistics()).containsEntry("buckets", 2L);
    store.time().advance(AgedStore.RETENTION.plusMinutes(1));
    run.allowGrowth(
        "drop a bucket",
        "sum(size_bytes)",
        "counts the bucket's messages in pages of 100,000, without the writer");
    if (run.condition() == CostRun.Condition.SNAPSHOT) {
      run.allowGrowth(
          "drop a bucket",
          "order by",
          "the first run after a start passes the deleted rows once, without the writer");
    }
    run.measureEachCall("drop a bucket", () -> storage().maintenance().retain());
    assertThat(storage().maintenance().statistics()).containsEntry("buckets", 1L);
  }

  private Storage storage() {
    return store.storage();
  }

  private List<Mutation> transaction() {
    Mutation.Hold hold = hold(ORDERS, HoldKind.TRANSACTION);
    return List.of(hold, new Mutation.Release(hold.id()));
  }

  private Mutation.Hold hold(QueueId queue, HoldKind kind) {
    long wakeAtMs = kind == HoldKind.DELAY ? MIDNIGHT_MS : store.time().nowMs() + 6_000;
    return new Mutation.Hold(id(ids++), queue, message(queue), kind, wakeAtMs, Bytes.EMPTY);
  }

  private static Message message(QueueId queue) {
    return SampleMessages.indexed(queue, "body", "account", "");
  }

  /** Spreads the ids over their range, as the broker's hashes are. */
  private static HoldId id(long number) {
    return new HoldId(number * 0x9E3779B97F4A7C15L, number + 1);
  }

  private static Mutation put(String table, long number) {
    return new Mutation.Put(table, key(number), Bytes.utf8("value"));
  }

  private static Bytes key(long number) {
    return Bytes.utf8(Long.toString(number));
  }
}
