package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A statement that waits in a {@link WatchedConnection}, for the commit or for a call of the
 * application that the statement must precede. Confined to the transaction's thread.
 */
public final class DeferredStatement {

  /** The fate of a statement. */
  public enum State {
    /** The statement waits. The transaction has not ended since the statement was deferred. */
    PENDING,
    /** The statement has run. */
    SENT,
    /** The statement has been sent with a commit that has thrown, and may have succeeded. */
    IN_DOUBT,
    /** The statement, or another one in its round trip, has failed. Nothing is committed. */
    FAILED,
    /** The transaction has ended without the statement. */
    DROPPED
  }

  private final @Nullable GuardedInsert insert;
  private final boolean keepsOrder;
  private final Action<?> alone;
  private final Consumer<SQLException> onFailure;
  private State state = State.PENDING;

  private DeferredStatement(
      @Nullable GuardedInsert insert,
      boolean keepsOrder,
      Action<?> alone,
      Consumer<SQLException> onFailure) {
    this.insert = insert;
    this.keepsOrder = keepsOrder;
    this.alone = alone;
    this.onFailure = onFailure;
  }

  /** Returns an insert that precedes every later statement, and else goes with the commit. */
  public static DeferredStatement inOrder(GuardedInsert insert, Consumer<SQLException> onFailure) {
    Action<?> alone = it -> Sql.on(it).update(insert.sql(), insert.values().toArray());
    return new DeferredStatement(insert, true, alone, onFailure);
  }

  /**
   * Returns an insert that lets plain statements pass.
   *
   * @param alone writes the row if the insert cannot wait for the commit
   */
  public static DeferredStatement last(
      GuardedInsert insert, Action<?> alone, Consumer<SQLException> onFailure) {
    return new DeferredStatement(insert, false, alone, onFailure);
  }

  /** Returns an action that is needed only before a call that may end the transaction unseen. */
  public static DeferredStatement precaution(Action<?> action) {
    return new DeferredStatement(null, false, action, failure -> {});
  }

  public State state() {
    return state;
  }

  @Nullable GuardedInsert insert() {
    return insert;
  }

  boolean keepsOrder() {
    return keepsOrder;
  }

  /** Returns whether the transaction has run ahead of this insert, and may be a duplicate's. */
  boolean isInboxRow() {
    return insert != null && !keepsOrder;
  }

  void runAlone(Connection connection) throws SQLException {
    state = State.FAILED;
    try {
      alone.apply(connection);
    } catch (SQLException e) {
      fail(e);
      throw e;
    }
    state = State.SENT;
  }

  void markInDoubt() {
    state = State.IN_DOUBT;
  }

  void markSent() {
    state = State.SENT;
  }

  void fail(SQLException failure) {
    state = State.FAILED;
    onFailure.accept(failure);
  }

  void drop() {
    state = State.DROPPED;
  }
}
