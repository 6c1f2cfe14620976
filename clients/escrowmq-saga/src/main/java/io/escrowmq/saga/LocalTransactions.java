package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Runs transactions in the database that holds a service's effects and the table {@code
 * escrow_step}. Thread-safe.
 */
public interface LocalTransactions {
  /** The work of one transaction. */
  @FunctionalInterface
  interface Work<T> {
    /** Does the work. It must neither commit nor roll back. */
    T on(Connection connection) throws Exception;

    /**
     * Throws if the transaction has been rolled back since the work. An implementation of {@link
     * LocalTransactions} that runs other code between the work and the commit should call this
     * method last.
     */
    default void verify(Connection connection) throws SQLException {}

    /**
     * Ends the timeout of the step's attempt, which also covers the commit. An implementation of
     * {@link LocalTransactions} should call this method after the commit or rollback and before it
     * releases the connection, because an expiring timeout aborts that connection.
     */
    default void afterCompletion() {}
  }

  /** The function of a step that a transaction may call. */
  enum Purpose {
    /** No function: the transaction only accesses the table {@code escrow_step}. */
    FENCE,
    /** The step's own function. */
    STEP,
    /** The undo. */
    UNDO,
    /** The confirmation. */
    CONFIRM
  }

  /**
   * Runs the work in a new transaction and commits. If the work throws, rolls back and rethrows.
   */
  <T> T run(Work<T> work) throws Exception;

  /**
   * Runs a transaction for a command, like {@link #run(Work)}. Override this method to give each of
   * a step's functions its own transaction settings.
   */
  default <T> T run(Purpose purpose, Work<T> work) throws Exception {
    return run(work);
  }

  /**
   * Returns whether this implementation itself aborts the current transaction after a timeout or a
   * shutdown, as EscrowMQ's Spring library does. By default, the step aborts the connection.
   */
  default boolean abortsWithCall() {
    return false;
  }

  /** Returns the table {@code escrow_step}; by default, that of the connection's default schema. */
  default Fence fence() {
    return Fence.create();
  }

  /**
   * Returns the pool of the same database, on whose connections the step's checkpoints commit by
   * themselves. {@link EscrowSagas#serve(Step, LocalTransactions)} needs this method.
   */
  default DataSource dataSource() {
    throw new IllegalArgumentException(
        "a step needs checkpoints to notice a restore of its database: implement dataSource() in "
            + getClass().getName()
            + ", or accept that loss with EscrowSagas.serveWithoutCheckpoints");
  }

  /** Returns an implementation that uses a separate connection for each transaction. */
  static LocalTransactions of(DataSource database) {
    return of(database, Fence.create());
  }

  /** Like {@link #of(DataSource)}, for a table in another schema; see {@link Fence#inSchema}. */
  static LocalTransactions of(DataSource database, Fence fence) {
    return new PlainTransactions(database, fence);
  }
}
