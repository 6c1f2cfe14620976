package io.escrowmq.inbox;

import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

class H2InboxTest extends InboxContract {

  private static final AtomicInteger DATABASES = new AtomicInteger();

  @Override
  String product() {
    return "H2";
  }

  @Override
  DataSource empty() {
    return connectingTo(
        "jdbc:h2:mem:inbox"
            + DATABASES.incrementAndGet()
            + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=20000");
  }
}
