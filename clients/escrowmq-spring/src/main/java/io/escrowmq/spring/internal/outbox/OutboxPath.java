package io.escrowmq.spring.internal.outbox;

import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.outbox.OutboxRelays.Place;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.CurrentTransaction.Phase;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.OutboxWriter;
import io.escrowmq.spring.internal.transactions.PipelinedTable;
import io.escrowmq.spring.internal.transactions.PipelinedTable.Target;
import io.escrowmq.spring.internal.transactions.WatchedConnection;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The mode {@code outbox}: writes a transaction's messages into {@code escrow_outbox}. Thread-safe.
 */
public final class OutboxPath implements CommitPath {

  /** The transaction of this thread that has locked ordering keys before its commit. */
  private static final ThreadLocal<@Nullable Rows> LOCKING = new ThreadLocal<>();

  private final DatabaseAccess database;
  private final OutboxRelays relays;
  private final OutboxTable table;
  private final PipelinedTable pipelinedTable;

  public OutboxPath(DatabaseAccess database, OutboxRelays relays) {
    this.database = database;
    this.relays = relays;
    this.table = relays.table();
    this.pipelinedTable = new PipelinedTable(database, OutboxRelays.TABLE);
  }

  @Override
  public Participant join() {
    relays.beforeSend();
    return new Rows();
  }

  /** The rows of one transaction. */
  private final class Rows implements Participant, OutboxWriter {
    private final Set<String> locations = new HashSet<>(2);
    private @Nullable Connection connection;
    private volatile boolean completed;

    @Override
    public void add(MessageDraft message) {
      try {
        if (database.phase() != Phase.OPEN) {
          database.writeAlone(own -> writeLast(own, List.of(message), false));
          return;
        }
        database.withBoundConnection(bound -> {
          Optional<WatchedConnection> watched =
              CurrentTransaction.find().flatMap(CurrentTransaction::connection);
          if (watched.isPresent()) {
            watched.get().add(this, message);
          } else {
            writeEarly(bound, message);
          }
          return true;
        });
      } catch (SQLException e) {
        throw failure(List.of(message), e);
      }
    }

    @Override
    public void writeEarly(Connection target, MessageDraft message) {
      connection = target;
      try {
        Outgoing row = message.outgoing();
        if (isWithinLockingTransaction()) {
          insert(target, row);
          return;
        }
        String location = table.location(target);
        if (!relays.isServed(new Place(location, DatabaseLogin.of(target)))) {
          throw unserved(row);
        }
        if (message.orderingKey() != null) {
          LOCKING.set(this);
        }
        table.send(target, row);
        locations.add(location);
      } catch (SQLException e) {
        throw failure(List.of(message), e);
      }
    }

    /** A transaction would wait for ever for a key of the transaction that it has suspended. */
    private boolean isWithinLockingTransaction() {
      Rows locking = LOCKING.get();
      return locking != null && !locking.completed && !locking.equals(this);
    }

    @Override
    public List<GuardedInsert> writeLast(
        Connection target, List<MessageDraft> messages, boolean pipelined) {
      connection = target;
      try {
        List<Outgoing> rows = messages.stream().map(MessageDraft::outgoing).toList();
        SortedSet<Long> keys =
            OutboxTable.keyHashes(isWithinLockingTransaction() ? List.of() : rows);
        List<GuardedInsert> statements = new ArrayList<>(table.keyLocks(target, keys));
        Optional<Target> known = pipelined ? knownTable(target) : Optional.empty();
        if (known.isPresent()) {
          for (Outgoing row : rows) {
            statements.add(table.guardedInsert(target, row, known.get().name()));
          }
          locations.add(known.get().location());
          return statements;
        }
        for (GuardedInsert lock : statements) {
          Sql.on(target).run(lock.sql(), PreparedStatement::execute, lock.values().toArray());
        }
        for (Outgoing row : rows) {
          insert(target, row);
        }
        table.awaitKeys(target, keys);
        return List.of();
      } catch (SQLException e) {
        throw failure(messages, e);
      }
    }

    private Optional<Target> knownTable(Connection target) throws SQLException {
      Optional<Target> found = pipelinedTable.reachedBy(target);
      if (found.isPresent()
          && !relays.isKnown(new Place(found.get().location(), found.get().login()))) {
        pipelinedTable.forget();
        return Optional.empty();
      }
      return found;
    }

    private void insert(Connection target, Outgoing message) throws SQLException {
      DatabaseLogin login = DatabaseLogin.of(target);
      locations.add(
          table
              .sendIfServed(target, message, it -> relays.isServed(new Place(it, login)))
              .orElseThrow(() -> unserved(message))
              .location());
    }

    @Override
    public RuntimeException onRefusal(List<MessageDraft> messages, SQLException refusal) {
      pipelinedTable.onFailure(refusal);
      return failure(messages, refusal);
    }

    private RuntimeException failure(List<MessageDraft> messages, SQLException cause) {
      if (connection != null && database.phase() == Phase.OPEN) {
        database.onFailedWrite(connection, cause);
      }
      if (SqlErrors.isMissingTable(cause)) {
        return new IllegalStateException(OutboxRelays.NO_TABLE, cause);
      }
      return new SendFailedException(
          MessageDraft.describeAll(messages)
              + " not written to escrow_outbox: "
              + cause.getMessage(),
          cause);
    }

    // A commit that has thrown may have succeeded; the relay's polling finds those rows.
    @Override
    public void complete(boolean commitReturned) {
      completed = true;
      if (equals(LOCKING.get())) {
        LOCKING.remove();
      }
      for (String location : locations) {
        List<OutboxRelay> serving = relays.relaysAt(location);
        if (commitReturned) {
          serving.forEach(OutboxRelay::wake);
        }
      }
    }
  }

  private static IllegalStateException unserved(Outgoing message) {
    return new IllegalStateException(
        message
            + " was sent into a table escrow_outbox that no relay serves: list the"
            + " transaction's tenant in an EscrowTenants bean (docs/reference/spring.md, Tenants)");
  }
}
