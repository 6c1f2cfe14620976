package io.escrowmq.job.worker.delivery;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.SqlOutput;
import io.escrowmq.streams.runtime.responses.BodyDecompressor;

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

  /**
   * Whether a release without the checks of types and members has stored the job, which must keep
   * running.
   */
  boolean predatesChecks() {
    return delivery.declarations().isEmpty();
  }

  SqlOutput output() {
    return output(script, delivery.table());
  }

  static SqlOutput output(CompiledScript script, String table) {
    return script.outputs().stream()
        .filter(it -> it.table().equals(table))
        .findFirst()
        .orElseThrow();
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
