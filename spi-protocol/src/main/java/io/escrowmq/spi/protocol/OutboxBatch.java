package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Internal;
import java.util.List;

/**
 * Rows of an outbox table, which the broker stores in one atomic write.
 *
 * @param sequence the sequence from the relay's last claim or append
 * @param identity identifies the rows; opaque to the broker
 * @param messages their bodies must stay valid until the append completes
 */
@Internal
public record OutboxBatch(
    OutboxLease lease, long sequence, Bytes identity, List<SendRequest> messages) {

  /**
   * The property of a message that names the user who has written the row, if that user may differ
   * from the relay's. The broker requires the permissions of both, and removes the property.
   */
  public static final String SENDER_PROPERTY = "ESCROW_OUTBOX_SENDER";

  /** The maximum number of messages. */
  public static final int MAX_MESSAGES = 4_000;

  /** The maximum size of the identity. */
  public static final int MAX_IDENTITY_BYTES = 128 << 10;
}
