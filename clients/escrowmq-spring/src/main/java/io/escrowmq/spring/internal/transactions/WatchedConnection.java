package io.escrowmq.spring.internal.transactions;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.PostgresDriverState;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.WorkTransaction;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * The connection of one read-write transaction, with the messages that wait for its commit. {@link
 * #commit} is the one place where a transaction ends (ADR 42). Confined to the transaction's
 * thread.
 */
public final class WatchedConnection {

  /** Beyond this size, waiting messages are written at once. */
  private static final long MAX_WAITING_BYTES = 64 << 20;

  private static final int MESSAGE_OVERHEAD_BYTES = 512;

  /** Each number of statements in a request is another entry in the driver's cache. */
  private static final int MAX_PIPELINED = 8;

  /** Outlasts the restart of a synchronous standby. */
  private static final long COMMIT_TIMEOUT_MS = TimeUnit.MINUTES.toMillis(15);

  /** The commit of a bulk load may check deferred constraints for longer than the load took. */
  private static final int AGE_FACTOR = 10;

  /** The SQLSTATE "invalid transaction termination". */
  private static final String NOT_OWNER = "2D000";

  private final Connection target;
  private final CurrentTransaction transaction;
  private final IdentityHashMap<Savepoint, Snapshot> savepoints = new IdentityHashMap<>(0);
  private final @Nullable CallGuard guard = CallGuard.find().orElse(null);
  private final long startNanos = System.nanoTime();
  private TransactionProof proof;
  private @Nullable Waiting waiting;
  private @Nullable DeferredRow deferred;
  private boolean exposed;
  private boolean onlyContinuesCommit;

  /** The last waiting message. The list is immutable, so that a savepoint can share it. */
  private record Waiting(
      OutboxWriter writer, MessageDraft message, @Nullable Waiting earlier, long totalBytes) {}

  private record Snapshot(@Nullable String name, @Nullable Waiting waiting) {}

  WatchedConnection(Connection target, CurrentTransaction transaction) {
    this.target = target;
    this.transaction = transaction;
    this.proof = new TransactionProof(target);
    this.onlyContinuesCommit = CurrentTransaction.isInCallbackOfCommit();
  }

  TransactionProof proof() {
    return proof;
  }

  /** Returns whether the transaction may have been committed without the proxy's knowledge. */
  public boolean isOpaque() {
    return proof.isOpaque();
  }

  /**
   * Returns whether the transaction began in a callback after another one's commit, and has changed
   * nothing so far. Its messages can then only report the changes of that commit.
   */
  public boolean onlyContinuesCommit() {
    return onlyContinuesCommit;
  }

  Dialect begin() throws SQLException {
    if (guard != null) {
      guard.onUse(target);
    }
    return proof.begin();
  }

  /** Lets a message wait for the commit, unless a rollback to a savepoint could go unseen. */
  public void add(OutboxWriter writer, MessageDraft message) throws SQLException {
    begin();
    long totalBytes =
        (waiting == null ? 0 : waiting.totalBytes())
            + message.body().remaining()
            + MESSAGE_OVERHEAD_BYTES;
    if (exposed || totalBytes > MAX_WAITING_BYTES) {
      writeEarly();
      proof.onStatement(true);
      writer.writeEarly(target, message);
    } else {
      waiting = new Waiting(writer, message, waiting, totalBytes);
    }
  }

  /** Returns whether the proxy sees every statement, and the commit can carry a row. */
  public boolean canDefer() throws SQLException {
    return !exposed && savepoints.isEmpty() && canPipeline();
  }

  private boolean canPipeline() throws SQLException {
    return PostgresDriverState.canPipeline(DataSourceUtils.getTargetConnection(target));
  }

  /** Lets a row wait for the commit, or for the first call that could end or undo a part. */
  public void defer(DeferredRow row) {
    deferred = row;
  }

  /** Throws if the transaction is known to be broken. Usually needs no round trip. */
  public void requireNoEnd() throws SQLException {
    proof.requireNoEnd();
  }

  /** A row that cannot be written stays, so that each later call of this kind fails too. */
  private void writeDeferred() throws SQLException {
    if (deferred != null && proof.abortion().isPresent()) {
      onRollback(); // the transaction has no savepoint to return to
    } else if (deferred != null) {
      try (Reset _ = WorkTransaction.limitWaits(target)) {
        proof.onStatement(true);
        deferred.write(target);
        deferred = null;
      } catch (SQLException e) {
        proof.onEnd(e);
        throw e;
      }
    }
  }

  private List<Waiting> takeWaiting() {
    List<Waiting> all = new ArrayList<>();
    for (; waiting != null; waiting = waiting.earlier()) {
      all.add(waiting);
    }
    return all.reversed();
  }

  private void writeEarly() throws SQLException {
    writeDeferred();
    List<Waiting> all = takeWaiting();
    // An aborted transaction can only return to a savepoint, which restores or undoes the messages.
    if (all.isEmpty() || proof.abortion().isPresent()) {
      return;
    }
    try {
      proof.onStatement(true);
      all.forEach(it -> it.writer().writeEarly(target, it.message()));
    } catch (RuntimeException e) {
      proof.onEnd(new SQLException(e.getMessage(), e));
      throw e;
    }
  }

  /** Called before the application gets a connection or statement without the proxy. */
  void onExposure() throws SQLException {
    begin();
    exposed = true;
    onlyContinuesCommit = false;
    writeEarly();
    proof.onExposure();
  }

  /** Like {@link #onExposure}, if the application asks the proxy for that object. */
  void onUnwrap() throws SQLException {
    onExposure();
    proof.rememberStart();
  }

  /** Returns whether the statement is plain, and so needs no {@link #afterStatement}. */
  boolean beforeStatement(String sql) throws SQLException {
    Dialect dialect = begin();
    boolean plain = SqlText.isPlain(sql);
    if (!plain) {
      if (WorkTransaction.commits(dialect, sql)) {
        requireOwner();
      }
      if (SqlText.mayHideRollback(sql)) {
        proof.rememberStart();
      }
      writeEarly();
    }
    proof.onStatement(plain);
    onlyContinuesCommit = onlyContinuesCommit && plain && SqlText.queriesTable(sql);
    return plain;
  }

  void afterStatement(String sql) throws SQLException {
    String name = SqlText.rollbackTarget(sql).orElse(null);
    if (name == null) {
      return;
    }
    if (name.isEmpty()) {
      onRollback();
    }
    for (Snapshot snapshot : savepoints.values()) {
      if (name.equalsIgnoreCase(snapshot.name())) {
        restore(snapshot);
      }
    }
  }

  void onError(SQLException error) {
    proof.onError(error);
  }

  /** Called before each call of the connection that has no method of its own here. */
  void beforeCall(String method, @Nullable Object argument) throws SQLException {
    switch (method) {
      case "unwrap" -> onUnwrap();
      case "setSchema", "setCatalog" -> writeEarly();
      case "releaseSavepoint" -> savepoints.remove(argument);
      case "setAutoCommit" -> {
        if (Boolean.TRUE.equals(argument) && !target.getAutoCommit()) {
          commit();
        }
      }
      default -> {}
    }
  }

  Savepoint setSavepoint(@Nullable String name) throws SQLException {
    begin();
    writeDeferred();
    Savepoint savepoint = name == null ? target.setSavepoint() : target.setSavepoint(name);
    savepoints.put(savepoint, new Snapshot(name, waiting));
    return savepoint;
  }

  private void restore(Snapshot snapshot) throws SQLException {
    waiting = snapshot.waiting();
    if (exposed) {
      writeEarly();
    }
  }

  /** Rolls back to a savepoint, or the whole transaction if it is null. */
  void rollback(@Nullable Savepoint savepoint) throws SQLException {
    if (savepoint != null) {
      target.rollback(savepoint);
      // A savepoint that the proxy has not seen is older than all waiting messages.
      restore(savepoints.getOrDefault(savepoint, new Snapshot(null, null)));
      return;
    }
    onRollback();
    target.rollback();
    transaction.onConnectionEnd(false);
  }

  private void onRollback() {
    waiting = null;
    deferred = null;
    proof.onEnd(new SQLException("the transaction was rolled back"));
  }

  private void requireOwner() throws SQLException {
    if (transaction.refusesCommit()) {
      throw new SQLException(
          "a listener or step must not commit or turn on auto-commit, because a later failure would"
              + " leave its work half done. Remove the commit or the DDL, or run it in a"
              + " REQUIRES_NEW transaction",
          NOT_OWNER);
    }
  }

  /** Commits, after the last steps and the proof if the transaction has a message. */
  void commit() throws SQLException {
    requireOwner();
    if (transaction.hasMessages()) {
      commitVerified();
    } else {
      try (Reset _ = guard == null ? null : guard.beginCommit()) {
        target.commit();
      }
    }
    // The application itself may commit, and continue.
    proof = new TransactionProof(target);
    savepoints.clear();
    if (exposed) {
      proof.onExposure();
    }
    transaction.onConnectionEnd(true);
    if (exposed && transaction.isOpen()) {
      begin();
      proof.rememberStart();
    }
  }

  private void commitVerified() throws SQLException {
    try {
      proof.requireNoEnd();
      transaction.runLastSteps();
      proof.requireNoEnd();
      try (Reset _ = guard == null ? null : guard.beginCommit()) {
        if (transaction.isOwnedByMethod()) {
          try (Reset _ = WorkTransaction.limitWaits(target)) {
            writeAndCommit(takeWaiting());
          }
        } else {
          commitAsSender();
        }
      }
    } catch (SQLException | RuntimeException | Error e) {
      // Spring would otherwise commit the rest when it restores auto-commit.
      proof.onEnd(new SQLException("an earlier commit has failed: " + e.getMessage(), e));
      try {
        rollback(null);
      } catch (SQLException broken) {
        e.addSuppressed(broken);
      }
      throw e;
    }
  }

  /** Nothing repeats a sender, so its timeout must end only a commit that gets no answer at all. */
  private void commitAsSender() throws SQLException {
    long ageMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    int timeoutMs = Math.clamp(COMMIT_TIMEOUT_MS + AGE_FACTOR * ageMs, 0, Integer.MAX_VALUE);
    try (Reset _ = PooledConnections.replaceTimeout(target, ms -> ms == 0, timeoutMs)) {
      writeAndCommit(takeWaiting());
    } catch (SQLException e) {
      if (CauseChain.of(e).noneMatch(SocketTimeoutException.class::isInstance)) {
        throw e;
      }
      throw new SQLException(
          "the outcome of the commit is unknown, because the database has not answered in time. The"
              + " messages are sent if and only if it has committed: look the changes up before"
              + " you repeat the transaction",
          ConfirmedCommit.UNKNOWN_OUTCOME,
          e);
    }
  }

  private void writeAndCommit(List<Waiting> all) throws SQLException {
    Map<OutboxWriter, List<MessageDraft>> byWriter = new LinkedHashMap<>();
    all.forEach(
        it -> byWriter.computeIfAbsent(it.writer(), _ -> new ArrayList<>()).add(it.message()));
    boolean pipelined = byWriter.size() == 1 && canPipeline();
    List<GuardedInsert> statements = new ArrayList<>();
    for (Map.Entry<OutboxWriter, List<MessageDraft>> rows : byWriter.entrySet()) {
      proof.onStatement(true);
      statements.addAll(rows.getKey().writeLast(target, rows.getValue(), pipelined));
    }
    // The proof comes last, because a driver can also hide a rollback in the inserts.
    proof.verify();
    boolean hasMessages = !statements.isEmpty();
    DeferredRow row = deferred;
    deferred = null;
    if (row != null) {
      statements.addFirst(row.beforeCommit());
    }
    try {
      commitWith(statements);
    } catch (SQLException e) {
      // After a failed insert, PostgreSQL skips the commit. Any other failure is the commit's.
      if (statements.isEmpty() || !PostgresDriverState.isAborted(target)) {
        throw e;
      }
      if (row != null) {
        row.onRefusal(e);
      }
      if (hasMessages) {
        OutboxWriter writer = all.getFirst().writer();
        throw writer.onRefusal(all.stream().map(Waiting::message).toList(), e);
      }
      throw e;
    }
  }

  private void commitWith(List<GuardedInsert> statements) throws SQLException {
    if (statements.isEmpty()) {
      ConfirmedCommit.commit(target);
      return;
    }
    for (Iterator<List<GuardedInsert>> parts = Sql.parts(statements, MAX_PIPELINED).iterator();
        parts.hasNext(); ) {
      List<GuardedInsert> part = parts.next();
      String sql = part.stream().map(GuardedInsert::sql).collect(Collectors.joining("; "));
      Object[] values = part.stream().flatMap(it -> it.values().stream()).toArray();
      if (parts.hasNext()) {
        Sql.on(target).run(sql, PreparedStatement::execute, values);
      } else {
        ConfirmedCommit.withStatements(target, sql, _ -> true, values);
      }
    }
    // The driver sends nothing, but the pool learns that the transaction has ended.
    target.commit();
  }
}
