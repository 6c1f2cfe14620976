package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.PipelinedTable;
import io.escrowmq.spring.internal.transactions.PipelinedTable.Target;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether an inbox row may wait for the commit. A wrong guess costs a call that is rolled
 * back, because the primary key still refuses the commit of a duplicate. Thread-safe.
 */
final class InboxDeferral {

  /** The broker's stamp on the messages of an outbox, whose relay stores each batch once. */
  private static final String OUTBOX_STAMP = "DUP_INFO";

  /** A relay sends a row again only after a restore or a failover, which takes longer. */
  private static final long MAX_RELAY_DELAY_MS = 3_000;

  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PipelinedTable table;
  private volatile long resumeNanos = System.nanoTime();

  InboxDeferral(DatabaseAccess database) {
    this.table = new PipelinedTable(database, "escrow_inbox");
  }

  /**
   * The client repeats the messages of a failed batch, some of which may have been committed.
   * Without a second attempt, a broken connection must show before the method is called.
   */
  static boolean suits(ListenerConfig config) {
    return config.deliveryMode().batch() == 1
        && !config.deliveryMode().shareTransaction()
        && config.listenerRetryPolicy().maxAttempts() > 1;
  }

  /** Returns whether the group cannot have received the message before. */
  boolean isFirstDelivery(IncomingMessage incoming) {
    Received message = ReceivedMessage.of(incoming).received();
    return message.isFirstRead()
        && message.property(OUTBOX_STAMP).isPresent()
        && Wire.stored(message).storeMs() - message.sentAt().toEpochMilli() < MAX_RELAY_DELAY_MS
        && !DerivedIds.isDerived(message.id()) // a listener's replay repeats such ids
        && System.nanoTime() - resumeNanos >= 0;
  }

  /** Returns the qualified name of the table; empty if the row must be written at once. */
  Optional<String> tableOf(Connection connection) throws SQLException {
    return table.reachedBy(connection).map(Target::name);
  }

  /** Called after a wrong guess, which others are likely to follow. */
  void pause() {
    resumeNanos = System.nanoTime() + PAUSE_NANOS;
  }

  void onRefusal(SQLException failure) {
    table.onFailure(failure);
  }
}
