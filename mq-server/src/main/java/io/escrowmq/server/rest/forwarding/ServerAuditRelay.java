package io.escrowmq.server.rest.forwarding;

import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.Author;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.time.Duration;
import java.util.Map;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * Stores the audit records of a server without shards, such as log-ins, on the first broker that
 * responds.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 6)
public final class ServerAuditRelay extends InternalRouteFilter {
  private static final String PATH = "/internal/audit";
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** Keeps the encoded query within the limit of the HTTP server. */
  private static final int MAX_REASON_CHARS = 500;

  private final NodeLifecycle lifecycle;
  private final BrokerHttpClient client;

  ServerAuditRelay(NodeLifecycle lifecycle, BrokerHttpClient client) {
    super(PATH);
    this.lifecycle = lifecycle;
    this.client = client;
  }

  private record RelayedRecord(
      String user,
      String from,
      String reason,
      String action,
      String subject,
      Map<String, ?> details) {}

  /**
   * Returns the log for this server's own records: that of its first broker, or else a remote one.
   */
  public AuditLog log() {
    return NodeLifecycle.brokers(lifecycle.require()).stream()
        .findFirst()
        .map(it -> it.operations().auditLog())
        .orElseGet(RemoteAuditLog::new);
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException {
    RelayedRecord it =
        JsonRequests.MAPPER.readValue(request.getParameter("record"), RelayedRecord.class);
    AuditLog log =
        new BrokerResolver(lifecycle, request, new RestCaller(request))
            .unchecked()
            .operations()
            .auditLog();
    try {
      boolean _ =
          Author.of(it.user(), it.from(), it.reason())
              .call(() -> {
                log.note(it.action(), it.subject(), it.details());
                return true;
              });
    } catch (Exception e) {
      throw new ServletException(e);
    }
  }

  private final class RemoteAuditLog implements AuditLog {
    @Override
    public void note(String action, String subject, Map<String, ?> details) {
      Author author = Author.current();
      String reason =
          author.reason().substring(0, Math.min(author.reason().length(), MAX_REASON_CHARS));
      String json =
          JsonRequests.MAPPER.writeValueAsString(
              new RelayedRecord(author.user(), author.from(), reason, action, subject, details));
      PeerRequest request = requestWith("record", json, TIMEOUT);
      ClusterServer cluster = (ClusterServer) lifecycle.require();
      if (cluster.brokers().stream()
          .noneMatch(it -> client.forward(cluster, it, request, new byte[0]).ok())) {
        throw unavailable();
      }
    }

    @Override
    public AuditLog.Page entries(AuditLog.Query query) {
      throw unavailable();
    }

    private static BrokerException unavailable() {
      return new BrokerException(
          ErrorCode.NOT_SERVING,
          "this server has no broker, and reaches no other broker's audit log",
          "Check './mq cluster status'.");
    }
  }
}
