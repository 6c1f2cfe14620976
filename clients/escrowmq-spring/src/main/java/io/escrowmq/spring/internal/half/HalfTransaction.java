package io.escrowmq.spring.internal.half;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Transaction;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.half.JournalDirectory.Identity;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.sending.LastDecision;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.PostgresTransactionMark;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.JournalTable.Insertion;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The half messages of one database transaction. Confined to the transaction's thread.
 *
 * <ol>
 *   <li>Each send writes a journal row with a new key. The first send also starts an {@link
 *       EarlyHold} under its key, unless the message has an ordering key.
 *   <li>Before the commit, one query finds the rows that have survived savepoints. Their messages
 *       are held under the key of the first surviving row. So a key is committed only together with
 *       the rows of all its messages, and a check-back needs no more than that key's row. For a
 *       single row, a {@link PostgresTransactionMark} usually replaces the query.
 *   <li>After the commit has begun, only the journal decides a rollback.
 * </ol>
 */
final class HalfTransaction implements CommitPath.Participant {

  private static final Logger log = LoggerFactory.getLogger(HalfTransaction.class);

  /** The maximum number of messages that the server accepts in one transaction. */
  private static final int MAX_MESSAGES = 1024;

  private final DatabaseAccess database;
  private final JournalDirectory journals;
  private final HalfProducer producer;
  private final ServerAddress address;
  private final Optional<CurrentTransaction> transaction = CurrentTransaction.find();
  private final List<Row> unheld = new ArrayList<>();
  private final List<Held> held = new ArrayList<>();
  private @Nullable Row last;
  private @Nullable EarlyHold early;
  private boolean prepared;
  private boolean ordered;

  private record Row(
      String key,
      MessageDraft message,
      Identity journal,
      Connection connection,
      Insertion insertion,
      @Nullable PostgresTransactionMark mark) {}

  /**
   * A transaction of the broker.
   *
   * @param verified whether no code of the application can run between the query and the commit
   */
  private record Held(Transaction transaction, Row row, boolean verified) {}

  HalfTransaction(
      DatabaseAccess database,
      JournalDirectory journals,
      HalfProducer producer,
      ServerAddress address) {
    this.database = database;
    this.journals = journals;
    this.producer = producer;
    this.address = address;
  }

  @Override
  public void add(MessageDraft message) {
    // A hold takes the message's place in the order of its key, which is that of the commit.
    boolean holdEarly = last == null && transaction.isPresent() && message.orderingKey() == null;
    try {
      unheld.add(database.inTransaction(connection -> write(connection, message, holdEarly)));
      ordered |= message.orderingKey() != null;
    } catch (SQLException e) {
      throw journalFailure(e);
    }
  }

  private Row write(Connection connection, MessageDraft message, boolean holdEarly)
      throws SQLException {
    JournalTable table = new JournalTable(database.schema(), connection);
    Optional<Identity> predicted =
        last == null ? journals.predict(table) : Optional.of(last.journal());
    for (int attempt = 0; attempt < 2; attempt++) {
      Identity journal =
          attempt == 0 && predicted.isPresent() ? predicted.get() : journals.identify(table);
      String key = producer.newKey(journal, table);
      if (holdEarly) {
        abandonEarlyHold();
        early = producer.holdEarly(key, message.outgoing());
      }
      // A mark belongs to a physical connection, which JTA may release before the commit.
      PostgresTransactionMark mark =
          last == null && !isGlobal()
              ? PostgresTransactionMark.create(connection).orElse(null)
              : null;
      Insertion insertion = table.insert(key, journal.location(), mark);
      if (insertion != Insertion.OTHER_LOCATION) {
        last = new Row(key, message, journal, connection, insertion, mark);
        return last;
      }
    }
    throw new SQLException("the connection changes its schema between two statements");
  }

  @Override
  public void prepare() {
    List<Row> rows = List.copyOf(unheld);
    unheld.clear();
    try {
      if (!rows.isEmpty() && isGlobal()) {
        // JTA may have released the connection on which the rows were written.
        database.inTransaction(connection -> holdSurvivors(connection, rows));
      } else if (!rows.isEmpty()) {
        holdSurvivors(rows.get(0).connection(), rows);
      }
      prepared = true;
    } catch (SQLException e) {
      throw journalFailure(e);
    } catch (ClientException | IllegalArgumentException e) {
      throw new SendFailedException(
          MessageDraft.describeAll(rows.stream().map(Row::message).toList())
              + " not confirmed as held by the server ("
              + address
              + "): "
              + e.getMessage(),
          e);
    } finally {
      abandonEarlyHold();
    }
  }

  /** Returns the number of messages that are held. */
  private int holdSurvivors(Connection connection, List<Row> rows) throws SQLException {
    List<Row> survivors =
        isMarkedIntact(rows)
            ? rows
            : survivors(new JournalTable(database.schema(), connection), rows);
    for (int from = 0; from < survivors.size(); from += MAX_MESSAGES) {
      hold(connection, survivors.subList(from, Math.min(from + MAX_MESSAGES, survivors.size())));
    }
    return survivors.size();
  }

