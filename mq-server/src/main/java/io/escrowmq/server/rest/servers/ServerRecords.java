package io.escrowmq.server.rest.servers;

import io.escrowmq.server.rest.Doors;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Records in the audit log what operators do to the server itself, which is no write to the store:
 * in the log of each broker that it serves. Not even a broken store keeps a backup from being made.
 */
@Component
record ServerRecords(Doors doors, RestCaller caller) {

  private static final Logger log = LoggerFactory.getLogger(ServerRecords.class);

  /** Records what the sender of the current request did, for example {@code backup.begin}. */
  void write(String action, String subject, Map<String, ?> what) {
    List<BrokerServices> brokers = doors.here();
    if (brokers.isEmpty()) {
      log.info("{} {} by {}: no broker is here that could record it", action, subject, who());
    }
    for (BrokerServices broker : brokers) {
      try {
        broker.operations().auditLog().note(action, subject, what);
      } catch (BrokerException e) {
        log.warn("the audit log lacks {} {} by {}: {}", action, subject, who(), e.getMessage());
      }
    }
  }

  private String who() {
    return caller.identity();
  }
}
