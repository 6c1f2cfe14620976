package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OutboxTableTest {
  @Test
  void refusesMessagesThatNoBrokerAccepts() throws SQLException {
    Outgoing valid = Outgoing.to("t", "body");
    try (TestDatabase database = TestDatabase.h2("Regular", DatabaseVendor.H2)) {
      Map.of(
              "rename the topic", Outgoing.to("payments.done", "body"),
              "1 to 127", Outgoing.to("t".repeat(128), "body"),
              "the body exceeds", Outgoing.to("t", new byte[(4 << 20) + 1]),
              "headers exceed", valid.property("note", "€".repeat(11_000)),
              "idempotency keys", valid.idempotencyKey("k"),
              "365 days", valid.deliverAt(Instant.parse("9000-01-01T00:00:00Z")))
          .forEach((reason, message) ->
              assertThatThrownBy(() -> database.send(message))
                  .isInstanceOf(IllegalArgumentException.class)
                  .hasMessageContaining(reason));
      assertThat(database.column("select id from escrow_outbox")).isEmpty();
    }
  }

  @Test
  void keepsAPresetIdAndTheStoredFormat() throws SQLException {
    try (TestDatabase database = TestDatabase.h2("Regular", DatabaseVendor.H2)) {
      assertThat(
              database.send(
                  Wire.with(Outgoing.to("t", "body").orderedBy("k"), PropertyCodec.ID, "ID")))
          .isEqualTo("ID");
      assertThat(
              database.column(
                  "select concat_ws(' ', state, message_id, key_hash, utf8tostring(properties)) from escrow_outbox"))
          .containsExactly("new ID -5133527683073315905 __SHARDINGKEY\1k\2UNIQ_KEY\1ID\2");
    }
  }

  @Test
  void sqlServerTakesNoPageLocks() {
    assertThat(
            TableSchema.of("bank").statements(DatabaseVendor.SQL_SERVER, ApplicationTable.OUTBOX))
        .endsWith("alter index all on bank.escrow_outbox set (allow_page_locks = off)");
  }
}
