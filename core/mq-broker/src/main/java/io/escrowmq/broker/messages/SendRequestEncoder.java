package io.escrowmq.broker.messages;

import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/** Encodes send requests as messages in the stored format ({@code MessageFormat}). Thread-safe. */
public record SendRequestEncoder(Supplier<BrokerIdentity> identity) {

  /** Returns the address that becomes part of message ids. */
  public InetSocketAddress storeHost() {
    return identity.get().address();
  }

  /** Encodes the request as a non-transactional message. */
  public Message encodePlain(SendRequest request, QueueId queue, String propertiesText) {
    return builder(request, queue)
        .flag(request.flag())
        .body(request.body())
        .propertiesText(propertiesText)
        .build();
  }

  /**
   * Returns a builder with all fields of the request except the flag, body and properties, and with
   * the transaction bits cleared.
   */
  public MessageBuilder builder(SendRequest request, QueueId queue) {
    return new MessageBuilder()
        .queue(queue)
        .systemFlag(request.systemFlag() & ~MessageFormat.FLAG_TRANSACTION_MASK)
        .bornTimeMs(request.bornTimeMs())
        .bornHost(request.bornHost())
        .storeHost(storeHost())
        .reconsumeTimes(request.reconsumeTimes());
  }

  /**
   * Returns the request with a copy of its body. The original buffer is valid only until the send
   * call returns.
   */
  public static SendRequest withCopiedBody(SendRequest request) {
    return request.toBuilder().contents(request.propertiesText(), copyOf(request.body())).build();
  }

  /**
   * Returns the entry with a copy of its body. The original buffer is valid only until the send
   * call returns.
   */
  public static BatchSendRequest.Entry withCopiedBody(BatchSendRequest.Entry entry) {
    return new BatchSendRequest.Entry(entry.flag(), entry.propertiesText(), copyOf(entry.body()));
  }

  private static ByteBuffer copyOf(ByteBuffer body) {
    ByteBuffer copy = ByteBuffer.allocate(body.remaining());
    return copy.put(body.duplicate()).flip();
  }
}
