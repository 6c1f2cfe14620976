package io.escrowmq.spring.internal.half;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mode {@code TransactionMode.HALF}; {@link HalfTransaction} has the protocol. This class also
 * answers check-backs and cleans the journal. Thread-safe.
 */
public final class HalfMessagePath implements CommitPath {

  private static final Logger log = LoggerFactory.getLogger(HalfMessagePath.class);

  public static final String NO_JOURNAL =
      "messages cannot join transactions: the table escrow_tx is missing. Create it"
          + " (docs/reference/spring-tables.md), or set escrowmq.client.create-tables=always";

  private static final long CLEANUP_INTERVAL_MS = 60_000;

  private final SharedClient client;
  private final OutboxSettings settings;
  private final DatabaseAccess database;
  private final JournalDirectory journals;
  private volatile @Nullable HalfProducer producer;
  private volatile long cleanedMs = ClientClock.SYSTEM.nowMs();

  /** Creates the path, which connects at the first transactional message. */
  public HalfMessagePath(
      SharedClient client, OutboxSettings settings, ApplicationDatabase database) {
    this.client = client;
    this.settings = settings;
    this.database = database.access();
    this.journals = new JournalDirectory(this.database);
  }

  @Override
  public Participant join() {
    return new HalfTransaction(database, journals, connected(), client.address());
  }

  /**
   * Connects if a journal has rows, because their transactions may be undecided and this process
   * must answer their check-backs.
   */
  public void resume() {
    if (producer == null && journals.candidates().values().stream().anyMatch(this::hasRows)) {
      connected();
    }
  }

  private boolean hasRows(DatabaseAccess candidate) {
    try {
      return journals.hasRows(candidate);
    } catch (SQLException e) {
      log.debug("A journal cannot be read; the next check follows shortly", e);
      return false;
    }
  }

  /** Connects and names the journals, so that the first message need not wait. */
  public void connect() throws SQLException {
    for (DatabaseAccess tenant : database.tenants().values()) {
      tenant.withJournal(journals::name);
    }
    connected().register();
  }

  /** Renews this process's rows in the journals, and cleans them. Call it every ten seconds. */
  public void maintain() {
    HalfProducer running = producer;
    if (running == null) {
      resume();
      return;
    }
    running.register();
    long nowMs = ClientClock.SYSTEM.nowMs();
    if (Math.abs(nowMs - cleanedMs) >= CLEANUP_INTERVAL_MS) {
      cleanedMs = nowMs;
      running.cleanJournals(nowMs);
    }
  }

  public void unregister() {
    HalfProducer running = producer;
    if (running != null) {
      running.unregister();
    }
  }

  public void cleanJournals(long nowMs) {
    HalfProducer running = producer;
    if (running != null) {
      running.cleanJournals(nowMs);
    }
  }

  private HalfProducer connected() {
    HalfProducer running = producer;
    return running == null ? start() : running;
  }

  private synchronized HalfProducer start() {
    try {
      HalfProducer running = producer;
      if (running == null) {
        Duration timeout = Collections.min(List.of(settings.commitTimeout(), Duration.ofDays(1)));
        running =
            new HalfProducer(
                client, settings.group().orElseGet(this::defaultGroup), timeout, journals);
        running.sweepPeriodically();
        producer = running;
      }
      return running;
    } catch (IllegalArgumentException e) {
      throw new SendFailedException(
          "no connection to " + client.address() + ": " + e.getMessage(), e);
    }
  }

  /** Derives the group from the default journal, on a thread that has no current tenant. */
  private String defaultGroup() {
    try {
      return CompletableFuture.supplyAsync(
              this::readDefaultGroup, task -> DaemonThreads.start("journal", task))
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private String readDefaultGroup() {
    if (database.needsTenant()) {
      throw new SetupException(
          "The application has no name, and no default tenant from which a name could be derived",
          "Set spring.application.name or escrowmq.client.group.");
    }
    try {
      return SharedClient.UNNAMED + "-" + database.withJournal(journals::name);
    } catch (SQLException e) {
      throw HalfTransaction.journalFailure(e);
    }
  }
}
