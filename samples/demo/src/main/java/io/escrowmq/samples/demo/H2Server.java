package io.escrowmq.samples.demo;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.HexFormat;
import org.h2.tools.Server;

/**
 * An H2 server with file-based databases on the loopback address, so that several processes can
 * share them, as in production.
 */
public final class H2Server implements AutoCloseable {
  private final Server server;
  private final String password;

  private H2Server(Server server, String password) {
    this.server = server;
    this.password = password;
  }

  /** Starts a server that keeps its files in the given directory. */
  public static H2Server start(Path folder) throws SQLException {
    byte[] secret = new byte[16];
    new SecureRandom().nextBytes(secret);
    // This system property is H2's only way to bind to the loopback address.
    System.setProperty("h2.bindAddress", "127.0.0.1");
    Server server =
        Server.createTcpServer(
                "-tcpPort", "0", "-baseDir", folder.toString(), "-ifNotExists", "-tcpDaemon")
            .start();
    return new H2Server(server, HexFormat.of().formatHex(secret));
  }

  /**
   * Returns the JDBC URL of a database, which is created on first use. The URL contains the
   * password, so pass it to other processes in their environment, which other users cannot read.
   */
  public String url(String database) {
    return "jdbc:h2:tcp://127.0.0.1:%s/./%s;USER=bank;PASSWORD=%s"
        .formatted(server.getPort(), database, password);
  }

  @Override
  public void close() {
    server.stop();
  }
}
