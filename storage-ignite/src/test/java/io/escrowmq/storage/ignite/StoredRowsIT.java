package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_DECISION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_HOLD_COUNT;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE_KEY;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_POSITION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_QUEUE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_ROW;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_TRIM;
import static io.escrowmq.storage.ignite.TestStore.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.ScratchStores;
import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.ignite.table.Tuple;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fixes the stored format, and verifies that deletions leave no rows behind. */
@Tag("ignite")
class StoredRowsIT {

  private static final Set<String> VARYING_COLUMNS =
      Set.of("STORE", "ATTEMPT", "PREVIOUS_OWNER", "UNTIL_MS");

  private final ManualTimeSource time = new ManualTimeSource();
  private final IgniteStorageProvider provider = new IgniteStorageProvider();
  private TestStore store;

  @BeforeEach
  void name(@TempDir Path directory) {
    store = TestStore.onSharedNode(directory);
  }

  /** A change of the expected rows needs a new format version and a migration. */
  @Test
  void rowsHaveFormatTwo() throws IOException {
    fill(store).close();
    TestStore sharded = store.with("store", store.options().store() + "s");
    try (SharedStore shared = sharded.share()) {
      assertThat(shared.leases().acquire(0, "a", Duration.ofMinutes(1))).isPresent();
      shared
          .register()
          .announce(
              new ServerRegister.ServerState("a", "a:9876", "a:8080", true), Duration.ofMinutes(1));
    }
    try (InputStream expected = getClass().getResourceAsStream("format-2.txt")) {
      assertThat(describe(store) + describe(sharded))
          .isEqualTo(new String(expected.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  @Test
  void aStoreOfFormatOneGetsTheRedoLogAndKeepsItsRows() {
    fill(store).close();
    String expected = describe(store);
    try (IgniteConnection admin = new IgniteConnection(store.options())) {
      admin.executeScript(
          "alter table escrowmq.mq_store drop column redo_id; drop table escrowmq.mq_redo");
      Tuple row = admin.view(MQ_STORE).get(null, MQ_STORE.key(store.options().store()));
      admin.view(MQ_STORE).upsert(null, row.set("format_version", 1));
    }

    store.open().close();

    assertThat(describe(store)).isEqualTo(expected);
    try (Storage storage = store.open()) {
      write(storage, new Mutation.Release(new HoldId(-1, 3)));
      assertThat(storage.maintenance().verify().records()).isEqualTo(2);
    }
  }

  @Test
  void retentionDeletesBodiesKeysAndDecisions() {
    try (Storage storage = fill(store)) {
      write(storage, new Mutation.Discard(new HoldId(-1, 3)));
      time.advance(Duration.ofDays(8));
      storage.maintenance().retain();
      assertThat(storage.maintenance().statistics())
          .containsEntry("visible-messages", 0L)
          .containsEntry("visible-bytes", 0L);
    }
    assertThat(store.rows()).containsOnlyKeys(MQ_STORE, MQ_QUEUE, MQ_HOLD_COUNT, MQ_ROW);
  }

  @Test
  void aSnapshotKeepsDecisionsThatExpireMeanwhile() {
    HoldId id = new HoldId(-1, 3);
    try (Storage storage = fill(store)) {
      write(storage, new Mutation.Discard(id));

      HoldStatus inSnapshot =
          ((Snapshots.OfReads) storage.snapshots().orElseThrow())
              .read(snapshot -> {
                time.advance(Duration.ofDays(8));
                storage.maintenance().retain();
                return snapshot.escrow().status(id);
              });

      assertThat(storage.escrow().status(id)).isEqualTo(HoldStatus.UNKNOWN);
      assertThat(inSnapshot.state()).isEqualTo(HoldStatus.State.DISCARDED);
    }
  }

  @Test
  void trimsAndRetentionContinueBeyondOnePage() {
    try (Storage storage = fill(store)) {
      write(
          storage,
          Collections.nCopies(1_200, new Mutation.Append(QUEUE, message(1)))
              .toArray(Mutation[]::new));
      write(storage, new Mutation.Trim(QUEUE, 602));
      storage.maintenance().retain();
      assertThat(storage.maintenance().statistics()).containsEntry("visible-messages", 600L);
      time.advance(Duration.ofDays(8));
      storage.maintenance().retain();
    }
    assertThat(store.rows()).doesNotContainKeys(MQ_MESSAGE, MQ_MESSAGE_KEY, MQ_TRIM);
    try (Storage storage = store.open()) {
      assertThat(storage.log().bounds(QUEUE)).isEqualTo(new QueueBounds(1_202, 1_202));
    }
  }

  @Test
  void messagesWithLongPropertiesAreDeletedInSeveralGroups() {
    Message message = SampleMessages.indexed(QUEUE, "", "k".repeat(30_000), "u");
    try (Storage storage = fill(store)) {
      write(
          storage,
          Collections.nCopies(40, new Mutation.Append(QUEUE, message)).toArray(Mutation[]::new));
      write(storage, new Mutation.Trim(QUEUE, 22));

      storage.maintenance().retain();
      assertThat(storage.maintenance().statistics()).containsEntry("visible-messages", 20L);
      time.advance(Duration.ofDays(8));
      storage.maintenance().retain();
    }

    assertThat(store.rows()).doesNotContainKeys(MQ_MESSAGE, MQ_MESSAGE_KEY, MQ_TRIM);
  }

  @Test
  void aBacklogOfExpiredMessagesDelaysNeitherLossReportsNorTheDeletionOfDecisions() {
    Mutation append = new Mutation.Append(QUEUE, new MessageBuilder().queue(QUEUE).build());
    List<QueueBounds> reported = new ArrayList<>();
    try (Storage storage = fill(store);
        IgniteConnection admin = new IgniteConnection(store.options())) {
      StoreReader reader = new StoreReader(admin, store.options().store());
      String decided = new HoldId(-1, 1).toString();
      assertThat(reader.get(MQ_DECISION, decided)).isPresent();
      write(storage, Collections.nCopies(4_050, append).toArray(Mutation[]::new));
      QueueReaders readers =
          new QueueReaders() {
            @Override
            public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
              return Map.of();
            }

            @Override
            public void forgotten(Map<QueueId, QueueBounds> messages) {
              assertThat(reader.get(MQ_DECISION, decided)).isEmpty();
              reported.add(messages.get(QUEUE));
            }
          };
      time.advance(Duration.ofDays(8));
      try (var _ = storage.maintenance().readBy(readers)) {
        storage.maintenance().retain();
      }
    }

    assertThat(reported).containsExactly(new QueueBounds(1, 4_001), new QueueBounds(4_001, 4_052));
  }

  @Test
  void positionsAndOffsetsAreFoundBeforeAndAfterCheckpoints() {
    Mutation append = new Mutation.Append(QUEUE, new MessageBuilder().queue(QUEUE).build());
    for (int count : new int[] {10, 4_090, 4_096, 10}) {
      try (Storage storage = store.open()) {
        write(storage, Collections.nCopies(count, append).toArray(Mutation[]::new));
      }
    }
    assertThat(Bytes.wrap(store.rows().get(MQ_POSITION).get(1).bytesValue("entries")).toString())
        .hasSize(2 * 12 * 256)
        .startsWith("00000001" + "00000000000000ff" + "00000001" + "0000000000000100");
    try (Storage storage = store.open()) {
      assertThat(storage.log().bounds(QUEUE).max()).isEqualTo(8_206);
      for (long position : new long[] {1, 256, 4_100, 4_101, 8_196, 8_197, 8_206}) {
        assertThat(storage.log().at(position)).map(Message::queueOffset).contains(position - 1);
      }
      for (long unused : new long[] {-1, 0, 8_207}) {
        assertThat(storage.log().at(unused)).isEmpty();
      }
      write(storage, new Mutation.Trim(QUEUE, 600));
      storage.maintenance().retain();
    }
    assertThat(store.rows().get(MQ_POSITION).getFirst().longValue("block")).isEqualTo(2);
  }

  @Test
  void aScratchStoreIsDeletedWithoutTouchingTheConfiguredStore() {
    fill(store).close();
    String before = describe(store);
    ScratchStores scratch = provider.scratchStores().orElseThrow();
    Map<String, String> options = store.settings().options();
    String name = "mq_check_" + store.options().store().substring(0, 9);
    TestStore temporary =
        new TestStore(store.settings().withOptions(scratch.create(name, options)));
    assertThat(provider.exists(temporary.settings())).isFalse();
    fill(temporary).close();
    assertThatThrownBy(() -> scratch.create(name, options)).hasMessageContaining("already has");

    scratch.delete(name, options);

    assertThat(temporary.rows()).isEmpty();
    assertThat(describe(store)).isEqualTo(before);
  }

  private Storage fill(TestStore target) {
    Storage storage = provider.open(target.settings(), new StorageContext(time, Disk.real()));
    write(
        storage,
        new Mutation.Append(QUEUE, message(2)),
        hold(1),
        hold(2),
        hold(3),
        new Mutation.Put("topics", Bytes.utf8("k"), Bytes.utf8("v")));
    write(
        storage,
        new Mutation.Release(new HoldId(-1, 1)),
        new Mutation.Discard(new HoldId(-1, 2)),
        new Mutation.Trim(QUEUE, 1));
    return storage;
  }

  private static Mutation hold(int id) {
    return new Mutation.Hold(
        new HoldId(-1, id), QUEUE, message(20_000), HoldKind.DELAY, 77, Bytes.utf8("a"));
  }

  private static Message message(int bodyBytes) {
    return new MessageBuilder()
        .queue(QUEUE)
        .flag(3)
        .bornTimeMs(5)
        .body(new byte[bodyBytes])
        .propertiesText(
            MessageProperties.format(
                new TreeMap<>(
                    Map.of("KEYS", "k1 k2", "TAGS", "paid", "UNIQ_KEY", "u" + bodyBytes))))
        .build();
  }

  private static void write(Storage storage, Mutation... mutations) {
    storage.write(WriteBatch.of(mutations)).toCompletableFuture().join();
  }

  private static String describe(TestStore target) {
    StringBuilder text = new StringBuilder();
    target
        .rows()
        .forEach((table, rows) ->
            rows.forEach(row -> {
              text.append(table);
              for (int i = 0; i < row.columnCount(); i++) {
                text.append(' ')
                    .append(row.columnName(i))
                    .append('=')
                    .append(
                        VARYING_COLUMNS.contains(row.columnName(i)) ? "*" : literal(row.value(i)));
              }
              text.append('\n');
            }));
    return text.toString();
  }

  private static String literal(Object value) {
    return switch (value) {
      case byte[] bytes ->
          bytes.length > 100 ? "byte[" + bytes.length + "]" : "0x" + Bytes.wrap(bytes);
      case String text -> "'" + text + "'";
      case Long number -> number + "L";
      case null, default -> String.valueOf(value);
    };
  }
}
