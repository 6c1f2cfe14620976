package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.HoldId;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the dialect logic that needs no database. */
class SqlDialectTest {

  private static final SqlDialect MARIADB =
      new MariaDbDialect(new DatabaseProduct(DatabaseProduct.Kind.MARIADB, ""));

  @ParameterizedTest
  @CsvSource({
    "jdbc:postgresql://db/bank, PostgresDriver, jdbc:postgresql://db/bank",
    "jdbc:mariadb://db/bank, MariaDbDriver, jdbc:mariadb://db/bank",
    "jdbc:mysql://db/bank?useSsl=true, MariaDbDriver, jdbc:mariadb://db/bank",
    "jdbc:h2:file:./x;USER=a, H2Driver, jdbc:h2:file:./x;USER=a"
  })
  void theUrlChoosesTheDriver(String url, String driver, String used) {
    JdbcUrl taken = JdbcUrl.of(url);
    assertThat(DatabaseDriver.of(taken).getClass().getSimpleName()).isEqualTo(driver);
    assertThat(taken.text()).isEqualTo(used);
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "postgresql-plain", "mariadb", "mysql", "h2"})
  void eachDialectHasItsScript(String vendor) {
    assertThat(SchemaManager.vendors()).contains(vendor);
    assertThat(SchemaManager.script(vendor)).contains("mq_schema");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "PostgreSQL 18.1 on x86_64-pc-linux-gnu, compiled by gcc | POSTGRESQL",
        "PostgreSQL 15.2-YB-2.25.1.0-b0 on x86_64-pc-linux-gnu | YUGABYTEDB",
        "CockroachDB CCL v25.4.0 (x86_64-pc-linux-gnu, built 2025/10/28) | COCKROACHDB"
      })
  void aServerWithTheProtocolOfPostgresSaysWhatItIs(String version, DatabaseProduct.Kind kind) {
    assertThat(DatabaseProduct.likePostgres(version).kind()).isEqualTo(kind);
  }

  @ParameterizedTest
  @CsvSource({
    "10.11.19-MariaDB-0+deb12u1, MARIADB",
    "8.4.2, MYSQL",
    "8.0.11-TiDB-v8.5.0, TIDB",
    "5.7.25-OceanBase_CE-v4.3.5.6, OCEANBASE"
  })
  void aServerWithTheProtocolOfMySqlSaysWhatItIs(String version, DatabaseProduct.Kind kind) {
    assertThat(DatabaseProduct.likeMySql(version).kind()).isEqualTo(kind);
  }

  @ParameterizedTest
  @CsvSource({
    "jdbc:postgresql://db/bank, cockroach, must be auto or postgresql-plain",
    "jdbc:mariadb://db/bank, postgresql-plain, needs a URL with jdbc:postgresql:"
  })
  void aDialectThatCannotBeIsRefused(String url, String dialect, String why) {
    assertThatThrownBy(() -> JdbcOptions.of(Map.of("url", url, "dialect", dialect)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(why);
  }

  /**
   * A failed commit may be retried without checking its outcome only if it was certainly rolled
   * back.
   */
  @Test
  void aCommitThatFailedMayHaveHappenedOnSeveralNodes() {
    SQLException deadlock = new SQLException("deadlock", "40001", 1213);
    SQLException timeOut = new SQLException("cancelled", "57014");
    SqlDialect plain = new PlainDialect(DatabaseProduct.Kind.YUGABYTEDB);

    assertThat(MARIADB.isRolledBack(deadlock)).isTrue();
    assertThat(
            new MariaDbDialect(new DatabaseProduct(DatabaseProduct.Kind.GALERA, ""))
                .isRolledBack(deadlock))
        .isFalse();
    assertThat(plain.isRolledBack(deadlock)).isTrue();
    assertThat(plain.isRolledBack(timeOut)).isFalse();
  }

  @Test
  void anotherDatabaseIsRefusedWithoutItsSecrets() {
    assertThatThrownBy(() -> JdbcUrl.of("jdbc:oracle:thin:@db?password=secret"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("jdbc:oracle")
        .hasMessageContaining("jdbc:mariadb:")
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "jdbc:mariadb://a,b:3307/bank jdbc:mariadb://a/bank jdbc:mariadb://b:3307/bank",
        "jdbc:mariadb:replication://a,b jdbc:mariadb://a jdbc:mariadb://b",
        "jdbc:mariadb://address=(host=a)(port=1),b/bank jdbc:mariadb://address=(host=a)(port=1)/bank jdbc:mariadb://b/bank"
      })
  void eachHostOfMariaDbIsAskedWhetherItTakesWrites(String url, String first, String second) {
    assertThat(new MariaDbDriver().hosts(JdbcUrl.of(url))).containsExactly(first, second);
  }

  @Test
  void listsOfIdsHaveFewLengths() {
    HoldId id = new HoldId(0x8000000000000001L, -2);
    Object[] three = {HoldIdCodec.uuid(id), HoldIdCodec.uuid(id), HoldIdCodec.uuid(id)};
    assertThat(MARIADB.isOneOf("hold_id", three)).isEqualTo("hold_id in (?,?,?,?)");
    Object[] many = Collections.nCopies(257, HoldIdCodec.uuid(id)).toArray();
    assertThat(MARIADB.isOneOf("hold_id", many))
        .startsWith("hold_id in (x'8000000000000001fffffffffffffffe',x'")
        .doesNotContain("?");
  }

  @ParameterizedTest
  @CsvSource({
    "40001, 1213, RETRY", // deadlock
    "HY000, 1205, RETRY", // lock wait timeout
    "HY000, 1114, FULL", // table full
    "HY000, 1290, LOST", // read-only
    "25006, 1792, LOST", // read-only transaction
    "HY000, 1836, LOST", // read-only mode
    "42000, 1142, UNABLE", // no right to the table
    "70100, 1317, LOST", // statement killed: a commit's outcome is unknown
    "70100, 1927, LOST", // connection killed
    "08S01, 1053, LOST", // shutdown
    "08004, 1040, LOST", // too many connections
    "23000, 4025, REFUSED", // check constraint
    "22001, 1406, REFUSED", // too long
    "08S01, 1047, LOST", // Galera: the node has no majority
    "40003, 0, LOST", // CockroachDB: it does not know the outcome
    "57P01, 0, LOST", // PostgreSQL: shutdown
    "40P01, 0, RETRY", // PostgreSQL: deadlock
    "25006, 0, LOST", // PostgreSQL: read-only
    "25P04, 0, LOST", // PostgreSQL: transaction took too long
    "53100, 0, FULL", // PostgreSQL: disk full
    "53200, 0, UNABLE", // PostgreSQL: out of memory
    "42501, 0, UNABLE", // PostgreSQL: missing right
    "XX001, 0, UNABLE", // PostgreSQL: data corrupted
    "42P01, 0, UNABLE", // PostgreSQL: no such table
    "P0001, 0, UNABLE", // PostgreSQL: raised by a trigger
    "54000, 0, REFUSED", // PostgreSQL: index entry too large
    "22P05, 0, REFUSED" // PostgreSQL: a character that the encoding does not have
  })
  void whatACodeMeans(String state, int code, SqlFailure meaning) {
    SQLException failure = new SQLException("complaint", state, code);
    assertThat(SqlFailure.of(failure)).isEqualTo(meaning);
    assertThat(SqlFailure.of(new BatchUpdateException(new int[0], failure))).isEqualTo(meaning);
  }
}
