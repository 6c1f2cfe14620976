package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A committed row.
 *
 * @param keyHash the hash of the topic and the ordering key; random if there is no ordering key
 * @param body empty if the body is too large to be read with a page of rows
 */
record OutboxRow(
    RowId rowId,
    String topic,
    long keyHash,
    long createdAtMs,
    int bodyBytes,
    String properties,
    ByteBuffer body) {

  long id() {
    return rowId.id();
  }

  int unreadBytes() {
    return Math.max(0, bodyBytes - body.remaining());
  }

  Message toMessage(OutboxBrokers.Target target) {
    return new Message(topic, target.queue(), createdAtMs, properties, body, target.layout());
  }

  OutboxRow withBody(ByteBuffer wholeBody) {
    return new OutboxRow(rowId, topic, keyHash, createdAtMs, bodyBytes, properties, wholeBody);
  }

  static List<RowId> ids(List<OutboxRow> rows) {
    return rows.stream().map(OutboxRow::rowId).toList();
  }
}
