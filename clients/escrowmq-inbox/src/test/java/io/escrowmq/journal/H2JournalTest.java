package io.escrowmq.journal;

import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

class H2JournalTest extends JournalContract {

  private static final AtomicInteger DATABASES = new AtomicInteger();

  @Override
  DataSource empty() {
    return connectingTo(
        "jdbc:h2:mem:journal"
            + DATABASES.incrementAndGet()
            + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=2000");
  }
}
