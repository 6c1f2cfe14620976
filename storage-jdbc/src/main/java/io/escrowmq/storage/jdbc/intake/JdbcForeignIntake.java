package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.storage.jdbc.database.Readers;

/**
 * An intake table in a database that is unrelated to the store.
 */
final class JdbcForeignIntake extends JdbcIntakeTable implements ForeignIntake {

  private final Readers readers;

  JdbcForeignIntake(Readers readers, IntakeRows rows, IntakeBell bell) {
    super(rows, bell);
    this.readers = readers;
  }

  @Override
  public void remove(MovedRows moved) {
    rows.remove(moved);
  }

  @Override
  public void close() {
    super.close();
    readers.close();
  }
}
