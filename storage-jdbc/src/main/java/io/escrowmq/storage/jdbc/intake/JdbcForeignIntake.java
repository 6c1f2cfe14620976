package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import java.util.List;
import java.util.OptionalInt;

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
  public void removeExactly(MovedRows moved, List<Long> enqueuedAtMs) {
    rows.removeExactly(moved.ids(), enqueuedAtMs);
  }

  @Override
  public OptionalInt mark() {
    return rows.mark();
  }

  @Override
  public boolean advanceMark(int from, int to) {
    return rows.advanceMark(from, to);
  }

  @Override
  public void close() {
    super.close();
    readerPool.close();
  }
}
