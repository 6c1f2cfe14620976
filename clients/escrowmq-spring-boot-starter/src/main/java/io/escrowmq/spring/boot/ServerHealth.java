package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.sagas.SagaServices;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Whether a server is reachable, and listeners, saga steps and topologies are free of problems.
 * Used by the health indicators of all Spring Boot versions.
 *
 * @param up whether the application is healthy
 * @param details the details for the health report
 */
public record ServerHealth(boolean up, Map<String, Object> details) {

  private static final int CONNECT_MS = 1_000;
  private static final int HANDSHAKE_MS = 3_000;

  /** Checks the health without sending a message. */
  public static ServerHealth of(
      ServerAddress address,
      @Nullable EscrowListeners listeners,
      @Nullable SagaServices sagas,
      @Nullable EscrowStreams streams) {
    Map<String, Object> details = new LinkedHashMap<>();
    List<String> failures = new ArrayList<>();
    for (String server : address.servers().split(";", -1)) {
      Optional<String> failure = failure(server, SharedClient.tlsOf(address));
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

  private static Optional<String> failure(String server, @Nullable SSLContext tls) {
    int colon = server.lastIndexOf(':');
    String host = server.substring(0, colon);
    try (Socket socket = new Socket()) {
      int port = Integer.parseInt(server.substring(colon + 1));
      socket.connect(new InetSocketAddress(host, port), CONNECT_MS);
      return tls == null ? Optional.empty() : refusal(tls, socket, host).map(it -> server + it);
    } catch (IOException | IllegalArgumentException e) {
      return Optional.of(server + ": " + e.getMessage());
    }
  }

  /** Reports only a rejected certificate, because a slow handshake is no outage. */
  private static Optional<String> refusal(SSLContext tls, Socket socket, String host) {
    try (SSLSocket secured =
        (SSLSocket) tls.getSocketFactory().createSocket(socket, host, socket.getPort(), true)) {
      SSLParameters parameters = secured.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      secured.setSSLParameters(parameters);
      secured.setSoTimeout(HANDSHAKE_MS);
      secured.startHandshake();
      return Optional.empty();
    } catch (IOException e) {
      return CauseChain.find(e, CertificateException.class)
          .map(NestedExceptionUtils::getMostSpecificCause)
          .map(cause ->
              ": the certificate must be valid, name this host, and be trusted by"
                  + " escrowmq.client.ssl.bundle: "
                  + cause);
    }
  }
}
