package io.escrowmq.light;

import java.util.List;

/**
 * The name servers and the user of a client. Like {@link Wire}, for EscrowMQ's own libraries.
 *
 * @param user empty if requests are not signed
 */
public record ClientLogin(List<String> nameServers, String user) {
  public static ClientLogin of(EscrowClient client) {
    ClientContext context = client.clientContext();
    return new ClientLogin(
        context.topicRouteCache().configuredServers(), context.transport().user());
  }
}
