package io.escrowmq.server.rest.forwarding;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.placement.PlacementChange;
import jakarta.servlet.FilterChain;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;

/**
 * Has every live server try a database with its own settings before the database is added. A server
 * that cannot use a database of the shard map could not restart.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 6)
public final class NewDatabaseCheck extends InternalRouteFilter {
  private static final String PATH = "/internal/new-database";
  private static final String DATABASE = "database";
  private static final String CODE = "DATABASE_NOT_USABLE";

  private final NodeLifecycle lifecycle;
  private final BrokerHttpClient client;

  NewDatabaseCheck(NodeLifecycle lifecycle, BrokerHttpClient client) {
    super(PATH);
    this.lifecycle = lifecycle;
    this.client = client;
  }

  /**
   * Asks one server after another. Blocks.
   *
   * @throws ApiException with the name of the first server that cannot use the database
   */
  public void requireUsable(ClusterServer cluster, String database) {
    requireUsableHere(cluster, database);
    PeerRequest request = requestWith(DATABASE, database, PeerHttpClientProvider.TIMEOUT);
    for (ServerState server : cluster.servers()) {
      if (!server.name().equals(cluster.serverName())) {
        requireAccepted(server, ask(cluster, server, request));
      }
    }
  }

  private static void requireUsableHere(ClusterServer cluster, String database) {
    try {
      var _ = cluster.placement().plan(new PlacementChange.AddDatabase(database));
    } catch (StorageException e) {
      throw new ApiException(
          e.kind() == StorageException.Kind.RETRIABLE
              ? HttpStatus.SERVICE_UNAVAILABLE
              : HttpStatus.CONFLICT,
          CODE,
          "The database %s cannot be added on the server %s: %s"
              .formatted(database, cluster.serverName(), e.getMessage()),
          e.remedy());
    }
  }

  private BrokerResponse ask(ClusterServer cluster, ServerState server, PeerRequest request) {
    if (server.http().isEmpty()) {
      throw unanswered(server, "is starting");
    }
    try {
      return client.callServer(cluster, server, request);
    } catch (IOException e) {
      throw unanswered(server, "did not respond at " + server.http() + " (" + e + ")");
    }
  }

  private static ApiException unanswered(ServerState server, String why) {
    return ApiException.unavailable(
        "NOT_SERVING",
        "The server %s %s, so its settings cannot be checked".formatted(server.name(), why),
        "Retry when the server is ready, or when './mq cluster status' no longer lists it.");
  }

  private static void requireAccepted(ServerState server, BrokerResponse response) {
    if (response.ok()) {
      return;
    }
    if (response.text("code").equals(CODE)) {
      throw new ApiException(
          HttpStatus.valueOf(response.status()),
          CODE,
          response.text("detail"),
          response.text("hint"));
    }
    throw unanswered(server, "responded with the status " + response.status());
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws IOException {
    try {
      requireUsableHere((ClusterServer) lifecycle.require(), request.getParameter(DATABASE));
      response.setStatus(HttpServletResponse.SC_NO_CONTENT);
    } catch (ApiException e) {
      BrokerResponse refusal = BrokerResponse.of(e);
      response.setStatus(refusal.status());
      response.setContentType(refusal.type());
      response.getOutputStream().write(refusal.body().getBytes(StandardCharsets.UTF_8));
    }
  }
}
