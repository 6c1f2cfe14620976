package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.IntakeTable;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** An intake table in a database, regardless of where its messages are stored. */
abstract sealed class JdbcIntakeTable implements IntakeTable
    permits JdbcForeignIntake, JdbcStoreIntake {

  final IntakeRows rows;
  private final IntakeNotifier notifier;

  JdbcIntakeTable(IntakeRows rows, IntakeNotifier notifier) {
    this.rows = rows;
    this.notifier = notifier;
  }

  @Override
  public final long check() {
    return rows.check();
  }

  @Override
  public final List<IntakeRow> read(int maxRows, long maxBytes) {
    return rows.read(maxRows, maxBytes);
  }

  @Override
  public final List<IntakeRow> readExcept(Set<String> topics, int maxRows, long maxBytes) {
    return rows.readExcept(topics, maxRows, maxBytes);
  }

  @Override
  public final void reject(IntakeRow row, String reason) {
    rows.reject(row, reason);
  }

  @Override
  public final void await(Duration atMost, boolean idle) {
    notifier.await(atMost, idle);
  }

  @Override
  public final IntakeFigures figures() {
    return rows.figures();
  }

  @Override
  public void close() {
    notifier.close();
  }
}
