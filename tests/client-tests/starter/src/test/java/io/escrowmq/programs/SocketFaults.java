package io.escrowmq.programs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import javax.net.SocketFactory;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Injects the {@link DatabaseFaults} into the driver's sockets. A row shares the round trip of its
 * commit only if nothing lies between the pool and the driver. Thread-safe.
 */
public final class SocketFaults {

  /** Drivers create a socket factory from its class name, possibly on a thread of their own. */
  private static final ThreadLocal<SocketFaults> CONNECTING = new InheritableThreadLocal<>();

  private static final Pattern COMMIT = Pattern.compile("(?i)[\0\3] ?commit(\0|$)");

  /** PostgreSQL's messages Parse and Bind for a named statement. */
  private static final Pattern PARSE = Pattern.compile("(S_\\d+)\0( ?[a-zA-Z][^\0]+)\0");

  private static final Pattern BIND = Pattern.compile("\0(S_\\d+)\0");
  private static final Pattern INSERT = Pattern.compile("insert into (escrow_outbox) ");

  private static final ThreadLocal<Socket> LAST_USED = new ThreadLocal<>();

  /** The sockets that break at this thread's next commit, and whether that commit arrives. */
  private static final ThreadLocal<Map<Socket, Boolean>> PLANNED =
      ThreadLocal.withInitial(HashMap::new);

  private final DatabaseFaults faults;
  private final Map<String, Integer> commitsWithInsert = new ConcurrentHashMap<>();

  SocketFaults(DatabaseFaults faults) {
    this.faults = faults;
  }

  DataSource driver(String url) {
    return new DriverManagerDataSource(url) {
      @Override
      protected Connection getConnectionFromDriver(Properties settings) throws SQLException {
        CONNECTING.set(SocketFaults.this);
        settings.setProperty("socketFactory", Factory.class.getName());
        return super.getConnectionFromDriver(settings);
      }
    };
  }

  /** Applies to the connection on which this thread has run its last statement. */
  void breakAtCommit(boolean afterCommitting) {
    PLANNED.get().put(LAST_USED.get(), afterCommitting);
  }

  void cancelBreaks() {
    PLANNED.remove();
  }

  /** Returns the number of requests that had a commit and an insert into the table. */
  int commitsWithInsert(String table) {
    return commitsWithInsert.getOrDefault(table, 0);
  }

  /** The factory for PostgreSQL's and MariaDB's drivers, which connect their sockets themselves. */
  public static final class Factory extends SocketFactory {
    @Override
    public Socket createSocket() {
      // MariaDB's driver opens a connection of its own to abort another.
      return CONNECTING.get() == null ? new Socket() : CONNECTING.get().new FaultySocket();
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

  private final class FaultySocket extends Socket {
    private final Map<String, String> prepared = new HashMap<>();

    /** Drivers buffer the stream, so they write only arrays. */
    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          try {
            send(out, bytes, offset, length);
          } catch (SQLException crash) {
            throw new IOException(crash);
          }
        }
      };
    }

    private void send(OutputStream out, byte[] bytes, int offset, int length)
        throws IOException, SQLException {
      faults.requireAlive();
      LAST_USED.set(this);
      String request = withPreparedSql(new String(bytes, offset, length, ISO_8859_1));
      if (!COMMIT.matcher(request).find()) {
        out.write(bytes, offset, length);
        return;
      }
      INSERT
          .matcher(request)
          .results()
          .map(it -> it.group(1))
          .distinct()
          .forEach(table -> commitsWithInsert.merge(table, 1, Integer::sum));
      Boolean arrives = PLANNED.get().remove(this);
      faults.onCommitEvent();
      if (arrives == null || arrives) {
        out.write(bytes, offset, length);
      }
      faults.onCommitEvent();
      if (arrives != null) {
        // The server still reads the request, and may commit after the client has seen the failure.
        close();
        throw new IOException("the connection broke during the commit");
      }
    }

    private String withPreparedSql(String request) {
      PARSE.matcher(request).results().forEach(it -> prepared.put(it.group(1), it.group(2)));
      StringBuilder all = new StringBuilder(request);
      BIND.matcher(request)
          .results()
          .forEach(it -> all.append('\0').append(prepared.get(it.group(1))).append('\0'));
      return all.toString();
    }
  }
}
