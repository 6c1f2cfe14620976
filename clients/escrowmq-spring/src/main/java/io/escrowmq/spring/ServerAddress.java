package io.escrowmq.spring;

import java.util.regex.Pattern;

/**
 * Where the servers are, and who this application is to them.
 *
 * @param servers {@code host:port}, several separated by semicolons or commas
 * @param user empty if the servers ask nobody who they are
 * @param secret the user's
 * @param tls whether connections are encrypted, and servers have to show a certificate
 */
public record ServerAddress(String servers, String user, String secret, boolean tls) {

  private static final Pattern ADDRESSES =
      Pattern.compile("([^;\\s]+:\\d{1,5})(;[^;\\s]+:\\d{1,5})*");

  public ServerAddress {
    servers = servers.strip().replaceAll("\\s*[,;]\\s*", ";");
    if (!ADDRESSES.matcher(servers).matches()) {
      throw new IllegalArgumentException(
          "the address of a server is host:port, for example 127.0.0.1:9876, not '"
              + servers
              + "'");
    }
  }

  /** Without encryption. */
  public ServerAddress(String servers, String user, String secret) {
    this(servers, user, secret, false);
  }

  /** Servers that ask nobody who they are. */
  public static ServerAddress of(String servers) {
    return new ServerAddress(servers, "", "");
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return servers + (user.isEmpty() ? "" : " as " + user);
  }
}
