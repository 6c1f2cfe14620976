package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.FailureHandler;
import io.escrowmq.light.Verdict;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.ApplicationTable;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a listener's {@link GroupRenameDetector} at the start, or before the first message if the
 * database is unavailable at the start. Thread-safe.
 */
final class GroupRenameGuard {

  private static final Logger log = LoggerFactory.getLogger(GroupRenameGuard.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** All tenants have the same listeners; several are checked because a tenant may be new. */
  private static final int MAX_TENANTS = 8;

  private final DatabaseAccess database;
  private final GroupRenameDetector detector;
  private final Lock checking = new ReentrantLock();
  private volatile boolean passed;
  private volatile @Nullable SetupException refusal;
  private volatile @Nullable Exception failure;

  /** The listener may not process messages yet. */
  private static final class PendingException extends Exception {
    private static final long serialVersionUID = 1L;

    PendingException() {
      super("the listener's group is not verified");
    }
  }

  GroupRenameGuard(DatabaseAccess database, GroupRenameDetector detector) {
    this.database = database;
    this.detector = detector;
  }

  /** Runs the check, and throws a {@link SetupException} if it refuses the listener. */
  void checkAtStart() {
    check();
    SetupException refused = refusal;
    if (refused != null) {
      throw refused;
    }
  }

  /** Throws, for the handler of {@link #postponing}, unless the listener may process messages. */
  void beforeCall() throws Exception {
    if (passed) {
      return;
    }
    if (checking.tryLock()) {
      try {
        if (!passed && refusal == null) {
          Optional<String> before = problem();
          check();
          problem().filter(it -> before.isEmpty() || refusal != null).ifPresent(log::error);
        }
      } finally {
        checking.unlock();
      }
    } else {
      // Shares the result of the running check, which may wait long for a connection.
      checking.lockInterruptibly();
      checking.unlock();
    }
    if (!passed) {
      throw new PendingException();
    }
  }

  private void check() {
    try {
      checkTenants();
      passed = true;
    } catch (SetupException e) {
      refusal = e;
    } catch (SQLException | RuntimeException e) { // includes a failure of the list of tenants

      log.debug("The records of a listener are checked before its next message", e);
      failure = e;
    }
  }

  /** Fails only if no tenant's table can be checked. */
  private void checkTenants() throws SQLException {
    String table = database.schema().qualify(ApplicationTable.INBOX);
    SQLException failed = null;
    int checked = 0;
    for (DatabaseAccess tenant : database.tenants().values().stream().limit(MAX_TENANTS).toList()) {
      try {
        checked +=
            tenant.withAutoCommit(connection -> {
              detector.check(new ListenerRecords(connection, table));
              return 1;
            });
      } catch (SQLException e) {
        failed = e;
      }
    }
    if (checked == 0 && failed != null) {
      throw failed;
    }
  }

  /** Returns the reason why the listener's messages wait. */
  Optional<String> problem() {
    SetupException refused = refusal;
    if (refused != null) {
      return Optional.of(refused.getMessage());
    }
    return Optional.ofNullable(passed ? null : failure)
        .map(it -> "escrow_inbox cannot be checked for a renamed group: " + it.getMessage());
  }

  /** Returns a handler that keeps the waiting messages, and counts no attempt. */
  static FailureHandler postponing(FailureHandler otherwise) {
    return (message, thrown) ->
        thrown instanceof PendingException
            ? Verdict.postpone(PAUSE)
            : otherwise.failed(message, thrown);
  }
}
