package io.escrowmq.tx.requests;

import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.storage.HoldId;
import java.util.Optional;

/**
 * The handle of a transaction, which a client sends back to decide it. Both numbers are
 * non-negative, because the wire protocol treats them as offsets (source: Apache RocketMQ 5.x
 * remoting protocol, SEND_MESSAGE reply and END_TRANSACTION).
 *
 * @param a sent inside the offset message id, and returned as {@code commitLogOffset}
 * @param b sent as the queue offset, and returned as {@code tranStateTableOffset}
 */
public record TxHandle(long a, long b) {

  public TxHandle {
    if (a < 0 || b < 0) {
      throw new IllegalArgumentException(
          "both numbers of a transaction handle must be non-negative: " + a + ", " + b);
    }
  }

  /** Returns the id of the held message in the store. */
  public HoldId holdId() {
    return new HoldId(a, b);
  }

  /** Returns the handle in the form that protocols send. */
  public TransactionHandle wire() {
    return new TransactionHandle(b, a);
  }

  /** Returns the handle of a held message, or empty if the id cannot belong to a transaction. */
  public static Optional<TxHandle> of(HoldId id) {
    return id.high() < 0 || id.low() < 0
        ? Optional.empty()
        : Optional.of(new TxHandle(id.high(), id.low()));
  }

  /** Parses the 32 hexadecimal digits that {@link #toString()} returns. */
  public static TxHandle parse(String text) {
    HoldId id = HoldId.parse(text);
    return new TxHandle(id.high(), id.low());
  }

  /** Returns 32 lowercase hexadecimal digits. */
  @Override
  public String toString() {
    return holdId().toString();
  }
}
