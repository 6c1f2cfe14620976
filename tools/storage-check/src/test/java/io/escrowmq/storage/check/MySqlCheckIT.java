package io.escrowmq.storage.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.dev.mariadb.DevMySql;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks on an installed MySQL. */
@Tag("mysql")
final class MySqlCheckIT {

  @TempDir private Path directory;

  @Test
  void aCheckPassesAndLeavesTheDatabaseEmptyForTheNext() throws SQLException {
    try (DevMySql mySql = DevMySql.start()) {
      String url = mySql.url("checked");
      List<String> arguments =
          List.of(
              "--url",
              url,
              "--only",
              "Trim,Snapshot,Rates",
              "--measure",
              "300ms",
              "--report",
              directory.resolve("report").toString());
      Run run = Run.of(arguments);
      assertThat(run.code()).as("%s", run).isZero();
      assertThat(run.out()).containsPattern("dialect +mysql");
      assertThat(Path.of("").toAbsolutePath()).isDirectoryNotContaining("glob:**/last-commit-*");

      try (Handle handle = Jdbi.open(mySql.adminUrl("checked"))) {
        assertThat(handle.select("show tables").mapTo(String.class).list()).isEmpty();
        handle.execute("create table accounts (id int primary key)");
      }
      Run refused = Run.of(arguments);
      assertThat(refused.code()).isEqualTo(ExitCode.CONFLICT);
      assertThat(refused.err()).contains("the database checked is not empty: it has accounts");
    }
  }
}
