package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class SenderInsertTest {

  private final AtomicInteger urlReads = new AtomicInteger();

  /** MariaDB's driver allocates about 100 KB for a URL, while the sender holds its row locks. */
  @Test
  void readsTheUrlOfAConnectionOnce() throws SQLException {
    try (Connection physical = DriverManager.getConnection("jdbc:h2:mem:");
        Statement statement = physical.createStatement()) {
      statement.execute("create table sent (id int)");

      for (int id = 0; id < 3; id++) {
        assertThat(
                SenderInsert.run(lendAsMySql(physical), "insert into sent values (?)", List.of(id)))
            .isTrue();
      }

      assertThat(urlReads).hasValue(1);
    }
  }

  private Connection lendAsMySql(Connection physical) throws SQLException {
    DatabaseMetaData real = physical.getMetaData();
    DatabaseMetaData metadata =
        proxy(
            DatabaseMetaData.class,
            (self, method, arguments) -> {
              if (method.getName().equals("getURL")) {
                urlReads.incrementAndGet();
              }
              return method.getName().equals("getDatabaseProductName")
                  ? "MySQL"
                  : method.invoke(real, arguments);
            });
    return proxy(
        Connection.class,
        (self, method, arguments) ->
            method.getName().equals("getMetaData") ? metadata : method.invoke(physical, arguments));
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            SenderInsertTest.class.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
