package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class H2RecoveryTest extends RecoveryContract {
  @Override
  TestDatabase newDatabase() throws SQLException {
    return TestDatabase.h2("Regular", DatabaseVendor.H2);
  }

  /** By default, an inbox keeps a row for 72 hours. */
  @ParameterizedTest
  @CsvSource({"71, false", "73, true"})
  void aRestoredSendersRowsAreCreditedOnce(int backupAgeHours, boolean cleaned) throws Exception {
    relay = new SteppedRelay(database, brokers);
    database.execute(Inbox.ddl("H2"));
    send("1");
    Callable<?> restore = dumpAndSend("20", "300");
    List<Message> first = brokers.messages();
    assertThat(credit(first)).isEqualTo(321);
    pass(Duration.ofHours(backupAgeHours));
    if (cleaned) {
      database.execute("delete from escrow_inbox");
    }

    restore.call();
    relay.run(5_000);

    List<Message> all = brokers.messages();
    assertThat(credit(all.subList(first.size(), all.size()))).as("second credits").isZero();
    assertThat(relay.admin.rejected(10)).hasSize(cleaned ? 2 : 0);
  }

  private int credit(List<Message> messages) throws SQLException {
    int cents = 0;
    for (Message message : messages) {
      String id = PropertyCodec.find(message.properties(), "UNIQ_KEY").orElseThrow();
      String body = UTF_8.decode(message.body().duplicate()).toString();
      if (Inbox.create()
          .once(database.pool(Callable::call), "bank", id, body.getBytes(UTF_8), _ -> {})) {
        cents += Integer.parseInt(body);
      }
    }
    return cents;
  }
}
