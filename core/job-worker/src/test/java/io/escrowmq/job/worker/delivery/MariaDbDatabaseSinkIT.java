package io.escrowmq.job.worker.delivery;

import io.escrowmq.dev.mariadb.DevMariaDb;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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

  @Test
  void theSpellingsOfAUuidAreOneKey() {
    assertSameKey(
        "uuid", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "a0eebc999c0b4ef8bb6d6bb9bd380a11");
  }

  @Override
  String url(String name) {
    return mariaDb.url(name);
  }
}
