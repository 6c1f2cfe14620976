package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tables prevail if they differ from the state that the writer has cached or assumed. */
class CachedStateTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Bytes KEY = Bytes.utf8("key");

  @TempDir Path directory;

  @Test
  void aRepeatedHoldFindsTheStateOfAnEarlierSession() throws SQLException {
    try (H2Store store = new H2Store(directory)) {
      try (Storage storage = store.open()) {
        write(storage, hold(1), hold(2));
        write(storage, new Mutation.Discard(id(2)));
        assertThat(write(storage, hold(2), hold(3)))
            .containsExactly(Outcome.Result.ALREADY_DISCARDED, Outcome.Result.APPLIED);
      }
      try (Storage storage = store.open()) {
        write(storage, hold(4));
        assertThat(write(storage, hold(1), hold(5)))
            .containsExactly(Outcome.Result.ALREADY_HELD, Outcome.Result.APPLIED);
        assertThat(storage.maintenance().statistics()).containsEntry("holds", 4L);
        assertThat(storage.escrow().status(id(2)).state()).isEqualTo(HoldStatus.State.DISCARDED);
      }
    }
  }

  @Test
  void aRowThatWasAssumedAbsentFailsThePreconditionAndStays() throws SQLException {
    try (H2Store store = new H2Store(directory);
        Storage storage = store.open()) {
      write(storage, hold(1), new Mutation.Put("kit", KEY, KEY));

      assertThat(write(storage, new Mutation.Require("kit", KEY, Mutation.Require.ABSENT), hold(2)))
          .containsExactly(Outcome.Result.PRECONDITION_FAILED, Outcome.Result.NOT_APPLIED);
      assertThat(storage.tables().get("kit", KEY)).isPresent();
      assertThat(storage.escrow().get(id(2))).isEmpty();
    }
  }

  @Test
  void aHoldThatWasAssumedNewMeetsThePrecondition() throws SQLException {
    try (H2Store store = new H2Store(directory)) {
      try (Storage storage = store.open()) {
        write(storage, hold(1));
      }
      try (Storage storage = store.open()) {
        write(storage, hold(2));
        // Other batches give the group changes to commit.
        for (int i = 3; i < 20; i++) {
          var _ = storage.write(WriteBatch.of(hold(i)));
        }
        assertThat(write(storage, hold(1), new Mutation.RequireHeld(id(1))))
            .containsExactly(Outcome.Result.ALREADY_HELD, Outcome.Result.APPLIED);
      }
    }
  }

  @Test
  void anIdThatWasAssumedUnusedFailsThePrecondition() throws SQLException {
    try (H2Store store = new H2Store(directory);
        Storage storage = store.open()) {
      write(storage, Mutation.Require.unused(id(1)), hold(1));
      write(storage, new Mutation.Discard(id(1)));
      assertThat(write(storage, Mutation.Require.unused(id(1)), hold(1)))
          .containsExactly(Outcome.Result.PRECONDITION_FAILED, Outcome.Result.NOT_APPLIED);
    }
  }

  @Test
  void changesByOthersPrevail() throws SQLException {
    try (H2Store store = new H2Store(directory);
        Storage storage = store.open()) {
      Mutation absent = new Mutation.Require("kit", KEY, Mutation.Require.ABSENT);
      write(storage, hold(1), absent, new Mutation.Put("kit", KEY, KEY));
      store.execute("delete from mq_hold; delete from mq_row where table_name = 'kit'");

      assertThat(write(storage, new Mutation.Release(id(1))))
          .containsExactly(Outcome.Result.UNKNOWN);
      assertThat(write(storage, absent, hold(2))).containsOnly(Outcome.Result.APPLIED);

      store.execute(
          "insert into mq_group select group_no + 1, epoch + 1, last_position, last_version,"
              + " last_queue_id, store_ms, visible_messages, visible_bytes, holds from mq_group"
              + " order by group_no desc limit 1");
      assertThatThrownBy(() -> write(storage, absent, new Mutation.Release(id(2))))
          .hasMessageContaining("another server");
      assertThat(store.number("select count(*) from mq_message")).isZero();
    }
  }

  private static List<Outcome.Result> write(Storage storage, Mutation... mutations) {
    return H2Store.write(storage, WriteBatch.of(mutations)).outcomes().stream()
        .map(Outcome::result)
        .toList();
  }

  private static HoldId id(int number) {
    return new HoldId(1, number);
  }

  private static Mutation hold(int number) {
    Message message = SampleMessages.message(QUEUE, "half");
    return new Mutation.Hold(id(number), QUEUE, message, HoldKind.TRANSACTION, 1, Bytes.EMPTY);
  }
}
