package io.escrowmq.job.worker.delivery;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.ReusedKeyException;
import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.receiver.InboxSubscription;
import io.escrowmq.receiver.internal.CheckpointedGroup;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.receiver.internal.ReplayableTransaction;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.TableSchema;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleConsumer;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes messages as rows of a database table, exactly once: one transaction writes the rows and
 * records the messages' ids in {@code escrow_inbox}. Checkpoints repeat the messages that a restore
 * of the database has lost.
 */
public final class DatabaseSink implements DeliverySink {
  private static final Logger log = LoggerFactory.getLogger(DatabaseSink.class);
  private static final int MAX_BATCH_SIZE = 256;
  private static final int MAX_TRANSACTIONS = 4;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration MIN_INBOX_RETENTION = Duration.ofDays(7);
  private static final Duration CLEAN_INTERVAL = Duration.ofMinutes(10);

  /** Covers the differences between the clocks of the brokers and this worker. */
  private static final Duration CLEAN_MARGIN = Duration.ofDays(1);

  /**
   * How long the cleanup of the inbox is postponed after a start, an outage or a restore. Old
   * messages may be redelivered then, and their inbox rows must still exist to detect the
   * duplicates.
   */
  private static final Duration CLEAN_DELAY = Duration.ofHours(1);

  private static final int MIN_CLEANED_ROWS = 10_000;

  /** Limits the immediate attempts of a transaction that competes with others for a key. */
  private static final int MAX_ATTEMPTS = 20;

  private final DeliveredTable table;
  private final RowReader reader;
  private final KeyVersionTable versions;
  private final DatabaseProduct product;
  private final HikariDataSource pool;
  private final Jdbi jdbi;
  private final Inbox inbox = Inbox.create();
  private final TimeSource time;
  private final AtomicLong nextCleanNanos;
  private volatile @Nullable TargetTable target;

  private record TransactionHooks(
      HandleConsumer<SQLException> atBegin, HandleConsumer<SQLException> beforeCommit) {}

  DatabaseSink(DeliveredTable table, JobDestination.Jdbc database, TimeSource time) {
    this.table = table;
    this.reader = new RowReader(table);
    this.versions = new KeyVersionTable(table);
    this.time = time;
    this.nextCleanNanos = new AtomicLong(time.nanos() + CLEAN_DELAY.toNanos());
    this.product = DatabaseProduct.of(database.url());
    HikariConfig config = new HikariConfig();
    config.setPoolName(table.group());
    config.setMaximumPoolSize(MAX_TRANSACTIONS + 1); // one for the checkpoints
    config.setMinimumIdle(0);
    config.setInitializationFailTimeout(-1);
    config.setConnectionTimeout(CONNECT_TIMEOUT.toMillis());
    product.configure(config, STATEMENT_TIMEOUT);
    config.setDataSource(new PrimaryDataSource(database, config.getDataSourceProperties()));
    this.pool = new HikariDataSource(config);
    this.jdbi = Jdbi.create(pool);
  }

  /**
   * Checks that the database has the tables of the inbox and its checkpoints, and a target table
   * that fits the script's columns and the results that have waited since a time. Changes nothing.
   *
   * @throws IllegalArgumentException with the cause and the remedy
   */
  public static void check(
      DeliveredTable table, JobDestination.Jdbc database, long waitingSinceMs, TimeSource time) {
    try (DatabaseSink sink = new DatabaseSink(table, database, time);
        Handle handle = sink.jdbi.open()) {
      sink.reader.declarationsSince(waitingSinceMs).forEach(sink.target(handle)::mapping);
    } catch (DeliveryException | JdbiException | SQLException e) {
      throw new IllegalArgumentException(
          "table %s cannot be delivered to %s: %s"
              .formatted(table.delivery().table(), table.delivery().destination(), cause(e)),
          e);
    }
  }

  /**
   * Inspects the table of a job that predates the checks in the background, so that an idle job has
   * its finding too.
   */
  DatabaseSink findDefects() {
    if (table.predatesChecks()) {
      Thread.startVirtualThread(() -> {
        try (Handle handle = jdbi.open()) {
          TargetTable _ = target(handle);
        } catch (DeliveryException | JdbiException | SQLException e) {
          log.warn("delivery {} cannot inspect its table yet: {}", table.group(), cause(e));
        }
      });
    }
    return this;
  }

  @Override
  public List<String> defects() {
    return Optional.ofNullable(target).map(TargetTable::defects).orElse(List.of());
  }

  @Override
  public int maxBatchSize() {
    return MAX_BATCH_SIZE;
  }

