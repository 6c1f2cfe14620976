package io.escrowmq.storage.jdbc.database;

import static io.escrowmq.spi.storage.Mishap.NODE_LOSS;
import static io.escrowmq.spi.storage.Mishap.POWER_CUT;
import static io.escrowmq.spi.storage.Mishap.SERVER_KILL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.database.store.writing.CommitDurability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import io.escrowmq.storage.jdbc.PostgresServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.awaitility.Awaitility;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The durability that the engine declares depends on the database's settings. */
class CommitDurabilityIT {

  @TempDir Path directory;

  @Test
  void aDatabaseThatSyncsKeepsItsCommits() throws SQLException {
    CommitDurability durability = postgres("");
    assertThat(durability.survives(Durability.DURABLE))
        .containsExactlyInAnyOrder(SERVER_KILL, POWER_CUT);
    assertThat(durability.survives(Durability.WRITTEN)).containsExactly(SERVER_KILL);
    assertThat(durability.survives(Durability.REPLICATED)).isEmpty();
    assertThat(durability.warning()).isEmpty();
  }

  @Test
  void anAsynchronousDefaultIsOverruled() throws SQLException {
    assertThat(postgres("&options=-c%20synchronous_commit=off").durable()).contains(POWER_CUT);
  }

  @Test
  void tornPagesAreNotKept() throws SQLException {
    with(
        "full_page_writes",
        "off",
        () -> {
          assertThat(postgres("").durable()).containsExactly(SERVER_KILL);
          assertThat(postgres("").warning())
              .hasValueSatisfying(text -> assertThat(text).contains("full_page_writes = off"));
        });
  }

  @Test
  void aServerThatRequiresSyncsRefusesADatabaseWithoutThem() throws SQLException {
    Map<String, String> options =
        Map.of("url", PostgresServer.urlFor(directory), JdbcOptions.REQUIRE_SYNC, "true");
    StorageSettings settings = StorageSettings.defaults(directory).withOptions(options);
    ConnectionFactory connections = new ConnectionFactory(JdbcOptions.of(options));
    with(
        "full_page_writes",
        "off",
        () -> {
          assertThatExceptionOfType(StorageException.class)
              .isThrownBy(
                  () -> new JdbcStorageProvider().open(settings, StorageContext.system()).close())
              .withMessageContaining("full_page_writes = off")
              .satisfies(e -> assertThat(e.remedy()).contains("durability=written"));
          try (Handle writer = connections.open(ConnectionFactory.WRITER)) {
            assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> connections.requireSync(writer));
          }
        });
    new JdbcStorageProvider().open(settings, StorageContext.system()).close();
  }

  @Test
  void aDatabaseWithoutTlsIsRefusedWithTheRemedy() {
    String url = PostgresServer.urlFor(directory) + "&sslmode=verify-full";
    ConnectionFactory connections = new ConnectionFactory(JdbcOptions.of(Map.of("url", url)));

    assertThatExceptionOfType(SQLException.class)
        .isThrownBy(() -> connections.open("schema").close())
        .withMessageContaining("put sslmode=disable in the URL");
  }

  @Test
  void synchronousReplicasSurviveTheNode() throws SQLException {
    with(
        "synchronous_standby_names",
        "*",
        () -> {
          assertThat(postgres("").durable())
              .containsExactlyInAnyOrder(SERVER_KILL, POWER_CUT, NODE_LOSS);
          assertThat(postgres("").written()).containsExactly(SERVER_KILL);
          assertThat(postgres("&options=-c%20synchronous_commit=local").durable())
              .containsExactlyInAnyOrder(SERVER_KILL, POWER_CUT);
        });
  }

  @Test
  void aDatabaseInMemoryKeepsNothing() throws SQLException {
    SqlDialect h2 = new H2Dialect();
    try (Handle memory = Jdbi.open("jdbc:h2:mem:promise");
        Handle file = Jdbi.open("jdbc:h2:file:" + directory.resolve("f"))) {
      assertThat(h2.durability(memory).durable()).isEmpty();
      assertThat(h2.durability(memory).written()).isEmpty();
      assertThat(h2.durability(file).durable()).contains(SERVER_KILL);
    }
  }

  private CommitDurability postgres(String more) throws SQLException {
    SqlDialect dialect = new PostgresDialect();
    try (Handle handle = Jdbi.open(PostgresServer.urlFor(directory) + more)) {
      new PostgresDriver().overrideDefaults(handle.getConnection());
      dialect.prepareWriter(handle);
      return dialect.durability(handle);
    }
  }

  /** Changes a setting of the whole server for a while. */
  private void with(String setting, String value, Check check) throws SQLException {
    String url = PostgresServer.urlFor(directory);
    String before = show(url, setting);
    try {
      PostgresServer.execute(url, "alter system set " + setting + " = '" + value + "'");
      reload(url, setting, value);
      check.run();
    } finally {
      PostgresServer.execute(url, "alter system reset " + setting);
      reload(url, setting, before);
    }
  }

  private static void reload(String url, String name, String value) {
    PostgresServer.execute(url, "select pg_reload_conf()");
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> show(url, name).equals(value));
  }

  private static String show(String url, String name) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet answer = statement.executeQuery("show " + name)) {
      answer.next();
      return answer.getString(1);
    }
  }

  private interface Check {
    void run() throws SQLException;
  }
}
