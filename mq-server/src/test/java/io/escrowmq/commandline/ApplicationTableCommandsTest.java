package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import org.junit.jupiter.api.Test;

final class ApplicationTableCommandsTest {

  @Test
  void printsTheTablesForADatabase() {
    assertThat(CliRun.of("inbox", "ddl", "--vendor", "PostgreSQL").out())
        .contains("create table escrow_inbox (", "message_key     varchar(255) not null");
    assertThat(CliRun.of("inbox", "ddl", "--vendor", "mysql").out())
        .contains("message_key     varbinary(1020) not null");
    assertThat(CliRun.of("journal", "ddl", "--vendor", "h2").out())
        .contains("create table escrow_tx (");
  }

  @Test
  void namesTheDatabasesThatItKnows() {
    CliRun run = CliRun.of("journal", "ddl", "--vendor", "abacus");

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("postgresql, mariadb, mysql or h2. Got: 'abacus'");
  }
}