  @Override
  public int concurrency() {
    return MAX_TRANSACTIONS;
  }

  /** Subscribes in each session of the group's checkpoints. */
  InboxSubscription supervise(EscrowClient client, Function<GroupSession, Subscription> listen) {
    return InboxSubscription.supervised(
        new CheckpointedGroup(() -> client, "", table.group(), List.of(table.delivery().topic())),
        new CheckpointDatabase(
            TableSchema.DEFAULT,
            ProcessedRows.INBOX,
            () -> Map.of("", pool),
            table.delivery().destination()),
        null,
        session -> {
          postponeCleaning();
          return listen.apply(session);
        });
  }

  private void postponeCleaning() {
    nextCleanNanos.set(time.nanos() + CLEAN_DELAY.toNanos());
  }

  /**
   * Like {@link #deliver(List)}, and registers the transaction with the checkpoints.
   *
   * @throws CheckpointPendingException if the messages must wait for a checkpoint
   */
  void deliver(List<Received> messages, GroupSession session) {
    Map<String, List<String>> keysByBroker =
        messages.stream()
            .collect(
                groupingBy(
                    it -> Wire.broker(it).orElseThrow(),
                    mapping(table::deduplicationKey, toList())));
    ReplayableTransaction transaction = new ReplayableTransaction(session, () -> false);
    try (transaction) {
      deliver(
          messages,
          new TransactionHooks(
              it -> transaction.begin(it.getConnection(), keysByBroker.keySet()),
              it -> transaction.verify(it.getConnection(), keysByBroker)));
      transaction.onCommit();
    } catch (DeliveryException e) {
      if (e.isRejection()) {
        transaction.verifyAfter(e);
      }
      throw e;
    }
  }

  @Override
  public void deliver(List<Received> messages) {
    deliver(messages, new TransactionHooks(_ -> {}, _ -> {}));
  }

  private void deliver(List<Received> messages, TransactionHooks hooks) {
    Map<String, byte[]> bodies = bodiesByKey(messages);
    try (Handle handle = jdbi.open()) {
      write(handle, messages, bodies, hooks);
    } catch (CheckpointPendingException e) {
      throw e;
    } catch (RuntimeException | SQLException e) {
      DeliveryException failure =
          e instanceof DeliveryException known ? known : DeliveryException.outage(cause(e));
      if (!failure.isRejection()) {
        // After a switchover, the pooled connections may still lead to the former primary.
        pool.getHikariPoolMXBean().softEvictConnections();
        target = null;
        postponeCleaning();
      }
      throw failure;
    }
  }

  /**
   * Deletes a page of the inbox rows whose messages the group can no longer receive, when due.
   *
   * @param oldestAge returns the age of the oldest message that the group can still receive
   */
  void cleanInboxIfDue(Supplier<Duration> oldestAge) {
    long dueNanos = nextCleanNanos.get();
    if (time.nanos() - dueNanos <= 0
        || !nextCleanNanos.compareAndSet(dueNanos, time.nanos() + CLEAN_INTERVAL.toNanos())) {
      return;
    }
    Instant now = Instant.ofEpochMilli(time.nowMs());
    Duration age;
    try {
      age = Collections.max(List.of(oldestAge.get().plus(CLEAN_MARGIN), MIN_INBOX_RETENTION));
    } catch (ClientException | IllegalStateException e) {
      log.warn("delivery {} keeps its old rows of escrow_inbox: {}", table.group(), e.getMessage());
      return;
    }
    if (cleanInbox(now.minus(age))) {
      nextCleanNanos.set(dueNanos);
    }
  }

  private void write(
      Handle handle, List<Received> messages, Map<String, byte[]> bodies, TransactionHooks hooks)
      throws SQLException {
    for (int attempt = 1; ; attempt++) {
      // Only an error of the rows or of their commit can be the fault of a message.
      AtomicBoolean writesRows = new AtomicBoolean();
      try {
        handle.useTransaction(transaction -> {
          hooks.atBegin().useHandle(transaction);
          product.begin(transaction.getConnection());
          TargetTable resolved = target(transaction);
          inbox.onceEach(
              transaction.getConnection(),
              table.group(),
              bodies,
              (_, keys) -> {
                List<DeliveredRow> rows =
                    versions.advance(
                        transaction, read(messages, bodies, Set.copyOf(keys)), resolved);
                writesRows.set(true);
                resolved.write(transaction, rows);
              });
          hooks.beforeCommit().useHandle(transaction);
          product.beforeCommit(transaction.getConnection());
        });
        return;
      } catch (ReusedKeyException _) {
        throw DeliveryException.rejected("another message with the same id has been delivered");
      } catch (JdbiException e) {
        String state = sqlCause(e).map(SQLException::getSQLState).orElse("");
        if (writesRows.get() && !state.isEmpty() && !SqlErrors.isOutage(e)) {
          throw DeliveryException.rejected(product.explainRejection(cause(e)));
        } else if (attempt == MAX_ATTEMPTS || !state.matches("23...|40001|40P01")) {
          throw e;
        }
      }
    }
  }

