package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.jdbc.database.DatabaseProduct.Kind;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The statements and decisions of the dialect that need no database. */
final class MySqlDialectTest {

  private static final Map<String, String> DEFAULTS =
      Map.of(
          "innodb_flush_log_at_trx_commit", "1",
          "log_bin", "ON",
          "binlog_format", "ROW",
          "sync_binlog", "1",
          "innodb_doublewrite", "ON");

  @Test
  void standardLimitsKeepTheOrderOfTheirParameters() {
    assertThat(
            LimitClauseRewriter.rewrite(
                "(select a fetch first 1 rows only) fetch first :n rows only"))
        .isEqualTo("(select a limit 1) limit :n");
    assertThat(
            LimitClauseRewriter.rewrite(
                "order by queue_offset offset ? rows fetch first ? rows only"))
        .isEqualTo("order by queue_offset limit ?, ?");
  }

  @Test
  void eachRowGetsItsValuesByItsKey() {
    List<@Nullable Object[]> rows =
        List.of(new Object[] {5L, new byte[] {'\''}, 1}, new Object[] {-6L, new byte[0], 2});
    assertThat(MySqlBulkExecutor.withCases("update t set a = ?, b = ?", "id", rows))
        .isEqualTo(
            "update t set a = case id when 1 then 5 when 2 then -6 end,"
                + " b = case id when 1 then x'27' when 2 then x'' end where id in (1,2)");
  }

  @ParameterizedTest
  @CsvSource({"MYSQL, true", "TIDB, false", "OCEANBASE, false"})
  void onlyASingleServerIsTrustedWithLocksAndRollbacks(Kind kind, boolean trusted) {
    SqlDialect dialect = new MySqlDialect(new DatabaseProduct(kind, ""));
    assertThat(dialect.locks().isPresent()).isEqualTo(trusted);
    assertThat(dialect.isRolledBack(new SQLException("deadlock", "40001"))).isEqualTo(trusted);
  }

  @ParameterizedTest
  @CsvSource({
    "innodb_flush_log_at_trx_commit, 0",
    "sync_binlog, 1000",
    "innodb_doublewrite, DETECT_ONLY",
    "innodb_flush_method, NOSYNC",
    "innodb_redo_log_enabled, OFF"
  })
  void aSettingThatLosesCommitsIsNamed(String name, String value) {
    assertThat(new MySqlSettings(DEFAULTS).lossReason()).isEmpty();
    assertThat(with(name, value).lossReason().orElseThrow()).contains(name + " = " + value);
  }

  @Test
  void clustersWithSeveralWritersAreRefused() {
    assertThat(with("group_replication_single_primary_mode", "ON").refusal()).isEmpty();
    assertThat(with("group_replication_single_primary_mode", "OFF").refusal()).isPresent();
    assertThat(with("wsrep_on", "ON").refusal()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "9007, RETRY",
    "6002, RETRY",
    "9005, LOST",
    "4031, LOST",
    "1461, UNABLE",
    "1105, UNABLE",
    "8027, UNABLE",
    "8120, UNABLE",
    "8175, UNABLE",
    "4013, UNABLE",
    "4030, UNABLE",
    "4038, UNABLE",
    "3819, REFUSED",
    "8025, REFUSED"
  })
  void onlyAnErrorAboutTheDataIsBlamedOnTheMessage(int code, SqlFailure kind) {
    assertThat(SqlFailure.of(new SQLException("", "HY000", code))).isEqualTo(kind);
  }

  private static MySqlSettings with(String name, String value) {
    Map<String, String> values = new HashMap<>(DEFAULTS);
    values.put(name, value);
    return new MySqlSettings(values);
  }
}
