package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class ApplicationTableCommandsTest {

  @Test
  void printsTheRoutinesForTheClientOfEachDatabase() {
    assertThat(CliRun.of("ddl", "routines", "--vendor", "postgresql", "--schema", "mq").out())
        .contains("procedure mq.escrow_send(", "into mq.escrow_outbox")
        .doesNotContain("${");
    assertThat(CliRun.of("ddl", "routines", "--vendor", "mysql").out())
        .startsWith("DELIMITER $$")
        .doesNotContain("${");
    assertThat(CliRun.of("ddl", "routines", "--vendor", "h2").err()).contains("not for h2");
  }

  @Test
  void printsTheTablesForADatabase() {
    assertThat(CliRun.of("ddl", "inbox", "--vendor", "PostgreSQL").out())
        .contains(
            "create table if not exists escrow_inbox (", "message_key     varchar(255) not null");
    assertThat(CliRun.of("ddl", "inbox", "--vendor", "mysql").out())
        .contains("message_key     varbinary(1020) not null");
    assertThat(CliRun.of("ddl", "journal", "--vendor", "h2").out())
        .contains("create table if not exists escrow_tx (");
  }

  @Test
  void ddlPrintsAllTablesInTheSchema() {
    for (String vendor : "PostgreSQL mysql mariadb h2 oracle sqlserver".split(" ", -1)) {
      assertThat(CliRun.of("ddl", "--vendor", vendor, "--schema", "mq").out())
          .contains(
              "mq.escrow_tx (",
              "mq.escrow_inbox (",
              "mq.escrow_step (",
              "mq.escrow_outbox (",
              "mq.escrow_outbox_relay (")
          .doesNotContainPattern("(table|table if not exists|on) escrow_");
    }
    assertThat(CliRun.of("ddl", "--vendor", "oracle", "--schema", "mq").out())
        .contains("create index mq.escrow_inbox_by_time on mq.escrow_inbox");
    assertThat(CliRun.of("ddl", "--vendor", "h2").out()).contains("exists escrow_inbox (");
  }

  @Test
  void ddlPrintsTheSameTablesForEachMigrationTool() {
    String plain = CliRun.of("ddl", "--vendor", "h2").out();
    assertThat(plain).contains("escrow_outbox_sent (", "escrow_inbox_checkpoint (");
    assertThat(CliRun.of("ddl", "--vendor", "h2", "--format", "flyway").out()).endsWith(plain);
    assertThat(CliRun.of("ddl", "--vendor", "h2", "--format", "liquibase").out())
        .startsWith("--liquibase formatted sql")
        .contains(plain.lines().toList());
    assertThat(CliRun.of("ddl", "routines", "--vendor", "mysql", "--format", "liquibase").err())
        .contains("only --format sql");
  }

  @Test
  void ddlGrantsEveryTableThatItCreates() {
    String tables = CliRun.of("ddl", "--vendor", "postgresql", "--schema", "mq").out();
    String script =
        CliRun.of("ddl", "--vendor", "postgresql", "--schema", "mq", "--grant-to", "bank").out();

    assertThat(script).startsWith(tables).contains("grant usage on schema mq to \"bank\";");
    assertThat(Pattern.compile("create table (?:if not exists )?(\\S+)").matcher(tables).results())
        .hasSize(7)
        .allSatisfy(table -> assertThat(script).contains(table.group(1) + " to \"bank\";"));
    assertThat(
            CliRun.of("ddl", "journal", "--vendor=mysql", "--format=liquibase", "--grant-to=a@h")
                .out())
        .endsWith(
            "--changeset escrowmq:grants\ngrant select, insert, delete on escrow_tx to 'a'@'h';\n");
  }

  @Test
  void ddlRefusesGrantsThatItCannotPrint() {
    assertThat(CliRun.of("ddl", "--vendor", "oracle", "--grant-to", "bank").err())
        .contains("not for oracle");
    assertThat(CliRun.of("ddl", "routines", "--vendor", "mysql", "--grant-to", "bank").err())
        .contains("has no --grant-to");
    assertThat(CliRun.of("ddl", "--vendor", "mysql", "--grant-to", "my bank").err())
        .contains("the role 'my bank' cannot be used");
  }

  @Test
  void ddlRefusesAnUnknownVendorAndAnInvalidSchema() {
    CliRun vendor = CliRun.of("ddl", "--vendor", "h2o");
    CliRun schema = CliRun.of("ddl", "--vendor", "h2", "--schema", "a;b");

    assertThat(vendor.code()).isEqualTo(schema.code()).isEqualTo(ExitCode.USAGE);
    assertThat(vendor.err()).contains("oracle or sqlserver. Got: 'h2o'");
    assertThat(schema.err()).contains("only letters, digits and _");
  }
}
