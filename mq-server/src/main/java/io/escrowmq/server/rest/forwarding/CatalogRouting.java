package io.escrowmq.server.rest.forwarding;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerStreams;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Passes a request about the cluster's configuration to the one broker that answers it. */
public final class CatalogRouting {
  /**
   * Marks a request whose parameter {@code broker} only names the broker that answers for the
   * cluster. A header between servers, and an attribute within one.
   */
  private static final String MARKER = "EscrowMQ-Catalog";

  private CatalogRouting() {}

  /** Whether a request to a server of a cluster concerns all brokers. */
  public static boolean isForCatalog(HttpServletRequest request) {
    return request.getAttribute(MARKER) != null || request.getHeader(MARKER) != null;
  }

  /**
   * A read prefers a broker of this server, so that it works while the first shard has no owner.
   */
  static void route(
      ClusterServer cluster,
      BrokerHttpClient client,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    List<String> candidates = isRead(request) ? cluster.brokers() : List.of(cluster.brokerOf(0));
    Optional<String> local =
        candidates.stream().filter(it -> cluster.localBroker(it).isPresent()).findFirst();
    if (local.isPresent()) {
      request.setAttribute(MARKER, true);
      chain.doFilter(
          new ParameterOverrideRequest(request, BrokerResolver.BROKER, local.get()), response);
      return;
    }
    String broker =
        candidates.stream()
            .filter(it -> cluster.serverOf(it).isPresent())
            .findFirst()
            .orElse(candidates.getFirst());
    BrokerStreams.relay(
        client.open(
            cluster,
            broker,
            PeerRequest.of(request).withHeader(MARKER, "true"),
            request.getInputStream().readAllBytes()),
        response);
  }

  public static boolean isRead(HttpServletRequest request) {
    return request.getMethod().equals("GET") || request.getMethod().equals("HEAD");
  }
}
