package io.escrowmq.storage.jdbc;

import static io.escrowmq.storage.jdbc.H2Store.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies a running engine whose database loses commits or is taken over by another server. */
final class RewindTest {

  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final QueueId PAYMENTS = new QueueId("payments", 3);
  private static final List<String> TABLES =
      List.of("mq_group", "mq_queue", "mq_message", "mq_row", "mq_hold");

  private H2Store store;

  @BeforeEach
  void create(@TempDir Path directory) throws SQLException {
    store = new H2Store(directory);
  }

  @AfterEach
  void close() throws SQLException {
    store.close();
  }

  @Test
  void anIdleStoreNoticesAFailoverAndRecordsTheExactLoss() throws SQLException {
    long lostPosition;
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 5);
      backUp();
      append(storage, ORDERS, 10);
      lostPosition = append(storage, PAYMENTS, 1).outcome(0).position();
      failOver();

      awaitHealth(storage, StorageHealth::needsReopen);
      assertThatThrownBy(() -> append(storage, ORDERS, 1)).hasMessageContaining("back in time");
    }
    try (Storage storage = store.open()) {
      assertThat(rewinds(storage)).hasSize(1).allMatch(StoreRewind::exact);
      assertThat(rewinds(storage).getFirst().lostOffsets())
          .isEqualTo(Map.of(ORDERS, "5-14", PAYMENTS, "0-0"));
      assertThat(append(storage, ORDERS, 1).outcome(0).position()).isGreaterThan(lostPosition);
      assertThat(storage.log().bounds(ORDERS).max()).isEqualTo(6);
    }
  }

  @Test
  void aRestoreUnderTheRunningServerKeepsItDownUntilItIsRestarted() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 5);
      backUp();
      append(storage, ORDERS, 2);
      restore();

      assertThatThrownBy(() -> append(storage, ORDERS, 1))
          .hasMessageContaining("nothing was written");
      awaitHealth(storage, health -> health.remedy().startsWith("Restart the server"));
      assertThat(storage.maintenance().health().needsReopen()).isFalse();
      assertThat(store.number("select count(*) from mq_row")).isZero();
      assertThatThrownBy(() -> storage.log().read(ORDERS, 5, new ReadLimits(1, 1 << 20)))
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining("replaced by older ones");
    }
    try (Storage storage = store.open()) {
      assertThat(rewinds(storage).getFirst().lostOffsets()).isEqualTo(Map.of(ORDERS, "5-6"));
    }
  }

  @Test
  void aRestoreThatHasLoadedTheNewestGroupButNotTheMessagesIsLeftAlone() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 2);
      append(storage, ORDERS, 3);
      backUp();
      store.execute("delete from mq_group; delete from mq_message");
      awaitHealth(storage, health -> health.reason().contains("mq_group"));
      store.execute("insert into mq_group select * from saved_mq_group");

      awaitHealth(storage, health -> !health.reason().contains("mq_group"));
      assertThat(storage.maintenance().health().remedy()).startsWith("Restart the server");
      assertThatThrownBy(() -> append(storage, ORDERS, 1))
          .hasMessageContaining("nothing was written");
      assertThat(store.number("select max(group_no) from mq_group"))
          .isEqualTo(store.number("select max(group_no) from saved_mq_group"));
      store.execute("insert into mq_message select * from saved_mq_message");
    }
    try (Storage storage = store.open()) {
      assertThat(rewinds(storage)).isEmpty();
      assertThat(append(storage, ORDERS, 1).outcome(0).queueOffset()).isEqualTo(5);
    }
  }

  @Test
  void aMissingTableRefusesWritesAsNotWrittenUntilItComesBack() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 5);
      store.execute("alter table mq_group rename to hidden");

      assertThatThrownBy(() -> append(storage, ORDERS, 1))
          .hasMessageContaining("nothing was written");
      assertThat(storage.maintenance().health().writable()).isFalse();
      store.execute("alter table hidden rename to mq_group");

      awaitHealth(storage, StorageHealth::writable);
      assertThat(append(storage, ORDERS, 1).outcome(0).queueOffset()).isEqualTo(5);
    }
  }

  @Test
  void losingAMessageWhoseCommitWasInDoubtIsARewind() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 1);
      backUp();
      // The writer finds a commit of its own epoch that it has not seen succeed.
      store.execute(
          """
          set exclusive 2;
          create table unseen as select * from mq_message;
          update unseen set queue_offset = queue_offset + 1, position = position + 1;
          insert into mq_message select * from unseen;
          insert into mq_group select group_no + 1, epoch, last_position + 1, last_version,
            last_queue_id, store_ms + 1, visible_messages + 1, visible_bytes * 2, holds
            from mq_group order by group_no desc limit 1;
          set exclusive 0\
          """);
      await().atMost(Duration.ofMinutes(1)).until(() -> storage.log().bounds(ORDERS).max() == 2);
      failOver();

      awaitHealth(storage, StorageHealth::needsReopen);
    }
    try (Storage storage = store.open()) {
      assertThat(rewinds(storage).getFirst().lostOffsets()).isEqualTo(Map.of(ORDERS, "1-1"));
    }
  }

  @Test
  void aRestoreWhileTheServerIsStoppedIsRecordedOnce() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 5);
      append(storage, PAYMENTS, 1);
      backUp();
      append(storage, ORDERS, 3);
    }
    restore();

    for (int start = 0; start < 2; start++) {
      try (Storage storage = store.open()) {
        assertThat(storage.maintenance().health().writable()).isTrue();
        assertThat(rewinds(storage)).hasSize(1).noneMatch(StoreRewind::exact);
        StoreRewind rewind = rewinds(storage).getFirst();
        assertThat(rewind.lostOffsets()).isEqualTo(Map.of(ORDERS, "5-7"));
        assertThat(rewind.resumeOffset(PAYMENTS)).isEqualTo(1);
      }
    }
  }

  @Test
  void aDamagedFileDoesNotPreventTheStart() throws SQLException, IOException {
    try (Stream<Path> files = Files.list(store.settings.directory())) {
      Path file =
          files
              .filter(it -> it.getFileName().toString().startsWith("last-commit-"))
              .findFirst()
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(file);
      bytes[1] = 0x7f;
      Files.write(file, bytes);
    }
    try (Storage storage = store.open()) {
      assertThat(rewinds(storage)).isEmpty();
    }
  }

  @Test
  void losingRowsThatDidNotAskForDurabilityIsNoRewind() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 5);
      backUp();
      Mutation put = new Mutation.Put("counts", Bytes.utf8("k"), Bytes.utf8("v"));
      H2Store.write(storage, new WriteBatch(List.of(put), Optional.of(Durability.WRITTEN)));
      long epoch = store.number("select max(epoch) from mq_group");
      failOver();

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> store.number("select max(epoch) from mq_group") > epoch);
      awaitHealth(storage, StorageHealth::writable);
      assertThat(append(storage, ORDERS, 1).outcome(0).queueOffset()).isEqualTo(5);
      assertThat(rewinds(storage)).isEmpty();
    }
  }

  @Test
  void holdsAreCountedOncePerSessionAndAgainAfterLostCommits() throws SQLException {
    HoldId id = new HoldId(1, 1);
    Map<HoldGroup, Long> delayed = Map.of(new HoldGroup(HoldKind.DELAY, "orders"), 1L);
    try (Storage storage = store.open()) {
      Message message = SampleMessages.message(ORDERS, "held");
      H2Store.write(
          storage,
          WriteBatch.of(new Mutation.Hold(id, ORDERS, message, HoldKind.DELAY, 1, Bytes.EMPTY)));
      assertThat(storage.escrow().counts()).isEqualTo(delayed);
      backUp();
      Mutation park = new Mutation.Reschedule(id, HoldKind.PARKED, 1, Bytes.EMPTY);
      H2Store.write(storage, new WriteBatch(List.of(park), Optional.of(Durability.WRITTEN)));
      store.execute("alter table mq_hold rename to hidden");
      assertThat(storage.escrow().counts())
          .isEqualTo(Map.of(new HoldGroup(HoldKind.PARKED, "orders"), 1L));
      store.execute("alter table hidden rename to mq_hold");

      failOver();

      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreException(StorageException.Unavailable.class)
          .until(storage.escrow()::counts, delayed::equals);
    }
  }

  @Test
  void anIdleOwnerThatFindsAnotherServersGroupStaysDown() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 1);
      store.execute(
          "insert into mq_group select group_no + 1, epoch + 1, last_position, last_version,"
              + " last_queue_id, store_ms, visible_messages, visible_bytes, holds from mq_group"
              + " order by group_no desc limit 1");

      awaitHealth(storage, health -> health.reason().contains("not written by this server"));
      assertThatThrownBy(() -> append(storage, ORDERS, 1)).hasMessageContaining("another server");
      assertThat(storage.maintenance().health().needsReopen()).isFalse();
    }
  }

  /** The other server has released the store, or has continued a restored store with its epoch. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "group_no = group_no + 1, epoch = 0",
        "group_no = group_no - 1, store_ms = store_ms + 1"
      })
  void anOwnerStaysDownAfterAnotherServerThatLeftNoHigherEpoch(String change) throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 1);
      store.execute(
          "delete from mq_group where group_no < (select max(group_no) from mq_group); update mq_group set "
              + change);

      assertThatThrownBy(() -> append(storage, ORDERS, 1)).hasMessageContaining("another server");
    }
  }

  private void backUp() throws SQLException {
    for (String table : TABLES) {
      store.execute("create table saved_%1$s as select * from %1$s".formatted(table));
    }
  }

  private void restore() throws SQLException {
    StringBuilder script = new StringBuilder("begin;");
    TABLES.forEach(table ->
        script.append(
            "delete from %1$s; insert into %1$s select * from saved_%1$s;".formatted(table)));
    store.execute(script + "commit");
  }

  /** Ends all other sessions, and refuses new ones until the tables are restored. */
  private void failOver() throws SQLException {
    store.execute("set exclusive 2");
    restore();
    store.execute("set exclusive 0");
  }

  private static void awaitHealth(Storage storage, Predicate<StorageHealth> condition) {
    await().atMost(Duration.ofMinutes(1)).until(() -> storage.maintenance().health(), condition);
  }

  private static List<StoreRewind> rewinds(Storage storage) {
    return RewindRows.decode(
        storage.tables().scan(RewindRows.TABLE, Bytes.EMPTY, Optional.empty(), 100));
  }
}
