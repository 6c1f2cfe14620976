package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.jdbi.v3.core.Handle;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionPoolTest {

  private final PrimaryConnector primary = new PrimaryConnector(JdbcUrl.of("jdbc:h2:mem:pool"));

  @Test
  void aConnectionThatIsBorrowedDuringASwitchoverIsNotLentAgain() throws SQLException {
    try (ConnectionPool pool = pool(connection -> connection)) {
      Connection borrowed =
          pool.read(handle -> {
            primary.invalidate();
            return physical(handle);
          });
      assertThat(next(pool)).isNotSameAs(borrowed);
    }
  }

  @Test
  void aConnectionThatIsOpenedDuringASwitchoverIsNotLentToLaterCallers() throws SQLException {
    AtomicInteger opened = new AtomicInteger();
    try (ConnectionPool pool =
        pool(connection -> {
          if (opened.incrementAndGet() == 1) {
            primary.invalidate();
          }
          return connection;
        })) {
      Connection _ = next(pool);
      assertThat(primary.generationOf(next(pool))).isOne();
      assertThat(opened).hasValue(2);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "HY000, 1290, false",
    "25006, 0, false",
    "HY000, 4038, false",
    "23505, 0, true",
    "42P01, 0, true"
  })
  void aConnectionIsKeptOnlyAfterAnErrorOfTheStatement(String state, int code, boolean kept)
      throws SQLException {
    try (ConnectionPool pool = pool(connection -> connection)) {
      Connection before = next(pool);
      SQLException failure = new SQLException("failure", state, code);
      assertThatThrownBy(() ->
              pool.write(_ -> {
                throw failure;
              }))
          .isSameAs(failure);
      assertThat(next(pool).equals(before)).isEqualTo(kept);
    }
  }

  private ConnectionPool pool(PrimaryConnector.SessionSetup<Connection> setup) {
    return new ConnectionPool(
        new ConnectionPool.Settings("test", 1, 1, Connection.TRANSACTION_READ_COMMITTED),
        primary,
        () -> primary.open(new Properties(), setup),
        JdbiFactory::create);
  }

  private static Connection next(ConnectionPool pool) throws SQLException {
    return pool.read(ConnectionPoolTest::physical);
  }

  private static Connection physical(Handle handle) throws SQLException {
    return handle.getConnection().unwrap(Connection.class);
  }
}
