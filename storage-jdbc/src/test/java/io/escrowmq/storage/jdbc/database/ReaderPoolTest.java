package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** The class is public because H2 calls one of its methods for each new connection. */
public class ReaderPoolTest {

  private static final CountDownLatch OPENING = new CountDownLatch(1);
  private static final CountDownLatch OPENED = new CountDownLatch(1);

  /** Called by H2 while it opens a connection. */
  public static void open() throws InterruptedException {
    OPENING.countDown();
    OPENED.await();
  }

  @Test
  void aCloseWaitsForAConnectionThatIsJustBeingOpened() throws InterruptedException {
    String alias = "CREATE ALIAS IF NOT EXISTS OPENS FOR \"" + ReaderPoolTest.class.getName();
    String url = "jdbc:h2:mem:readers;INIT=" + alias + ".open\"\\;CALL OPENS()";
    JdbcOptions options = JdbcOptions.of(Map.of("url", url));
    ReaderPool readerPool = new ReaderPool(new ConnectionFactory(options));
    OPENING.await();
    Thread closing = Thread.ofVirtual().start(readerPool::close);
    assertThat(closing.join(Duration.ofMillis(300))).isFalse();
    OPENED.countDown();
    assertThat(closing.join(Duration.ofMinutes(1))).isTrue();
  }
}
