package io.escrowmq.spring;

import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of the servers, and this application's credentials.
 *
 * @param servers {@code host:port}, or several separated by semicolons or commas
 * @param user empty if the servers do not require authentication
 * @param secret the user's secret
 * @param tls verifies the servers' certificates, which must also name their hosts. If null,
 *     connections use TLS only with the official client's system property {@code tls.enable}
 */
public record ServerAddress(String servers, String user, String secret, @Nullable SSLContext tls) {

  private static final Pattern ADDRESSES =
      Pattern.compile("([^;\\s]+:\\d{1,5})(;[^;\\s]+:\\d{1,5})*");

  public ServerAddress {
    servers = servers.strip().replaceAll("\\s*[,;]\\s*", ";");
    if (!ADDRESSES.matcher(servers).matches()) {
      throw new IllegalArgumentException(
          "a server address must be host:port, for example 127.0.0.1:9876, not '" + servers + "'");
    }
  }

  /** Creates an address without a TLS context of its own. */
  public ServerAddress(String servers, String user, String secret) {
    this(servers, user, secret, null);
  }

  /** Returns the address of servers that do not require authentication. */
  public static ServerAddress of(String servers) {
    return new ServerAddress(servers, "", "");
  }

  /** Returns the servers and the user, but not the secret. */
  @Override
  public String toString() {
    return servers + (user.isEmpty() ? "" : " as " + user);
  }
}
