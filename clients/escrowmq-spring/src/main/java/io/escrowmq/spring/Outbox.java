package io.escrowmq.spring;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.Implementation.Tables;
import io.escrowmq.spring.internal.client.LoginCheck;
import io.escrowmq.spring.internal.client.SharedClient;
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
  private final LoginCheck login;

  Outbox(SharedClient client, Implementation.Sender sender, OutboxSettings settings) {
    this.client = client;
    this.sender = sender;
    this.settings = settings;
    this.login = new LoginCheck(client);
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

  /**
   * Returns the reason why no message can be sent: a result of the last {@link #problems}, a
   * read-only database, a table that belongs to another cluster, or a refused log-in. An
   * unreachable broker is no such reason.
   *
   * @param hasSenders whether the application is known to send; if false, the result is empty until
   *     a send has needed the database
   */
  public Optional<String> refusal(boolean hasSenders) {
    boolean relays = writesRows() && settings.relay() && sends(hasSenders);
    return databaseRefusal(hasSenders)
        .or(() -> relays || needsBroker(hasSenders) ? login.refusal() : Optional.empty());
  }

  private boolean sends(boolean hasSenders) {
    return hasSenders || sender.tables().filter(Tables::hasSent).isPresent();
  }

  private Optional<String> databaseRefusal(boolean hasSenders) {
    if (sender.tables().isPresent()) {
      return sender.tables().get().refusal(hasSenders);
    }
    boolean needsDatabase =
        settings.withoutTransaction() != OutboxSettings.WithoutTransaction.DIRECT
            && mode() != TransactionMode.AFTER_COMMIT;
    return hasSenders && needsDatabase
        ? Optional.of(
            "sends need a transaction, but the application has no DataSource, or has several and none is @Primary")
        : Optional.empty();
  }

  /**
   * Returns whether the application sends, and fails to while no broker is reachable. Does not
   * block.
   *
   * @param hasSenders see {@link #refusal}
   */
  public boolean needsBroker(boolean hasSenders) {
    return sends(hasSenders) && !writesRows();
  }

  /** Whether a send in a transaction writes a row of {@code escrow_outbox}, and needs no broker. */
  public boolean writesRows() {
    return mode() == TransactionMode.OUTBOX && sender.tables().isPresent();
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
   * Like {@link #resume}, for an application that may never send. No relay starts until a message
   * is sent or the table has been used, because a relay needs the permission to publish.
   */
  public void resumeAsReceiver() {
    sender.tables().ifPresent(Tables::deferRelays);
    resume();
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
