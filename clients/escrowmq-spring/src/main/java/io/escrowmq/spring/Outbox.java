package io.escrowmq.spring;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.Implementation.Tables;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.messages.ExternalizedEvents;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an application's messages, either immediately or with the current transaction. Connects at
 * the first message. Thread-safe.
 */
public final class Outbox implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Outbox.class);

  private final SharedClient client;
  private final Implementation.Sender sender;
  private final OutboxSettings settings;
  final ExternalizedEvents events = new ExternalizedEvents();

  Outbox(SharedClient client, Implementation.Sender sender, OutboxSettings settings) {
    this.client = client;
    this.sender = sender;
    this.settings = settings;
  }

  /** Returns the configured mode. */
  public TransactionMode mode() {
    return settings.transactions();
  }

  /** Returns the running relays, one for each tenant's table {@code escrow_outbox}. */
  public List<OutboxRelay> relays() {
    return sender.tables().map(Tables::relays).orElseGet(List::of);
  }

  /**
   * Applies {@link OutboxRelay#flush} to each tenant's table, and returns the number of unsent
   * rows.
   *
   * @throws IllegalStateException if a table cannot be read
   */
  public long flush(Duration timeout) {
    return sender.tables().map(paths -> paths.flush(timeout)).orElse(0L);
  }

  /** Checks the table that the mode needs, and returns a line if it is missing. */
  public List<String> problems() {
    return sender.tables().flatMap(Tables::missingTable).stream().toList();
  }

  /**
   * Whether the application sends in transactions, and the last {@link #problems} fail them all.
   */
  public boolean failsAllSends() {
    return sender.tables().filter(Tables::failsAllSends).isPresent();
  }

  /** Returns the database once {@link TransactionMode#ENQUEUE} is selected. Does not block. */
  Optional<BusinessDatabase> enqueueDatabase() {
    return sender.tables().flatMap(Tables::enqueueDatabase);
  }

  /** Returns the name that identifies the application. */
  String group() {
    return client().group();
  }

  SharedClient client() {
    return client;
  }

  Implementation.Sender sender() {
    return sender;
  }

  /**
   * Starts the work that other processes of this application may have left, in any mode: relays the
   * rows of {@code escrow_outbox}, and answers check-backs.
   */
  public void resume() {
    sender.tables().ifPresent(Tables::resume);
  }

  /**
   * Connects in advance, so that the first message need not wait. If that fails, the first message
   * tries again.
   */
  public void connect() {
    try {
      client().wire().prepare();
    } catch (IllegalArgumentException | IllegalStateException e) {
      log.debug("Could not connect in advance; the first message will try again", e);
    }
    sender.tables().ifPresent(Tables::connect);
  }

  /** Waits for the messages in flight and closes the connections. */
  @Override
  public void close() {
    sender.tables().ifPresent(Tables::close);
    client().close();
  }
}
