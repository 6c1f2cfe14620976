package io.escrowmq.outbox;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;
import java.util.function.LongConsumer;

/** Gives the simulation an outbox table in H2, and real relays without threads. */
public final class SteppedOutbox implements AutoCloseable {
  private final TestDatabase database;

  public SteppedOutbox() throws SQLException {
    database = TestDatabase.h2("Regular", DatabaseVendor.H2);
  }

  public void commit(Outgoing message) throws SQLException {
    database.send(message);
  }

  /** Returns a new relay's step, which takes the milliseconds since the previous step. */
  public LongConsumer newRelay(OutboxBrokers brokers) {
    return new SteppedRelay(database, brokers)::step;
  }

  @Override
  public void close() throws SQLException {
    database.close();
  }
}
