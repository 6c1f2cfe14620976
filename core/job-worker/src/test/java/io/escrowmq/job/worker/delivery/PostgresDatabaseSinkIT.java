package io.escrowmq.job.worker.delivery;

import io.escrowmq.dev.postgres.DevPostgres;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("campaign")
final class PostgresDatabaseSinkIT extends DatabaseSinkContract {
  private static DevPostgres postgres;

  @BeforeAll
  static void start() {
    postgres = DevPostgres.start();
  }

  @AfterAll
  static void stop() {
    postgres.close();
  }

  @Override
  String url(String name) {
    return postgres.url(name);
  }
}
