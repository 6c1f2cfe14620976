package io.escrowmq.benchmarks.transfer;

import com.zaxxer.hikari.HikariDataSource;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import javax.net.SocketFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Counts the statements and round trips of one pool on its unencrypted sockets, so that the counts
 * include the driver's own statements. Thread-safe.
 */
public final class JdbcTrafficCounter {

  /** Drivers create a socket factory from its class name, possibly on a thread of their own. */
  private static final ThreadLocal<JdbcTrafficCounter> CONNECTING = new InheritableThreadLocal<>();

  private final boolean postgres;
  private final LongAdder statements = new LongAdder();
  private final LongAdder roundTrips = new LongAdder();
  private volatile BooleanSupplier excluded = () -> false;

  /** Attaches a counter to a pool that has not started. */
  JdbcTrafficCounter(HikariDataSource pool, boolean postgres) {
    this.postgres = postgres;
    pool.setDataSource(
        new DriverManagerDataSource(pool.getJdbcUrl()) {
          @Override
          protected Connection getConnectionFromDriver(Properties settings) throws SQLException {
            CONNECTING.set(JdbcTrafficCounter.this);
            settings.setProperty("socketFactory", CountingSocketFactory.class.getName());
            return super.getConnectionFromDriver(settings);
          }
        });
  }

  /** Leaves out what a thread sends while the condition holds on that thread. */
  void excludeWhile(BooleanSupplier condition) {
    excluded = condition;
  }

  long statements() {
    return statements.sum();
  }

  long roundTrips() {
    return roundTrips.sum();
  }

  /** The factory for PostgreSQL's and MariaDB's drivers, which connect their sockets themselves. */
  public static final class CountingSocketFactory extends SocketFactory {
    @Override
    public Socket createSocket() {
      return CONNECTING.get().new CountingSocket();
    }

    @Override
    public Socket createSocket(String host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
      throw new UnsupportedOperationException();
    }
  }

  /** Drivers buffer both streams, so they transfer only arrays. */
  private final class CountingSocket extends Socket {
    private final ByteBuffer header = ByteBuffer.allocate(postgres ? 5 : 4);
    private int remainingBytes;
    private boolean answered = true;
    private boolean counting;

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          answered = true;
          return in.read(bytes, offset, length);
        }
      };
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          count(bytes, offset, offset + length);
          out.write(bytes, offset, length);
        }
      };
    }

    private void count(byte[] bytes, int from, int to) {
      counting = !excluded.getAsBoolean();
      roundTrips.add(counting && answered ? 1 : 0);
      answered = false;
      int at = from + remainingBytes;
      while (at < to) {
        if (!header.put(bytes[at++]).hasRemaining()) {
          at += postgres ? countPostgresMessage() : countMySqlPacket();
          header.clear();
        }
      }
      remainingBytes = at - to;
    }

    /** Counts Query and Execute, and returns the bytes to skip. Startup messages have no type. */
    private int countPostgresMessage() {
      byte type = header.get(0);
      statements.add(counting && (type == 'Q' || type == 'E') ? 1 : 0);
      return type == 0 ? header.getInt(0) - 5 : header.getInt(1) - 4;
    }

    /** Counts the first packet of a command, and returns the bytes to skip. */
    private int countMySqlPacket() {
      statements.add(counting && header.get(3) == 0 ? 1 : 0);
      return Integer.reverseBytes(header.getInt(0)) & 0xff_ffff;
    }
  }
}
