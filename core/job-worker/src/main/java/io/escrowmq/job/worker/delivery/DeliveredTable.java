package io.escrowmq.job.worker.delivery;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.SqlOutput;
import io.escrowmq.streams.runtime.responses.BodyDecompressor;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A table of an SQL job whose rows are delivered to a web hook or database (the option {@code
 * deliver-to}), together with the compiled script that declares the table.
 */
public record DeliveredTable(String job, JobDelivery delivery, CompiledScript script) {
  String group() {
    return delivery.group(job);
  }

  /**
   * Returns the key by which repeated deliveries of a message are detected. The keys are stored in
   * inbox tables, so their format must not change.
   */
  String deduplicationKey(Received message) {
    return delivery.epoch() == 0 ? message.id() : delivery.epoch() + ":" + message.id();
  }

  SqlOutput output() {
    return script.outputs().stream()
        .filter(it -> it.table().equals(delivery.table()))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the values of a message's columns. */
  List<@Nullable Object> values(byte[] body) {
    if (body.length == 0 && !output().primaryKey().isEmpty()) {
      throw DeliveryException.rejected(
          "the empty message deletes a key, and deletions are not delivered");
    }
    try {
      return script.values(delivery.table(), body);
    } catch (IllegalArgumentException e) {
      throw DeliveryException.rejected(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Rejects a message whose body does not match the table's columns. The check is skipped if the
   * job itself writes the table's topic.
   */
  void checkForeignMessage(byte[] body) {
    if (!output().written()) {
      var _ = values(body);
    }
  }

  /** Returns the decompressed body. */
  static byte[] body(Received message) {
    StoredMessage stored = Wire.stored(message);
    try {
      return BodyDecompressor.decompress(
          StoredMessage.decompress(stored.body(), 0), stored.compression());
    } catch (IllegalStateException e) {
      throw DeliveryException.rejected(String.valueOf(e.getMessage()));
    }
  }
}
