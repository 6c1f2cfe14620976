package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * An application's database in H2, which can be backed up, restored and copied. All threads share
 * one connection, because no thread blocks within a transaction.
 */
final class ApplicationDatabase implements AutoCloseable {
  private final SimulatedProcess process;
  private final String name;
  private Connection connection;
  private String url;

  /** The statements that create a database. */
  record Backup(List<String> statements) {
    static Backup empty(ApplicationTable... tables) {
      return new Backup(
          Stream.of(tables)
              .flatMap(it -> TableSchema.DEFAULT.statements(DatabaseVendor.H2, it).stream())
              .toList());
    }
  }

  ApplicationDatabase(SimulatedProcess process, String name, Backup contents) {
    this.process = process;
    this.name = name;
    moveToNewServer();
    restore(contents);
  }

  /** Changes the URL, by which the libraries tell one H2 server from another. */
  void moveToNewServer() {
    url = "jdbc:h2:mem:" + process.random().nextLong();
  }

  Backup backUp() {
    return new Backup(
        transact(it -> Sql.on(it).query("script nopasswords nosettings", row -> row.getString(1))));
  }

  void restore(Backup backup) {
    atomically(() -> {
      close();
      connection = DriverManager.getConnection("jdbc:h2:mem:;QUERY_CACHE_SIZE=128", "sa", "");
      // Recovery events name a receiver's database by its schema.
      try (Statement statement = connection.createStatement()) {
        statement.execute("create schema " + name + "; set schema " + name);
        for (String sql : backup.statements()) {
          statement.execute(sql);
        }
      }
      return connection;
    });
  }

  <T> T transact(PooledConnections.Action<T> work) {
    return atomically(() -> {
      connection.setAutoCommit(false);
      try {
        T result = work.apply(connection);
        connection.commit();
        return result;
      } finally {
        connection.rollback();
        connection.setAutoCommit(true);
      }
    });
  }

  private <T> T atomically(Callable<T> statements) {
    FutureTask<T> task = new FutureTask<>(statements);
    process.runAtomically(task);
    if (task.state() == Future.State.SUCCESS) {
      return task.resultNow();
    }
    throw task.exceptionNow() instanceof RuntimeException e
        ? e
        : new IllegalStateException("the database " + name + " has failed", task.exceptionNow());
  }

  /** Returns a pool that runs an action before it lends the connection. */
  DataSource pool(Runnable beforeLending) {
    return proxy(
        DataSource.class,
        (_, method, _) -> {
          if (!method.getName().equals("getConnection")) {
            throw new UnsupportedOperationException(method.getName());
          }
          beforeLending.run();
          DatabaseMetaData server =
              answering(DatabaseMetaData.class, connection.getMetaData(), Map.of("getURL", url));
          return answering(
              Connection.class, connection, Map.of("getMetaData", server, "close", "ignored"));
        });
  }

  /** Returns the target with fixed results for some of its methods. */
  private static <T> T answering(Class<T> type, T target, Map<String, ?> results) {
    return proxy(
        type,
        (_, method, arguments) -> {
          try {
            return results.containsKey(method.getName())
                ? results.get(method.getName())
                : method.invoke(target, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Override
  public void close() throws SQLException {
    if (connection != null) {
      connection.close();
    }
  }
}