  private static boolean isMarkedIntact(List<Row> rows) throws SQLException {
    PostgresTransactionMark mark = rows.get(0).mark();
    return rows.size() == 1 && mark != null && mark.isIntact();
  }

  private static List<Row> survivors(JournalTable table, List<Row> rows) throws SQLException {
    List<String> keys = rows.stream().map(Row::key).toList();
    Set<String> existing =
        rows.get(0).insertion() == Insertion.WRITTEN_SERIALIZABLE
            ? table.existingByInsert(keys)
            : table.existing(keys);
    if (existing.size() == rows.size()) {
      return rows;
    }
    requireSameSchema(table, rows);
    return rows.stream().filter(row -> existing.contains(row.key())).toList();
  }

  private static void requireSameSchema(JournalTable table, List<Row> rows) throws SQLException {
    String location = table.location();
    if (rows.stream().anyMatch(row -> !row.journal().location().equals(location))) {
      throw new IllegalStateException(
          "the transaction has changed its schema after sending a message, so its journal rows"
              + " cannot be verified: keep the schema until the commit, or set"
              + " escrowmq.client.schema");
    }
  }

  private void hold(Connection connection, List<Row> rows) throws SQLException {
    Row first = rows.get(0);
    Optional<Transaction> claimed = Optional.empty();
    if (early != null && early.key().equals(first.key())) {
      claimed = early.claim(producer.nowMs());
      if (claimed.isEmpty()) {
        // The rollback of the expired hold may be lost, so its key must not be committed.
        JournalTable table = new JournalTable(database.schema(), connection);
        if (table.delete(List.of(first.key())) == 0) {
          requireSameSchema(table, rows);
        }
        first = write(connection, first.message(), false);
      }
    }
    Transaction holding = claimed.isPresent() ? claimed.get() : producer.begin(first.key());
    try {
      producer.hold(
          holding,
          rows.stream()
              .skip(claimed.isPresent() ? 1 : 0)
              .map(row -> row.message().outgoing())
              .toList());
    } catch (ClientException | IllegalArgumentException e) {
      producer.decide(holding, Outcome.ROLLBACK);
      throw e;
    }
    held.add(
        new Held(
            holding,
            first,
            transaction.filter(CurrentTransaction::endsAfterLastSteps).isPresent()));
  }

  @Override
  public void complete(boolean commitReturned) {
    if (early != null) {
      early.abandonAndAwait();
    }
    for (Held one : held) {
      Outcome outcome = outcomeOf(one, commitReturned);
      if (ordered && outcome == Outcome.COMMIT) {
        // A server without ordered release makes messages visible in the order of the decisions.
        LastDecision.await();
      }
      producer.decide(one.transaction(), outcome);
    }
  }

  private Outcome outcomeOf(Held one, boolean commitReturned) {
    if (!prepared) {
      return Outcome.ROLLBACK;
    }
    if (isGlobal()) {
      return commitReturned ? Outcome.COMMIT : Outcome.UNKNOWN;
    }
    try {
      return commitReturned && one.verified()
          ? Outcome.COMMIT
          : readOutcome(one.row(), commitReturned);
    } catch (SQLException | IllegalStateException e) {
      log.info(
          "The outcome of transaction {} is read on another connection: {}",
          one.row().key(),
          e.getMessage());
      return Outcome.UNKNOWN;
    }
  }

  /** Reads the journal on the transaction's connection, which reaches even an unlisted tenant. */
  private Outcome readOutcome(Row row, boolean commitReturned) throws SQLException {
    Connection connection = row.connection();
    JournalTable table = new JournalTable(database.schema(), connection);
    // After a commit that has thrown, the connection could still see uncommitted rows.
    endTransaction(connection);
    try {
      // The standby may lack the row of a commit that has thrown, so only settle() can confirm it.
      if (commitReturned && !table.existing(List.of(row.key())).isEmpty()) {
        return Outcome.COMMIT;
      }
      return table.location().equals(row.journal().location())
          ? JournalDirectory.outcomeOf(table.settle(row.key()))
          : Outcome.UNKNOWN;
    } finally {
      endTransaction(connection);
    }
  }

  private static void endTransaction(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      connection.rollback();
    }
  }

  private boolean isGlobal() {
    return transaction.filter(CurrentTransaction::isGlobal).isPresent();
  }

  private void abandonEarlyHold() {
    if (early != null) {
      early.abandon();
      early = null;
    }
  }

  static RuntimeException journalFailure(SQLException cause) {
    return SqlErrors.isMissingTable(cause)
        ? new IllegalStateException(HalfMessagePath.NO_JOURNAL, cause)
        : new SendFailedException(
            "the transaction could not be recorded in the journal escrow_tx: " + cause.getMessage(),
            cause);
  }
}
