package io.escrowmq.receiver;

import io.escrowmq.inbox.Work;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.util.List;
import java.util.function.Function;
import javax.sql.DataSource;

/**
 * Receives messages into a database, so that each message takes effect there once. After a restore
 * of the database, the group reads the lost messages again.
 *
 * <pre>{@code
 * InboxReceiver.of(client, dataSource)
 *     .listen(Listening.to("payments", "credit-service"), (message, connection) -> credit(connection, message));
 * }</pre>
 *
 * <p>Needs the tables {@code escrow_inbox} and {@code escrow_inbox_checkpoint}, which all instances
 * of a group must share, and an EscrowMQ server. Immutable and thread-safe.
 */
public final class InboxReceiver {

  /**
   * The effects of messages.
   *
   * @param <T> a message or a list of messages
   */
  @FunctionalInterface
  public interface Handler<T> {

    /**
     * Does all of the work on the given connection, which refuses to commit. Throwing rolls the
     * work back, and causes a later redelivery.
     */
    void handle(T received, Connection connection) throws Exception;
  }

  private final EscrowClient client;
  private final ReceiverSettings settings;

  private InboxReceiver(EscrowClient client, ReceiverSettings settings) {
    this.client = client;
    this.settings = settings;
  }

  /** Returns a receiver that recognizes a message by its id, in the default schema's tables. */
  public static InboxReceiver of(EscrowClient client, DataSource database) {
    return new InboxReceiver(
        client,
        new ReceiverSettings(database, TableSchema.DEFAULT, Received::id, Received::body, null));
  }

  /**
   * Returns a copy that uses the tables in another schema.
   *
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public InboxReceiver inSchema(String schema) {
    return new InboxReceiver(client, settings.withSchema(TableSchema.of(schema)));
  }

  /**
   * Returns a copy that recognizes a message by a business key of 1 to 255 characters. A known key
   * with another body fails, and so ends as a dead letter.
   */
  public InboxReceiver keyedBy(Function<Received, String> key) {
    return keyedBy(key, Received::body);
  }

  /** Like {@link #keyedBy(Function)}, and compares the given content in place of the body. */
  public InboxReceiver keyedBy(Function<Received, String> key, Function<Received, byte[]> content) {
    return new InboxReceiver(client, settings.withKey(key, content));
  }

  /**
   * Returns a copy whose group {@code mq group rebuild} can rebuild. One instance runs the work,
   * after all have stopped, in a transaction that also empties the group's inbox.
   *
   * @param clear deletes everything that the handler has written; repeated after a failure
   */
  public InboxReceiver onRebuild(Work<?> clear) {
    return new InboxReceiver(
        client,
        settings.withRebuild(rows ->
            WorkTransaction.<Boolean, Exception>run(
                settings.database(),
                connection ->
                    rows.clear(
                        connection,
                        () -> {
                          clear.on(WorkTransaction.guard(connection));
                          return true;
                        }),
                () -> {})));
  }

  /**
   * Calls the handler for each message that the group has not processed, in a transaction with the
   * message's inbox row. Returns immediately, and receives until the subscription or the client is
   * closed.
   *
   * @throws IllegalArgumentException for a broadcast
   */
  public InboxSubscription listen(Listening listening, Handler<Received> handler) {
    return listen(
        listening, 1, (messages, connection) -> handler.handle(messages.getFirst(), connection));
  }

  /**
   * Like {@link #listen(Listening, Handler)}, with one transaction for each batch. A handler that
   * sends through an outbox gets one message at a time, after its first batch was rolled back.
   *
   * @param maxBatchSize as for {@link EscrowClient#listen(Listening, int,
   *     io.escrowmq.light.Listener)}
   */
  public InboxSubscription listen(
      Listening listening, int maxBatchSize, Handler<List<Received>> handler) {
    return InboxSubscription.start(client, settings, listening, maxBatchSize, handler);
  }
}
