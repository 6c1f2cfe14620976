package io.escrowmq.spring.internal.template;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.client.LoginCheck;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.sending.AfterCommitPath;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.sending.MessageSender;
import io.escrowmq.spring.internal.sending.NoDatabasePath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.waiting.ThreadConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Owns an application's client and send path, and reports whether they work. Thread-safe. */
public final class DefaultOutbox implements Outbox {

  private static final Logger log = LoggerFactory.getLogger(Outbox.class);

  private final SharedClient client;
  private final MessageSender sender;
  private final Optional<MessagingTables> tables;
  private final OutboxSettings settings;
  private final LoginCheck login;

  public DefaultOutbox(
      SharedClient client,
      CommitPath path,
      Optional<DatabaseAccess> database,
      OutboxSettings settings) {
    this.client = client;
    this.sender = new MessageSender(new PlainSender(client), path, database, settings);
    this.tables = path instanceof MessagingTables it ? Optional.of(it) : Optional.empty();
    this.settings = settings;
    this.login = new LoginCheck(client);
  }

  public static DefaultOutbox create(
      ServerAddress address, OutboxSettings settings, Optional<ApplicationDatabase> database) {
    SharedClient client =
        new SharedClient(
            address, settings.group().orElse(SharedClient.UNNAMED), settings.compressBatches());
    PlainSender plain = new PlainSender(client);
    CommitPath path;
    if (database.isPresent()) {
      path = new MessagingTables(plain, settings, database.get());
    } else {
      boolean afterCommit = settings.transactions() == TransactionMode.AFTER_COMMIT;
      path = afterCommit ? new AfterCommitPath(plain) : new NoDatabasePath();
    }
    return new DefaultOutbox(client, path, database.map(ApplicationDatabase::access), settings);
  }

  /** Returns the implementation of an application's bean. */
  public static DefaultOutbox of(Outbox bean) {
    if (bean instanceof DefaultOutbox outbox) {
      return outbox;
    }
    throw new SetupException(
        "The Outbox bean is a " + bean.getClass().getName(), "Create it with EscrowBeans.outbox.");
  }

  @Override
  public TransactionMode mode() {
    return settings.transactions();
  }

  @Override
  public List<OutboxRelay> relays() {
    return tables.map(MessagingTables::relays).orElseGet(List::of);
  }

  @Override
  public long flush(Duration timeout) {
    ThreadConnections.releaseIdle();
    return tables.map(paths -> paths.flush(timeout)).orElse(0L);
  }

  @Override
  public List<String> problems() {
    return tables.flatMap(MessagingTables::missingTable).stream().toList();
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
    return hasSenders || tables.filter(MessagingTables::hasSent).isPresent();
  }

  private Optional<String> databaseRefusal(boolean hasSenders) {
    if (tables.isPresent()) {
      return tables.get().refusal(hasSenders);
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
    return sender.writesRows();
  }

  public SharedClient client() {
    return client;
  }

  public MessageSender sender() {
    return sender;
  }

  @Override
  public void resume() {
    tables.ifPresent(MessagingTables::resume);
  }

  /**
   * Like {@link #resume}, for an application that may never send. No relay starts until a message
   * is sent or the table has been used, because a relay needs the permission to publish.
   */
  public void resumeAsReceiver() {
    tables.ifPresent(MessagingTables::deferRelays);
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
    tables.ifPresent(MessagingTables::connect);
  }

  @Override
  public void close() {
    tables.ifPresent(MessagingTables::close);
    client().close();
  }
}
