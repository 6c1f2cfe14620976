package io.escrowmq.programs;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Injects failed commits and a crash into the JDBC calls of one application instance. After the
 * crash, no call reaches the database, and the programs' threads stop until the instance is closed,
 * so their callbacks cannot reach a broker. Thread-safe.
 */
final class DatabaseFaults {

  private final AtomicInteger commitEventsLeft = new AtomicInteger(Integer.MAX_VALUE);
  private final CompletableFuture<Boolean> crashed = new CompletableFuture<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private final Set<Thread> programThreads = ConcurrentHashMap.newKeySet();
  private final ReadWriteLock borrowing = new ReentrantReadWriteLock();

  private final SocketFaults sockets = new SocketFaults(this);

  SocketFaults sockets() {
    return sockets;
  }

  /** Plans the crash. Each commit counts as two events: one before it, and one after it. */
  void crashAtCommitEvent(int event) {
    commitEventsLeft.set(event);
  }

  CompletableFuture<Boolean> crashed() {
    return crashed;
  }

  void registerProgramThread() {
    programThreads.add(Thread.currentThread());
  }

  void onInstanceClosed() {
    closed.complete(true);
  }

  DataSource wrap(DataSource pool) {
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = borrow(pool);
        return (Connection) new FaultyConnection(connection).proxy(Connection.class, connection);
      }
    };
  }

  /** Like {@link #wrap}, for a pool whose connections have the faults in their sockets. */
  DataSource wrapBorrowing(DataSource pool) {
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        return borrow(pool);
      }
    };
  }

  private Connection borrow(DataSource pool) throws SQLException {
    borrowing.readLock().lock();
    try {
      if (!crashed.isDone()) {
        return pool.getConnection();
      }
    } finally {
      borrowing.readLock().unlock();
    }
    throw stopAfterCrash();
  }

  /** Waits until no thread is borrowing, because closing a pool does not wake its borrowers. */
  void closePools(Runnable close) {
    borrowing.writeLock().lock();
    try {
      close.run();
    } finally {
      borrowing.writeLock().unlock();
    }
  }

  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  private static boolean isSame(Object proxy, Object other) {
    return proxy == other;
  }

  void requireAlive() throws SQLException {
    if (crashed.isDone()) {
      throw stopAfterCrash();
    }
  }

  private SQLException stopAfterCrash() {
    if (programThreads.contains(Thread.currentThread())) {
      closed.join();
    }
    return new SQLException("the instance has crashed", "08006");
  }

  void onCommitEvent() throws SQLException {
    if (commitEventsLeft.decrementAndGet() == 0) {
      crashed.complete(true);
    }
    requireAlive();
  }

  /** The faults of one borrowed connection, available through {@link Connection#unwrap}. */
  final class FaultyConnection {

    private final Connection connection;
    private boolean breaksAtCommit;
    private boolean commits = true;

    private FaultyConnection(Connection connection) {
      this.connection = connection;
    }

    void breakAtCommit(boolean afterCommitting) {
      breaksAtCommit = true;
      commits = afterCommitting;
    }

    private Object proxy(Class<?> type, Object target) {
      return Proxy.newProxyInstance(
          DatabaseFaults.class.getClassLoader(),
          new Class<?>[] {type},
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "equals" -> isSame(proxy, arguments[0]);
                case "hashCode", "toString" -> method.invoke(target, arguments);
                case "commit" -> commit();
                case "unwrap" ->
                    arguments[0] == FaultyConnection.class ? this : call(target, method, arguments);
                default -> call(target, method, arguments);
              });
    }

    private Object call(Object target, Method method, Object[] arguments) throws Throwable {
      requireAlive();
      try {
        Object result = method.invoke(target, arguments);
        return result instanceof Statement ? proxy(method.getReturnType(), result) : result;
      } catch (InvocationTargetException e) {
        requireAlive();
        throw e.getCause();
      }
    }

    private boolean commit() throws SQLException {
      onCommitEvent();
      if (commits) {
        connection.commit();
      } else {
        connection.rollback();
      }
      onCommitEvent();
      if (breaksAtCommit) {
        connection.close();
        throw new SQLException("the connection broke during the commit", "08006");
      }
      return true;
    }
  }
}
