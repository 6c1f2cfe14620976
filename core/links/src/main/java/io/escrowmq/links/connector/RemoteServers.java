package io.escrowmq.links.connector;

import io.escrowmq.light.internal.ServerEndpoint;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * The name servers of another site, and the credentials for that site.
 *
 * @param addresses each as {@code host:port}
 * @param secret empty if requests are not signed
 */
public record RemoteServers(
    List<String> addresses, String user, String secret, Optional<SSLContext> tls) {

  public RemoteServers {
    addresses = addresses.stream().map(it -> ServerEndpoint.parse(it).toString()).toList();
    if (addresses.isEmpty()) {
      throw new IllegalArgumentException(
          "the address of at least one name server is required, as host:port");
    }
  }

  @Override
  public String toString() {
    return user + " at " + String.join(";", addresses);
  }
}
