package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.PostgresFence;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Runs transactions with plain JDBC. */
final class PlainTransactions implements LocalTransactions {
  private final DataSource database;
  private final Fence fence;
  private volatile @Nullable PostgresFence postgresFence;
  private volatile boolean probed;

  PlainTransactions(DataSource database, Fence fence) {
    this.database = database;
    this.fence = fence;
  }

  @Override
  public DataSource dataSource() {
    return database;
  }

  @Override
  public Fence fence() {
    return fence;
  }

  /**
   * Returns the {@link PostgresFence}, a faster way to record that a saga step has run, if the
   * database supports it. That fence commits the transaction itself, so it cannot be used in
   * framework-managed transactions.
   */
  static Optional<PostgresFence> postgresFence(
      LocalTransactions transactions, Connection connection) throws SQLException {
    return switch (transactions) {
      case CheckpointedTransactions checkpointed -> postgresFence(checkpointed.plain(), connection);
      case PlainTransactions plain -> plain.probe(connection);
      default -> Optional.empty();
    };
  }

  private Optional<PostgresFence> probe(Connection connection) throws SQLException {
    if (!probed) {
      postgresFence = PostgresFence.ifSupported(connection, fence).orElse(null);
      probed = true;
    }
    return Optional.ofNullable(postgresFence);
  }

  @Override
  public <T> T run(Work<T> work) throws Exception {
    return WorkTransaction.run(database, work::on, work::afterCompletion);
  }
}
