package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.client.SharedClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Whether a server is reachable.
 *
 * @param details the details for the health report
 */
record ServerHealth(boolean up, Map<String, Object> details) {

  private static final int CONNECT_MS = 1_000;
  private static final int HANDSHAKE_MS = 3_000;

  /** Checks the servers without sending a message. */
  static ServerHealth of(ServerAddress address) {
    List<String> failures = new ArrayList<>();
    for (String server : address.servers().split(";", -1)) {
      Optional<String> failure = failure(server, SharedClient.tlsOf(address));
      if (failure.isEmpty()) {
        return new ServerHealth(true, Map.of("server", server));
      }
      failures.add(failure.get());
    }
    return new ServerHealth(false, Map.of("servers", failures));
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
