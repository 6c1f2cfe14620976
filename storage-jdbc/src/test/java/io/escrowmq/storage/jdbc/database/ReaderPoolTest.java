package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Public, as H2 wants it of a class whose method is called for each connection. */
public class ReaderPoolTest {

  private static final CountDownLatch OPENING = new CountDownLatch(1);
  private static final CountDownLatch OPENED = new CountDownLatch(1);

  /** What H2 does before a connection is there. */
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
