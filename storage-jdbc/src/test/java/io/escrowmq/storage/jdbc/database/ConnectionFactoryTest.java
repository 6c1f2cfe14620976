package io.escrowmq.storage.jdbc.database;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.spi.storage.TimeSource;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Verifies how a server handles a database that is not ready when it starts. */
final class ConnectionFactoryTest {

  private static final String RECOVERS = "57P03";
  private static final String WRONG_PASSWORD = "28P01";
  private static final int PLAIN_TEXT = 0x0003_0000;

  @Test
  void aDatabaseThatRecoversIsWaitedForBeyondTheTimeForOthers() throws IOException {
    AtomicInteger questions = new AtomicInteger();
    try (ServerSocket database = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Thread _ = Thread.ofVirtual().start(() -> refuse(database, questions));
      JdbcOptions options =
          JdbcOptions.of(
              Map.of(
                  "url",
                  "jdbc:postgresql://127.0.0.1:" + database.getLocalPort() + "/x?sslmode=disable",
                  "own-timeout-ms",
                  "1"));
      ConnectionFactory connectionFactory = new ConnectionFactory(options);
      assertThatExceptionOfType(SQLException.class)
          .isThrownBy(() -> connectionFactory.await(TimeSource.system()).close())
          .returns(WRONG_PASSWORD, SQLException::getSQLState);
    }
    assertThat(questions).hasValue(3);
  }

  /**
   * Reports an ongoing recovery for the first two connection attempts, and a different error
   * afterwards.
   */
  private static void refuse(ServerSocket database, AtomicInteger questions) {
    while (!database.isClosed()) {
      try (Socket client = database.accept()) {
        DataInputStream in = new DataInputStream(client.getInputStream());
        byte[] startup = in.readNBytes(in.readInt() - Integer.BYTES);
        assertThat(startup[1]).isEqualTo((byte) (PLAIN_TEXT >> 16));
        String state = questions.incrementAndGet() < 3 ? RECOVERS : WRONG_PASSWORD;
        byte[] fields = ("SFATAL\0C" + state + "\0Mnot now\0\0").getBytes(US_ASCII);
        DataOutputStream out = new DataOutputStream(client.getOutputStream());
        out.writeByte('E');
        out.writeInt(Integer.BYTES + fields.length);
        out.write(fields);
        out.flush();
      } catch (IOException e) {
        if (!database.isClosed()) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }
}
