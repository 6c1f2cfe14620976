package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MarkerReleaseTest {

  @Test
  void aReleasedMarkerLeavesOnlyItsDecision(@TempDir Path directory) throws SQLException {
    QueueId queue = new QueueId(Mutation.Release.MARKER_TOPIC, 0);
    HoldId id = new HoldId(1, 1);
    Message marker = SampleMessages.message(queue, "key");
    Mutation hold = new Mutation.Hold(id, queue, marker, HoldKind.TRANSACTION, 1, Bytes.EMPTY);
    try (H2Store store = new H2Store(directory)) {
      try (Storage storage = store.open()) {
        H2Store.write(storage, WriteBatch.of(hold));
        H2Store.write(storage, WriteBatch.of(new Mutation.Release(id)));
      }
      try (Storage storage = store.open()) {
        assertThat(H2Store.write(storage, WriteBatch.of(hold, new Mutation.Discard(id))).outcomes())
            .containsOnly(Outcome.of(Outcome.Result.ALREADY_RELEASED));
        assertThat(store.number("select count(*) from mq_message")).isZero();
        assertThat(store.number("select count(*) from mq_hold")).isZero();
      }
    }
  }
}
