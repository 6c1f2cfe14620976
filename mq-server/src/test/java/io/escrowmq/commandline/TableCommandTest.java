package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TableCommandTest {
  private static final String CLUSTER = "0123456789abcdef";

  @Test
  void movesTablesAndReleasesRows(@TempDir Path directory) throws SQLException {
    String url = "jdbc:h2:file:" + directory.resolve("bank");
    try (Connection connection = DriverManager.getConnection(url);
        Statement sql = connection.createStatement()) {
      sql.execute(CliRun.of("ddl", "--vendor", "h2").out());
      sql.execute("insert into escrow_outbox_relay values ('lease', 's', 1, 1, 1, 0, 'gone')");
      sql.execute(
          "insert into escrow_inbox_checkpoint values ('-', '-', 'owner', 0, 2, 0, X'2D', 'production@mq1')");
      for (String table : List.of("outbox", "journal", "inbox", "outbox", "journal", "inbox")) {
        CliRun run = CliRun.of("table", "move", table, "--to", CLUSTER, "--url", url);
        assertThat(run.out()).as(run.err()).contains(CLUSTER);
      }

      assertThat(CliRun.of("table", "owners", "--url", url).out())
          .contains("inbox    " + CLUSTER, "journal  " + CLUSTER, "outbox   " + CLUSTER);
      for (int code : List.of(ExitCode.OK, ExitCode.NOT_FOUND)) {
        assertThat(CliRun.of("table", "release-broker", "gone", "--url", url).code())
            .isEqualTo(code);
      }
    }
  }

  @Test
  void lowersTheTimeForSentMessagesOnlyAfterAConfirmation(@TempDir Path directory)
      throws SQLException {
    String url = "jdbc:h2:file:" + directory.resolve("bank");
    try (Connection connection = DriverManager.getConnection(url);
        Statement sql = connection.createStatement()) {
      createOutboxWithKeptMessages(sql);
      assertThat(CliRun.of("table", "keep-sent", "7d", "--url", url).code()).isEqualTo(ExitCode.OK);

      CliRun shorter = CliRun.of("table", "keep-sent", "1h", "--url", url);
      assertThat(shorter.code()).isEqualTo(ExitCode.FAILED);
      assertThat(shorter.out()).startsWith("5 kept messages will be deleted");
      assertThat(CliRun.of("table", "owners", "--url", url).out())
          .contains("keep-sent 7d 0h, kept messages: 35");

      assertThat(CliRun.of("table", "keep-sent", "off", "--yes", "--url", url).out())
          .startsWith("35 kept messages will be deleted");
      assertThat(CliRun.of("table", "owners", "--url", url).out()).contains("keep-sent off");

      sql.execute("drop table escrow_outbox_sent");
      assertThat(CliRun.of("table", "keep-sent", "1h", "--url", url).code())
          .isEqualTo(ExitCode.NOT_FOUND);
    }
  }

  @Test
  void aMoveDeletesKeptMessagesOnlyAfterAConfirmation(@TempDir Path directory) throws SQLException {
    String url = "jdbc:h2:file:" + directory.resolve("bank");
    try (Connection connection = DriverManager.getConnection(url);
        Statement sql = connection.createStatement()) {
      createOutboxWithKeptMessages(sql);
      sql.execute(
          "insert into escrow_outbox_relay values ('positions', 's', 0, 0, 0, 0, 'former'), ('database', 's', 0, 0, 0, 0, 'hash')");
      CliRun unconfirmed =
          CliRun.of("table", "move", "outbox", "--to", CLUSTER, "--drop-kept", "--url", url);
      assertThat(unconfirmed.code()).isEqualTo(ExitCode.FAILED);
      assertThat(unconfirmed.out()).startsWith("35 kept messages will be deleted");
      assertThat(CliRun.of("table", "owners", "--url", url).out()).contains("outbox   unclaimed");

      assertThat(CliRun.of("table", "move", "outbox", "--to", CLUSTER, "--url", url).out())
          .contains("35 kept messages will be sent again", CLUSTER);
      assertThat(
              sql.executeQuery(
                      "select 1 from escrow_outbox_relay where name = 'positions' and sole_broker is null and source_id = 'moved:former'")
                  .next())
          .as("the former cluster is hidden from a relay of 1.1.0, which would delete the batches")
          .isTrue();
      assertThat(CliRun.of("table", "release-broker", "a", "--url", url).out())
          .contains("35 kept messages of that broker");

      CliRun.of("table", "move", "outbox", "--to", CLUSTER, "--drop-kept", "--yes", "--url", url);
      assertThat(sql.executeQuery("select 1 from escrow_outbox_sent").next()).isFalse();
    }
  }

  /** Keeps 5 messages of two hours ago, and 30 new ones. */
  private static void createOutboxWithKeptMessages(Statement sql) throws SQLException {
    sql.execute(CliRun.of("ddl", "--vendor", "h2").out());
    sql.execute("insert into escrow_outbox_relay values ('lease', 's', 1, 1, 1, 0, 'a')");
    long nowMs = TimeSource.system().nowMs();
    sql.execute(
        "insert into escrow_outbox_sent values ('a', 1, 's', 1, 0, 1, %s, 5, X'00'), ('a', 2, 's', 2, 1, 2, %s, 30, X'00')"
            .formatted(nowMs - 7_200_000, nowMs));
  }

  @Test
  void printsSqlOnlyForValidNames() {
    assertThat(CliRun.of("table", "release-broker", "b", "--schema", "mq", "--print").out())
        .contains("update mq.escrow_outbox set state = 'new' where state = 'broker:b';");
    assertThat(
            List.of(
                CliRun.of("table", "release-broker", "b'", "--print"),
                CliRun.of("table", "move", "outbox", "--to", "staging", "--print"),
                CliRun.of("table", "keep-sent", "31d", "--print"),
                CliRun.of("table", "keep-sent", "24", "--print"),
                CliRun.of("table", "move", "outbox", "--print")))
        .map(CliRun::code)
        .containsOnly(ExitCode.USAGE);
  }
}
