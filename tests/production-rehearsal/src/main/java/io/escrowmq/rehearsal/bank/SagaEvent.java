package io.escrowmq.rehearsal.bank;

import org.springframework.jdbc.core.simple.JdbcClient;

/** An effect of the saga {@code payment}, which a bank records in the effect's own transaction. */
public enum SagaEvent {
  /** The start of a payment to an existing account. */
  STARTED,
  /** The start of a payment that the credit bank must refuse. */
  STARTED_INVALID,
  DEBITED,
  CREDITED,
  REFUNDED,
  COMPLETED,
  UNDONE;

  void record(JdbcClient database, String id) {
    database.sql("insert into saga_event (id, kind) values (?, ?)").params(id, name()).update();
  }
}
