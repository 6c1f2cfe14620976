package io.escrowmq.journal;

import java.util.List;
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

  @Override
  List<String> ignoreCase() {
    return List.of("alter table escrow_tx alter tx_id set data type varchar_ignorecase(64)");
  }
}
