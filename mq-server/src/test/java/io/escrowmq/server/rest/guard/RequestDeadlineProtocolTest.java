package io.escrowmq.server.rest.guard;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients that begin a request and never finish it. A fast fake clock makes the deadlines expire.
 */
final class RequestDeadlineProtocolTest {

  private static final int AWAIT_TIMEOUT_MS = 20_000;

  @TempDir private Path directory;
  private final Tomcat tomcat = new Tomcat();

  @BeforeEach
  void start() throws Exception {
    Connector connector = new Connector(new RequestDeadlineProtocol(new HurryingTime()));
    connector.setPort(0);
    connector.setProperty("address", "127.0.0.1");
    tomcat.setBaseDir(directory.toString());
    tomcat.setConnector(connector);
    tomcat.addContext("", null);
    tomcat.start();
  }

  @AfterEach
  void stop() throws Exception {
    tomcat.stop();
    tomcat.destroy();
  }

  /** A clock that advances by more than the header timeout each time it is read. */
  private static final class HurryingTime implements TimeSource {

    private final AtomicLong ahead = new AtomicLong();

    @Override
    public long nowMs() {
      return TimeSource.system().nowMs();
    }

    @Override
    public long nanos() {
      long more = RequestDeadlineProtocol.HEADER_TIMEOUT.plus(Duration.ofSeconds(1)).toNanos();
      return TimeSource.system().nanos() + ahead.addAndGet(more);
    }
  }

  @Test
  void headersHaveToEnd() throws IOException {
    assertThat(answer("GET / HTTP/1.1\r\nHost: localhost\r\nX-Slow: ")).isEmpty();
  }

  @Test
  void theRestOfABodyThatNobodyReadsHasToEnd() throws IOException {
    assertThat(answer("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\nx"))
        .startsWith("HTTP/1.1 404");
  }

  /**
   * Sends the beginning of a request, and returns everything received until the server closes the
   * connection.
   */
  private String answer(String begun) throws IOException {
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), tomcat.getConnector().getLocalPort())) {
      socket.setSoTimeout(AWAIT_TIMEOUT_MS);
      socket.getOutputStream().write(begun.getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
    }
  }
}
