package io.escrowmq.job.worker.delivery;

import io.escrowmq.dev.mariadb.DevMariaDb;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("mariadb")
final class MariaDbDatabaseSinkIT extends MySqlDatabaseSinkContract {
  private static DevMariaDb mariaDb;

  @BeforeAll
  static void start() {
    mariaDb = DevMariaDb.start();
  }

  @AfterAll
  static void stop() {
    mariaDb.close();
  }

  @Override
  String url(String name) {
    return mariaDb.url(name);
  }
}
