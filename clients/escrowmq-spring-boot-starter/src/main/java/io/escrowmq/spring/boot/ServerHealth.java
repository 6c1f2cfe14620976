package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.client.ServerCertificates;
import io.escrowmq.spring.internal.sagas.SagaServices;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Whether a server is reachable, and listeners, saga steps and topologies are free of problems.
 * Used by the health indicators of all Spring Boot versions.
 *
 * @param up whether the application is healthy
 * @param details the details for the health report
 */
public record ServerHealth(boolean up, Map<String, Object> details) {

  private static final int CONNECT_MS = 1_000;

  /** Checks the health without sending a message. */
  public static ServerHealth of(
      ServerAddress address,
      @Nullable EscrowListeners listeners,
      @Nullable SagaServices sagas,
      @Nullable EscrowStreams streams) {
    Map<String, Object> details = new LinkedHashMap<>();
    List<String> outdated = address.tls() ? ServerCertificates.outdated() : List.of();
    if (!outdated.isEmpty()) {
      details.put("truststore", outdated);
    }
    List<String> failures = new ArrayList<>();
    for (String server : address.servers().split(";", -1)) {
      Optional<String> failure = failure(server, address.tls());
      if (failure.isEmpty()) {
        // Also check the listeners, sagas and streams, because a reachable server may still reject
        // their requests.
        Map<String, List<String>> troubles = new LinkedHashMap<>();
        troubles.put("listeners", listeners == null ? List.of() : listeners.problems());
        troubles.put("sagas", sagas == null ? List.of() : sagas.problems());
        troubles.put("streams", streams == null ? List.of() : streams.problems());
        troubles.values().removeIf(List::isEmpty);
        details.putAll(troubles);
        details.put("server", server);
        return new ServerHealth(troubles.isEmpty(), details);
      }
      failures.add(failure.get());
    }
    details.put("servers", failures);
    return new ServerHealth(false, details);
  }

  private static Optional<String> failure(String server, boolean tls) {
    int colon = server.lastIndexOf(':');
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(
              server.substring(0, Math.max(0, colon)),
              Integer.parseInt(server.substring(colon + 1))),
          CONNECT_MS);
    } catch (IOException | IllegalArgumentException e) {
      return Optional.of(server + ": " + e.getMessage());
    }
    return ServerCertificates.refusal(new ServerAddress(server, "", "", tls));
  }
}
