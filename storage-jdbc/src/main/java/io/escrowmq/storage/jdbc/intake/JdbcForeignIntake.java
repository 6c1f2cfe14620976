package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.storage.jdbc.database.ReaderPool;

/**
 * An intake table outside the store's own database, so that deleting rows and storing their
 * messages are separate commits.
 */
final class JdbcForeignIntake extends JdbcIntakeTable implements ForeignIntake {

  private final ReaderPool readerPool;

  JdbcForeignIntake(ReaderPool readerPool, IntakeRows rows, IntakeNotifier notifier) {
    super(rows, notifier);
    this.readerPool = readerPool;
  }

  @Override
  public void remove(MovedRows moved) {
    rows.remove(moved);
  }

  @Override
  public void close() {
    super.close();
    readerPool.close();
  }
}