  private List<DeliveredRow> read(
      List<Received> messages, Map<String, byte[]> bodies, Set<String> newKeys) {
    return messages.stream()
        .filter(it -> newKeys.contains(table.deduplicationKey(it)))
        .map(it -> reader.read(it, requireNonNull(bodies.get(table.deduplicationKey(it)))))
        .toList();
  }

  private Map<String, byte[]> bodiesByKey(List<Received> messages) {
    Map<String, byte[]> bodies = new LinkedHashMap<>();
    for (Received message : messages) {
      String key = table.deduplicationKey(message);
      if (key.length() > Inbox.MAX_CHARACTERS) {
        throw DeliveryException.rejected(
            "the id is "
                + (key.length() - Inbox.MAX_CHARACTERS)
                + " characters too long for the inbox");
      }
      if (bodies.put(key, DeliveredTable.body(message)) != null) {
        // The batch fails if two messages have the same id. The client then passes the messages one
        // at a time, and the inbox compares their content.
        throw DeliveryException.outage("two messages have the id " + message.id());
      }
    }
    return bodies;
  }

  private TargetTable target(Handle handle) throws SQLException {
    TargetTable known = target;
    List<TargetColumn> columns =
        TargetTable.describe(handle.getConnection(), product, table.delivery().targetTable());
    if (known == null || !known.columns().equals(columns)) {
      known = new TargetTable(table, product, columns);
      reader.declarationsSince(Long.MAX_VALUE).forEach(known::mapping);
      known.checkKey(handle.getConnection());
      requireTable(handle, "escrow_inbox", "content_hash", "inbox");
      requireTable(handle, "escrow_inbox_checkpoint", "epoch", "recovery");
      target = known;
    } else if (product == DatabaseProduct.MARIADB) {
      // Without the unique key, the upsert of MariaDB and MySQL would insert a second row.
      known.checkKey(handle.getConnection());
    }
    return known;
  }

  private void requireTable(Handle handle, String name, String column, String script) {
    try {
      List<String> _ =
          handle
              .createQuery("select " + column + " from " + name + " where 1 = 0")
              .mapTo(String.class)
              .list();
    } catch (JdbiException e) {
      throw DeliveryException.outage(
          "exactly-once delivery needs the table %s. Create the table with the output of './mq ddl %s --vendor %s' (%s)"
              .formatted(name, script, product.name().toLowerCase(Locale.ROOT), cause(e)));
    }
  }

  /**
   * Deletes a page of this consumer group's old inbox rows, and returns whether more may remain.
   * {@link Inbox#clean} is not used, because it would also delete the rows of other applications.
   */
  boolean cleanInbox(Instant before) {
    String oldRows = " from escrow_inbox where consumer_group = ? and processed_at_ms <= ?";
    try {
      return jdbi.inTransaction(handle -> {
        product.begin(handle.getConnection());
        Optional<Long> pageEndMs =
            handle
                .select(
                    "select processed_at_ms"
                        + oldRows
                        + " order by processed_at_ms limit 1 offset "
                        + MIN_CLEANED_ROWS,
                    table.group(),
                    before.toEpochMilli())
                .mapTo(Long.class)
                .findOne();
        handle.execute("delete" + oldRows, table.group(), pageEndMs.orElse(before.toEpochMilli()));
        return pageEndMs.isPresent();
      });
    } catch (JdbiException | SQLException e) {
      log.warn("delivery {} cannot delete old rows of escrow_inbox: {}", table.group(), cause(e));
      return false;
    }
  }

  private static String cause(Exception failure) {
    return failure instanceof DeliveryException
        ? String.valueOf(failure.getMessage())
        : sqlCause(failure).map(SQLException::getMessage).orElse(failure.toString());
  }

  private static Optional<SQLException> sqlCause(Exception failure) {
    return CauseChain.of(failure)
        .filter(SQLException.class::isInstance)
        .map(SQLException.class::cast)
        .reduce((_, inner) -> inner);
  }

  @Override
  public void close() {
    pool.close();
  }
}
