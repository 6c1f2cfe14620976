package io.escrowmq.spring;

import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates an application's {@link Outbox}. */
public final class Outboxes {

  private static final Logger log = LoggerFactory.getLogger(Outboxes.class);

  /** The application's name in client and group names, if the settings name no group. */
  static final String UNNAMED = "application";

  private Outboxes() {}

  /**
   * Creates an outbox, which connects at the first message.
   *
   * @param group identifies this application to the server; all its instances, and no other
   *     application, use the same name
   * @param database the database whose transactions messages join. If it is empty, every send
   *     within a transaction fails, unless the mode is {@link TransactionMode#AFTER_COMMIT}
   */
  public static Outbox create(
      ServerAddress address,
      String group,
      TransactionMode mode,
      Optional<BusinessDatabase> database) {
    return create(
        address,
        new OutboxSettings(Optional.of(group), mode, OutboxSettings.DEFAULT_COMMIT_TIMEOUT),
        database);
  }

  /** Creates an outbox with the given settings. */
  public static Outbox create(
      ServerAddress address, OutboxSettings settings, Optional<BusinessDatabase> database) {
    SharedClient client =
        new SharedClient(address, settings.group().orElse(UNNAMED), settings.compressBatches());
    PlainSender plain = new PlainSender(client);
    if (settings.transactions() == TransactionMode.AFTER_COMMIT) {
      return new Outbox(plain, new AfterCommitPath(plain));
    }
    return new Outbox(
        plain,
        database
            .<CommitPath>map(source -> new LazyCommitPath(() -> choose(client, settings, source)))
            .orElseGet(NoDatabasePath::new));
  }

  private static CommitPath choose(
      SharedClient client, OutboxSettings settings, BusinessDatabase database) throws SQLException {
    TransactionMode mode = settings.transactions();
    boolean enqueue =
        mode == TransactionMode.ENQUEUE || (mode == TransactionMode.AUTO && database.canEnqueue());
    if (enqueue) {
      log.info("Messages within transactions: enqueue (rows in the same commit)");
      return new EnqueuePath(database, database.intake());
    }
    if (!database.hasTable("escrow_tx")) {
      throw new IllegalStateException(
          "messages cannot join transactions: the database has neither the function"
              + " escrowmq_send nor the table escrow_tx. Create one of them (docs/spring.md,"
              + " Tables), or set escrowmq.client.create-tables=always");
    }
    log.info("Messages within transactions: half (held by the server until the commit)");
    return new HalfMessagePath(client, settings, database);
  }
}
