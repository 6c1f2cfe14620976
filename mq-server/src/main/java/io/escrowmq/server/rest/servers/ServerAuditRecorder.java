package io.escrowmq.server.rest.servers;

import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Records operators' actions on the server itself, which are not writes to the store, in the audit
 * log of each broker on this server. A failure to record is only logged, so that a broken store
 * does not prevent a backup.
 */
@Component
record ServerAuditRecorder(BrokerResolver brokers, RestCaller caller) {

  private static final Logger log = LoggerFactory.getLogger(ServerAuditRecorder.class);

  /** Records an action of the current request's caller, for example {@code backup.begin}. */
  void write(String action, String subject, Map<String, ?> details) {
    List<BrokerServices> local = brokers.local();
    if (local.isEmpty()) {
      log.info(
          "{} {} by {}: not written to the audit log, because this server has no broker",
          action,
          subject,
          caller.identity());
    }
    for (BrokerServices broker : local) {
      try {
        broker.operations().auditLog().note(action, subject, details);
      } catch (BrokerException e) {
        log.warn(
            "could not write {} {} by {} to the audit log: {}",
            action,
            subject,
            caller.identity(),
            e.getMessage());
      }
    }
  }
}
