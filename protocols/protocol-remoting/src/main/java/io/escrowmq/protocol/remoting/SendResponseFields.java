package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.wire.OffsetMessageId;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.SendReceipt;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The header fields of the response to a send, as a view of the receipt. The texts are built when
 * the event loop encodes the response, and not on the storage engine's thread, which completes the
 * sends of all connections. Immutable.
 */
final class SendResponseFields extends AbstractMap<String, String> {
  private final BrokerIdentity broker;
  private final SendReceipt receipt;

  SendResponseFields(BrokerIdentity broker, SendReceipt receipt) {
    this.broker = broker;
    this.receipt = receipt;
  }

  /**
   * Passes the fields to the action without building a map. The encoders call only this method and
   * {@link #isEmpty}; all other methods build a map.
   */
  @Override
  public void forEach(BiConsumer<? super String, ? super String> action) {
    action.accept("msgId", OffsetMessageId.joined(broker.address(), receipt.positions()));
    action.accept("queueId", Integer.toString(receipt.queue()));
    action.accept("queueOffset", Long.toString(receipt.queueOffset()));
    action.accept("transactionId", receipt.uniqueKey());
    if (receipt.recallHandle().isPresent()) {
      action.accept("recallHandle", receipt.recallHandle().get());
    }
    // Always send these two fields, because clients read them without a null check.
    action.accept("MSG_REGION", broker.region());
    action.accept("TRACE_ON", "true");
  }

  @Override
  public boolean isEmpty() {
    return false;
  }

  @Override
  public Set<Entry<String, String>> entrySet() {
    Map<String, String> fields = new LinkedHashMap<>();
    forEach(fields::put);
    return Collections.unmodifiableMap(fields).entrySet();
  }
}
