package io.escrowmq.spi.protocol.transactions;

import java.util.Map;
import java.util.Optional;

/**
 * A record of the audit trail.
 *
 * @param auditOffset the record's offset in the audit topic
 * @param event the event type, for example {@code DECIDED}
 * @param atMs the server time, in milliseconds since the epoch
 * @param handle the transaction's handle, 32 hexadecimal digits
 * @param key the message's unique key
 * @param queue the message's destination queue, as {@code topic-number}
 * @param by the kind of party that caused the event, for example {@code PRODUCER} or {@code
 *     OPERATOR}
 * @param identity the client id, user or rule
 * @param decision the decision of a {@code DECIDED} record
 * @param queueOffset the offset of the message that this decision made visible; -1 if there is
 *     none, none yet, or the offset is no longer known
 * @param more all fields of the record
 */
public record AuditEvent(
    long auditOffset,
    String event,
    long atMs,
    String handle,
    String producerGroup,
    String key,
    String queue,
    String by,
    String identity,
    String reason,
    Optional<TransactionEntry.Decision> decision,
    long queueOffset,
    Map<String, Object> more) {

  public AuditEvent {
    more = Map.copyOf(more);
  }
}
