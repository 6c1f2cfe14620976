package io.escrowmq.server;

import io.escrowmq.job.protocol.WorkerAssignment.BrokerAccess;
import io.escrowmq.node.RunningServer;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Connects the clients that a server runs, for SQL jobs and outboxes, to that server. */
public final class LocalBrokerAccess {
  private LocalBrokerAccess() {}

  /** Returns empty if the server has no name server port. */
  public static Optional<BrokerAccess> of(RunningServer server, @Nullable String secret) {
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
              secret);
        });
  }
}
