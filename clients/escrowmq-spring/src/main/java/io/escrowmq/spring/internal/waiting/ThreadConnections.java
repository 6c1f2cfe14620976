package io.escrowmq.spring.internal.waiting;

import io.escrowmq.spring.internal.transactions.OpenTransactions;
import jakarta.persistence.PersistenceException;
import java.util.stream.Stream;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * The database connections of the current thread. A waiting thread must hold none, because the
 * relay, the listener or the step for which it waits may need the pool's last connection.
 */
public final class ThreadConnections {

  private static final boolean HAS_HIBERNATE =
      Stream.of("org.hibernate.Session", "org.springframework.orm.jpa.EntityManagerHolder")
          .allMatch(it -> ClassUtils.isPresent(it, ThreadConnections.class.getClassLoader()));

  private ThreadConnections() {}

  /**
   * Releases the connections before a wait.
   *
   * @param awaited names the result, as the subject of a sentence
   * @throws IllegalStateException if the thread is using a connection
   */
  public static void releaseFor(String awaited) {
    if (!releaseIdle()) {
      throw new IllegalStateException(
          awaited
              + " was awaited within a transaction or an open query, whose connection the other side may need. A suspended transaction and an after-commit callback also hold one: wait after the outermost @Transactional method has returned");
    }
  }

  /** Returns the idle connections to their pools, and returns whether the thread holds no other. */
  public static boolean releaseIdle() {
    if (TransactionSynchronizationManager.isActualTransactionActive() || OpenTransactions.exist()) {
      return false;
    }
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      // A scope without a transaction keeps the connection of a JdbcTemplate until it is suspended.
      for (TransactionSynchronization resource :
          TransactionSynchronizationManager.getSynchronizations()) {
        resource.suspend();
        resource.resume();
      }
    }
    boolean released = true;
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      released &=
          resource instanceof ConnectionHolder holder
              ? !holder.isOpen()
              : !HAS_HIBERNATE || Sessions.release(resource);
    }
    return released;
  }

  /**
   * Spring makes a session keep its connection until it is closed, which with open-in-view is the
   * end of the request. Hibernate's other release modes would disable isolation levels and
   * read-only connections in {@code HibernateJpaDialect}.
   */
  private static final class Sessions {
    private Sessions() {}

    /** The session keeps its entities, and takes a new connection for its next statement. */
    static boolean release(Object resource) {
      SessionImplementor session =
          resource instanceof EntityManagerHolder holder ? sessionOf(holder) : null;
      if (session == null) {
        return true;
      }
      LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
      if (session.isTransactionInProgress()
          || connection.getResourceRegistry().hasRegisteredResources()) {
        return false;
      }
      connection.manualDisconnect();
      return true;
    }

    private static @Nullable SessionImplementor sessionOf(EntityManagerHolder holder) {
      try {
        return holder.getEntityManager().unwrap(SessionImplementor.class);
      } catch (IllegalStateException | PersistenceException closedOrOtherProvider) {
        return null;
      }
    }
  }
}
