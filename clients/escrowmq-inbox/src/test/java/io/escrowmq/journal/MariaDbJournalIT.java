package io.escrowmq.journal;

import io.escrowmq.dev.mariadb.DevMariaDb;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("mariadb")
class MariaDbJournalIT extends JournalContract {

  private static final AtomicInteger DATABASES = new AtomicInteger();

  private static DevMariaDb database;

  @BeforeAll
  static void start() {
    database = DevMariaDb.start();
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
    return List.of("alter table escrow_tx modify tx_id varchar(64) collate utf8mb4_general_ci");
  }
}
