package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The engine's Jdbi configuration, and the classification of Jdbi's exceptions. */
final class JdbiFactoryTest {

  private static final String SECRET = "the-secret-argument";
  private static final String INSERT = "insert into item values (1, ?)";

  private final Handle handle =
      JdbiFactory.create(() -> DriverManager.getConnection("jdbc:h2:mem:")).open();

  @BeforeEach
  void createTable() {
    handle.execute("create table item (id int primary key, body varchar(100))");
  }

  @AfterEach
  void close() {
    handle.close();
  }

  @Test
  void exceptionMessagesDoNotContainArguments() {
    handle.execute(INSERT, "first");

    JdbiException failure =
        catchThrowableOfType(JdbiException.class, () -> handle.execute(INSERT, SECRET));

    assertThat(failure).hasMessageNotContaining(SECRET);
  }

  @Test
  void flightRecordingsDoNotContainArguments(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("statements.jfr");
    try (Recording recording = new Recording()) {
      recording.start();
      handle.execute(INSERT, SECRET);
      recording.dump(file);
    }

    assertThat(RecordingFile.readAllEvents(file).toString())
        .contains(INSERT)
        .doesNotContain(SECRET);
  }

  @Test
  void wrappedFailuresAreClassifiedByTheirSqlState() {
    SQLException deadlock = new SQLException("deadlock\ndetails", "40P01");

    JdbiException failure =
        catchThrowableOfType(
            JdbiException.class,
            () ->
                handle
                    .select("select 1")
                    .map((_, _) -> {
                      throw deadlock;
                    })
                    .one());

    assertThat(SqlFailure.of(failure)).isEqualTo(SqlFailure.RETRY);
    assertThat(SqlFailure.isSerializationFailure(failure)).isTrue();
    assertThat(SqlFailure.unavailable("a read failed", failure))
        .hasMessageContaining("a read failed: deadlock")
        .cause()
        .isSameAs(deadlock);
  }

  @Test
  void closingAHandleWithAnOpenTransactionClosesTheConnection() throws SQLException {
    Connection connection = handle.getConnection();
    connection.setAutoCommit(false);
    handle.execute(INSERT, "uncommitted");

    handle.close();

    assertThat(connection.isClosed()).isTrue();
  }
}
