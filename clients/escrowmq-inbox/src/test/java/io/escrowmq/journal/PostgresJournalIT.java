package io.escrowmq.journal;

import io.escrowmq.dev.postgres.DevPostgres;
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
}
