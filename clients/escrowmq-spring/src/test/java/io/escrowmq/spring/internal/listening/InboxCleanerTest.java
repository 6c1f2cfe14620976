package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.ApplicationTable;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class InboxCleanerTest {

  @ParameterizedTest
  @CsvSource({
    "true, production, 1",
    "true, staging, 0",
    "false, staging, 1",
    "false, dedededede000001, 0"
  })
  void onlyTheOwnersBrokersMakeRowsObsolete(boolean checkpoints, String cluster, long deleted)
      throws SQLException {
    var source =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    ApplicationDatabase database = new ApplicationDatabase(source);
    database.createTables();
    JdbcTemplate sql = new JdbcTemplate(source);
    sql.update("insert into escrow_inbox values ('bank', 'old', 1000, null)");
    if (checkpoints) {
      database.create(ApplicationTable.INBOX_CHECKPOINT);
      sql.update(
          "insert into escrow_inbox_checkpoint values ('-', '-', 'owner', 0, 2, 0, X'2D', 'production@mq1')");
    }
    InboxCleaner cleaner =
        new InboxCleaner(
            database,
            ServerAddress.of("unused:9876"),
            () -> List.of(new ListenerState("bank", List.of("t"), "", false, "", "")),
            List::of,
            Duration.ofHours(1));

    cleaner.clean(listener -> Duration.ZERO, () -> cluster);
    cleaner.clean(listener -> Duration.ZERO, () -> cluster);

    assertThat(cleaner.deletedRows()).isEqualTo(deleted);
  }

  @Test
  void stepRowsAreKeptForTheCommandsOfAllSteps() throws SQLException {
    var source =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    ApplicationDatabase database = new ApplicationDatabase(source);
    database.create(ApplicationTable.STEP);
    JdbcTemplate sql = new JdbcTemplate(source);
    for (int days : List.of(1, 5, 9)) {
      sql.update(
          "insert into escrow_step values (?, 'DONE', 'null', ?)",
          days,
          Instant.now().minus(Duration.ofDays(days)).toEpochMilli());
    }
    InboxCleaner cleaner =
        new InboxCleaner(
            database,
            ServerAddress.of("unused:9876"),
            List::of,
            () -> List.of(new ListenerState("debit", List.of("debit"), "", false, "", "")),
            Duration.ofDays(2));
    Function<ListenerState, Duration> oldestAge =
        it -> Duration.ofDays(it.topics().contains("EMQ_SAGA") ? 4 : 0);

    cleaner.clean(oldestAge, () -> "production");
    assertThat(cleaner.deletedRows()).isZero();
    cleaner.clean(oldestAge, () -> "production");

    assertThat(sql.queryForList("select step_id from escrow_step", String.class))
        .containsExactlyInAnyOrder("1", "5");
  }
}
