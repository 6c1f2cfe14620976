package io.escrowmq.inbox;

import io.escrowmq.dev.postgres.DevPostgres;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

class PostgresInboxIT extends InboxContract {

  private static final AtomicInteger SCHEMAS = new AtomicInteger();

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
  String product() {
    return "PostgreSQL";
  }

  @Override
  DataSource empty() {
    return connectingTo(postgres.url("inbox" + SCHEMAS.incrementAndGet()));
  }
}
