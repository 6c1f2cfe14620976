package io.escrowmq.server;

import io.escrowmq.certificates.BrokerTrustManager;
import io.escrowmq.job.protocol.WorkerAssignment.BrokerAccess;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.tls.CertificateRenewed;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Connects the clients that a server runs, for SQL jobs and outboxes, to that server. */
@Component
public final class LocalBrokerAccess {
  private final HttpEndpoint api;
  private volatile List<String> authorities;

  LocalBrokerAccess(HttpEndpoint api) {
    this.api = api;
    this.authorities = authoritiesOf(api);
  }

  @EventListener
  void renewed(CertificateRenewed event) {
    authorities = authoritiesOf(api);
  }

  /** Returns the authorities by which this server's REST API recognizes the other servers. */
  private static List<String> authoritiesOf(HttpEndpoint api) {
    return api.tls()
        .map(bundle -> bundle.getStores().getTrustStore())
        .map(BrokerTrustManager::encodeAuthorities)
        .orElse(List.of());
  }

  /** Returns empty if the server has no name server port. */
  public Optional<BrokerAccess> of(RunningServer server, @Nullable String secret) {
    Map<String, String> remoting = server.settings().protocols().getOrDefault("remoting", Map.of());
    String certificate =
        Optional.ofNullable(remoting.get("tls-certificate"))
            .filter(file ->
                !file.isBlank() && !remoting.getOrDefault("tls", "").matches("(?i)off|false"))
            .orElse(null);
    return Optional.ofNullable(server.endpoints().get("nameServer"))
        .map(bound -> {
          String host =
              (bound.getAddress().isAnyLocalAddress()
                      ? InetAddress.getLoopbackAddress()
                      : bound.getAddress())
                  .getHostAddress();
          return new BrokerAccess(
              (host.contains(":") ? "[" + host + "]" : host) + ":" + bound.getPort(),
              certificate,
              authorities,
              secret);
        });
  }
}
