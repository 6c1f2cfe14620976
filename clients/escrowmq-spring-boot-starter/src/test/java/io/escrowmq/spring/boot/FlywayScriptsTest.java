package io.escrowmq.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.DigestUtils;

/** An application with an earlier library starts on a database that this library has migrated. */
class FlywayScriptsTest {
  private static final String RELEASED =
      """
      989522e5 flyway/combined/h2/R__escrowmq.sql
      e362e3de flyway/combined/mariadb/R__escrowmq.sql
      e362e3de flyway/combined/mysql/R__escrowmq.sql
      248220a2 flyway/combined/postgresql/R__escrowmq.sql
      8b5f0e3d flyway/h2/R__escrowmq.sql
      4c16e0a6 flyway/h2/R__escrowmq_outbox.sql
      28051d88 flyway/mariadb/R__escrowmq.sql
      05e50e76 flyway/mariadb/R__escrowmq_outbox.sql
      28051d88 flyway/mysql/R__escrowmq.sql
      05e50e76 flyway/mysql/R__escrowmq_outbox.sql
      954b8fcd flyway/oracle/R__escrowmq.sql
      e625a5f8 flyway/oracle/R__escrowmq_outbox.sql
      31787765 flyway/postgresql/R__escrowmq.sql
      8ebfeb37 flyway/postgresql/R__escrowmq_outbox.sql
      5611aeed flyway/sqlserver/R__escrowmq.sql
      92704730 flyway/sqlserver/R__escrowmq_outbox.sql
      """;

  private final DataSource source =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");

  @TempDir Path earlierJar;

  @Test
  void noMigrationIsAddedOrChanged() throws IOException {
    List<String> found = new ArrayList<>();
    for (Resource script :
        new PathMatchingResourcePatternResolver().getResources("classpath*:escrowmq/**/*__*.sql")) {
      if (!script.getFilename().startsWith("afterMigrate__")) {
        String text = script.getContentAsString(UTF_8).replace("\r", "");
        found.add(
            DigestUtils.md5DigestAsHex(text.getBytes(UTF_8)).substring(0, 8)
                + script.getURI().toString().replaceAll(".*/escrowmq/", " "));
      }
    }
    assertThat(found)
        .as(
            "An earlier library rejects a history with an unknown migration, and Flyway repeats a changed one. Add tables in afterMigrate__escrowmq_NAME.sql (CONTRIBUTING.md)")
        .containsExactlyInAnyOrderElementsOf(RELEASED.lines().toList());
  }

  @Test
  void aHistoryWithoutTheOutboxGetsItsScript() throws IOException {
    earlier("R__escrowmq.sql").load().migrate();
    startCurrent();
  }

  @Test
  void aHistoryOfTheCombinedLocationContinues() {
    flyway("classpath:escrowmq/flyway/combined/h2").load().migrate();
    startCurrent();
  }

  @Test
  void aHistoryWithTheOutboxIsUnchangedAndNeedsAPatternInOlderLibraries() throws IOException {
    earlier("R__escrowmq.sql", "R__escrowmq_outbox.sql").load().migrate();
    startCurrent();
    earlier().load().validate();

    Files.delete(earlierJar.resolve("R__escrowmq_outbox.sql"));
    assertThatThrownBy(earlier().load()::migrate).hasMessageContaining("not resolved locally");
    earlier().ignoreMigrationPatterns("*:future", "repeatable:missing").load().migrate();
  }

  @Test
  void aCallbackAddsATableWithoutAHistoryRow() throws IOException {
    earlier("R__escrowmq.sql").load().migrate();
    Path callback = earlierJar.resolve("afterMigrate__escrowmq_further.sql");
    Files.writeString(callback, "create table if not exists escrow_further (id int);");
    earlier().load().migrate();
    Files.delete(callback);

    earlier().load().validate();
    assertThat(new JdbcTemplate(source).queryForList("select * from escrow_further")).isEmpty();
  }

  @Test
  void theRecoveryLocationAddsItsTablesWithoutAHistoryRow() throws IOException {
    earlier("R__escrowmq.sql").load().migrate();
    for (int start = 0; start < 2; start++) {
      earlier()
          .locations("filesystem:" + earlierJar, "classpath:escrowmq/flyway/recovery/h2")
          .load()
          .migrate();
    }

    earlier().load().validate();
    assertThat(
            new JdbcTemplate(source)
                .queryForList("select * from escrow_outbox_sent, escrow_inbox_checkpoint"))
        .isEmpty();
  }

  private FluentConfiguration earlier(String... addedScripts) throws IOException {
    for (String script : addedScripts) {
      Files.write(
          earlierJar.resolve(script),
          new ClassPathResource("escrowmq/flyway/h2/" + script).getContentAsByteArray());
    }
    return flyway("filesystem:" + earlierJar);
  }

  private FluentConfiguration flyway(String location) {
    return Flyway.configure().dataSource(source).table("own_history").locations(location);
  }

  private void startCurrent() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withBean(
            Flyway.class,
            flyway("classpath:escrowmq/flyway/h2")::load,
            bean -> bean.setInitMethodName("migrate"))
        .run(context -> context.getBean(Flyway.class).validate());
    assertThat(new JdbcTemplate(source).queryForList("select * from escrow_outbox")).isEmpty();
  }
}
