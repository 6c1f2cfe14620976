package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StorageCommandTest {

  @ParameterizedTest
  @CsvSource({
    "postgresql, create table mq_message (",
    "mariadb, create table if not exists mq_message (",
    "mysql, collate = utf8mb4_0900_bin",
    "h2, create table mq_message ("
  })
  void theTablesArePrintedForAdministrators(String vendor, String statement) {
    CliRun run = CliRun.of("storage", "ddl", "--vendor", vendor);
    assertThat(run.code()).isZero();
    assertThat(run.out()).contains(statement).contains("mq_group");
  }

  @Test
  void aNamedDatabaseGetsTheMapItsGrantsAndOnlyTheNamedShard() {
    String command = "storage ddl --vendor postgresql --schema mq --database second --grant-to mq";

    assertThat(CliRun.of((command + " --add-shard 3").split(" ", -1)).out())
        .contains("if not exists mq_shard", "on \"mq\".mq_map to \"mq\"", "search_path to \"mq_3\"")
        .doesNotContain("mq_0", "insert into mq_map");
    assertThat(CliRun.of((command + " --replacement").split(" ", -1)).out())
        .contains("insert into mq_map select 1, 'second'");
    assertThat(CliRun.of((command + " --shards 3").split(" ", -1)).err()).contains("--add-shard");
    assertThat(CliRun.of("storage", "ddl", "--vendor", "mysql", "--database", "a'b").err())
        .contains("the database name 'a'b' cannot be used");
  }

  @Test
  void aNewClusterGetsTheGrantsOnItsSharedTablesAndOnEachShard() {
    String command = "storage ddl --schema mq --shards 2 --vendor ";
    String tables = CliRun.of((command + "postgresql").split(" ", -1)).out();

    assertThat(tables).doesNotContain("\ngrant ");
    assertThat(CliRun.of((command + "postgresql --grant-to mq").split(" ", -1)).out())
        .startsWith(tables)
        .contains(
            "\ngrant usage on schema \"mq\" to \"mq\";",
            "\"mq\".mq_lease",
            "alter table \"mq_0\".mq_message owner to \"mq\";",
            "grant create on schema \"mq_1\" to \"mq\";")
        .doesNotContain("mq_2");
    assertThat(CliRun.of((command + "mysql --grant-to mq").split(" ", -1)).out())
        .endsWith(
            """

            grant select, insert, update, delete on `mq`.* to 'mq';
            grant select, insert, update, delete on `mq_0`.* to 'mq';
            grant select, insert, update, delete on `mq_1`.* to 'mq';
            """);
    assertThat(CliRun.of("storage", "ddl", "--vendor", "mysql", "--grant-to", "mq").err())
        .contains("--grant-to needs --shards");
  }

  @Test
  void anUnknownVendorIsAUsageError() {
    CliRun run = CliRun.of("storage", "ddl", "--vendor", "abacus");
    assertThat(run.code()).isEqualTo(2);
    assertThat(run.err()).contains("abacus").contains("postgresql").contains("mariadb");
  }
}
