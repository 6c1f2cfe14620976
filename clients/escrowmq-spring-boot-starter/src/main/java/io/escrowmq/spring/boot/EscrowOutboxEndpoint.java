package io.escrowmq.spring.boot;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.Outbox;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;

/**
 * An actuator endpoint that shows the outbox tables, and resends or discards rejected messages. It
 * shows no message bodies.
 */
@Endpoint(id = "escrowoutbox", defaultAccess = Access.READ_ONLY)
public final class EscrowOutboxEndpoint {
  private static final int MAX_LISTED_MESSAGES = 100;

  private final Outbox outbox;

  EscrowOutboxEndpoint(Outbox outbox) {
    this.outbox = outbox;
  }

  /** Returns the figures and the oldest rejected messages of each table, by the relay's name. */
  @ReadOperation
  public Map<String, Map<String, Object>> tables() {
    Map<String, Map<String, Object>> tables = new TreeMap<>();
    OutboxRelay.statuses(outbox.relays())
        .forEach((relay, status) -> {
          Map<String, Object> details = ApplicationHealth.detailsOf(status);
          try {
            details.put("rejected", relay.rejected(MAX_LISTED_MESSAGES));
          } catch (SQLException e) {
            details.put("problem", "the rejected rows cannot be read: " + e.getMessage());
          }
          tables.put(relay.name(), details);
        });
    return tables;
  }

  /**
   * Resends a rejected message, or all rejected messages if the id is {@code all}, and returns
   * their number.
   */
  @WriteOperation
  public Map<String, Integer> resend(@Selector String messageId) {
    if (messageId.equals("all")) {
      return Map.of("resent", applyToAll(OutboxRelay::resendAll));
    }
    return Map.of(
        "resent", requireFound(messageId, applyToAll(relay -> relay.resend(messageId) ? 1 : 0)));
  }

  /**
   * Deletes a rejected message permanently, which releases the later messages with its ordering
   * key.
   */
  @DeleteOperation
  public Map<String, Integer> discard(@Selector String messageId) {
    return Map.of(
        "discarded",
        requireFound(messageId, applyToAll(relay -> relay.discard(messageId) ? 1 : 0)));
  }

  private static int requireFound(String messageId, int rows) {
    if (rows == 0) {
      String reason = "no rejected message has the id " + messageId;
      throw new InvalidEndpointRequestException(reason, reason);
    }
    return rows;
  }

  @FunctionalInterface
  private interface RowUpdate {
    int applyTo(OutboxRelay relay) throws SQLException;
  }

  /**
   * Updates every table before it throws, so that one unavailable tenant does not block the others.
   */
  private int applyToAll(RowUpdate update) {
    int rows = 0;
    List<String> failures = new ArrayList<>();
    for (OutboxRelay relay : outbox.relays()) {
      try {
        rows += update.applyTo(relay);
      } catch (SQLException e) {
        failures.add(relay.name() + ": " + e.getMessage());
      }
    }
    if (!failures.isEmpty()) {
      throw new IllegalStateException(
          rows
              + " messages were updated, but these tables failed, so repeat the request: "
              + failures);
    }
    return rows;
  }
}
