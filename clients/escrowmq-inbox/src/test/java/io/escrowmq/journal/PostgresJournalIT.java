package io.escrowmq.journal;

import io.escrowmq.dev.postgres.DevPostgres;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

class PostgresJournalIT extends JournalContract {

  private static final AtomicInteger DATABASES = new AtomicInteger();

  private static DevPostgres database;

  @BeforeAll
  static void start() {
    database = DevPostgres.start();
  }

  @AfterAll
  static void stop() {
    database.close();
  }

  @Override
  DataSource empty() {
    return connectingTo(database.url("journal" + DATABASES.incrementAndGet()));
  }

  @Override
  List<String> ignoreCase() {
    return List.of(
        "create collation lenient (provider = icu, locale = '@colStrength=primary', deterministic = false)",
        "alter table escrow_tx alter tx_id type varchar(64) collate lenient");
  }
}
