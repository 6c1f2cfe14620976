package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.transactions.SavepointAwareCallback;
import io.escrowmq.tables.DatabaseVendor;
import io.micrometer.observation.Observation;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.springframework.core.Ordered;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Calls a single-message method for each message of one transaction, and stops the listener's
 * sharing if sharing could change a result. Each call has its own observation, which ends with the
 * transaction. Confined to the listener's thread.
 */
final class SharedCalls implements TransactionSynchronization, AutoCloseable {

  private static final boolean HAS_JPA =
      isPresent("jakarta.persistence.EntityManager")
          && isPresent("org.springframework.orm.jpa.EntityManagerHolder");

  /** Reads the isolation level, and finds the state that PostgreSQL keeps until the commit. */
  private static final String POSTGRES_STATE =
      """
      select current_setting('transaction_isolation') like 'read %', pg_my_temp_schema() <> 0
        or exists (select 1 from pg_trigger where tgdeferrable and tgrelid = any (array(
          select relation from pg_locks where pid = pg_backend_pid() and mode = 'RowExclusiveLock')))\
      """;

  private final TransactionSharing sharing;
  private final Function<IncomingMessage, Observation> observe;
  private final List<Observation> started = new ArrayList<>();
  private boolean shared;
  private boolean stopped;

  SharedCalls(TransactionSharing sharing, Function<IncomingMessage, Observation> observe) {
    this.sharing = sharing;
    this.observe = observe;
  }

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, SharedCalls.class.getClassLoader());
  }

  void callEach(ListenerMethod method, List<IncomingMessage> messages) throws Exception {
    shared = messages.size() > 1;
    boolean hasCallbacks = TransactionSynchronizationManager.isSynchronizationActive();
    stopIf(!hasCallbacks, "its transaction manager does not synchronize");
    if (hasCallbacks) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
    for (IncomingMessage message : messages) {
      Observation observation = observe.apply(message);
      started.add(observation);
      try (Observation.Scope scope = observation.openScope()) {
        method.call(List.of(message));
      }
      if (shared && HAS_JPA) {
        PersistenceContexts.flushAndClear();
      }
      if (hasCallbacks) {
        for (Object callback : TransactionSynchronizationManager.getSynchronizations()) {
          String name = callback.getClass().getName();
          stopIf(
              !name.startsWith("io.escrowmq.spring.internal.")
                  || callback instanceof SavepointAwareCallback, // of a deferred event listener
              "a callback or cache would outlast its call: " + name);
        }
      }
    }
  }

  /** Checks the transaction after its calls. The server, the pool or SQL may have set its level. */
  void verify(Connection connection) throws SQLException {
    String snapshot =
        "later calls would read the first call's snapshot; use READ COMMITTED isolation";
    if (DatabaseVendor.of(connection) == DatabaseVendor.POSTGRESQL) {
      try (PreparedStatement query = connection.prepareStatement(POSTGRES_STATE);
          ResultSet state = query.executeQuery()) {
        stopIf(!state.next() || !state.getBoolean(1), snapshot);
        stopIf(state.getBoolean(2), "temporary tables or deferrable constraints would span calls");
      }
    } else {
      stopIf(
          connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED, snapshot);
    }
    shared = false; // a listener of the commit may begin a transaction
    sharing.onVerified();
  }

  /** Fails a shared transaction, also after the application has caught an earlier failure. */
  private void stopIf(boolean condition, String reason) {
    if (condition) {
      stopped = true;
      sharing.stop(reason);
    }
    if (stopped && shared) {
      throw new IllegalStateException("these calls need transactions of their own");
    }
  }

  @Override
  public void suspend() {
    stopIf(true, "a call suspends its transaction, and would not see the changes of earlier calls");
  }

  /** Refuses a suspension before other callbacks have unbound their resources. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  void onFailure(Throwable failure) {
    started.forEach(observation -> observation.error(failure));
  }

  @Override
  public void close() {
    started.forEach(Observation::stop);
  }

  /** Loaded only if JPA is present. */
  private static final class PersistenceContexts {
    private PersistenceContexts() {}

    /**
     * Lets the next call read the database, as in a transaction of its own. A cached entity would
     * hide earlier bulk updates and other transactions' changes, even from a locking read.
     */
    static void flushAndClear() {
      for (Object resource :
          List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
        if (resource instanceof EntityManagerHolder holder) {
          if (holder.getEntityManager().isJoinedToTransaction()) {
            holder.getEntityManager().flush();
          }
          holder.getEntityManager().clear();
        }
      }
    }
  }
}
