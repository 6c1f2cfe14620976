package io.escrowmq.protocol.remoting.request;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Kind;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Loss;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.SentBatch;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxReport.RejectedRow;
import io.escrowmq.spi.storage.Bytes;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Decodes the bodies of an outbox relay's requests ({@code docs/internals/formats/outbox.md}).
 * Stateless.
 */
public final class OutboxBatchDecoder {

  private static final String PRODUCER_GROUP = "escrowmq-outbox";

  /**
   * The number of queues that clients assume when they route to a topic that does not exist yet.
   */
  private static final int NEW_TOPIC_QUEUES = 4;

  /** The index is the code on the wire. */
  private static final List<Kind> LOSS_KINDS =
      List.of(Kind.BROKER_REPLAYED, Kind.BROKER_NOT_KEPT, Kind.SENDER, Kind.BOTH);

  private OutboxBatchDecoder() {}

  /**
   * Returns a batch that shares no memory with the body.
   *
   * @throws ProtocolException if the body is malformed
   */
  public static OutboxBatch decode(
      OutboxLease lease,
      long sequence,
      ByteBuffer body,
      String clientId,
      InetSocketAddress client) {
    ByteReader in = new ByteReader(body);
    try {
      Bytes identity = Bytes.wrap(in.bytes32());
      int count = in.int32();
      if (count > OutboxBatch.MAX_MESSAGES) {
        throw in.malformed(count + " messages exceed the limit of " + OutboxBatch.MAX_MESSAGES);
      }
      List<SendRequest> messages = in.list(count, _ -> message(in, clientId, client));
      if (in.hasMore()) {
        throw in.malformed("bytes follow the last message");
      }
      return new OutboxBatch(lease, sequence, identity, messages);
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          ProtocolException.Fault.BAD_BODY,
          "the batch of an outbox is " + e.getMessage() + "; see docs/internals/formats/outbox.md",
          e);
    }
  }

  private static SendRequest message(ByteReader in, String clientId, InetSocketAddress client) {
    return new SendRequestBuilder(new String(in.bytes32(), UTF_8))
        .queue(in.int32())
        .sender(PRODUCER_GROUP, clientId, client, in.int64())
        .contents(new String(in.bytes32(), UTF_8), ByteBuffer.wrap(in.bytes32()))
        .newTopic("", NEW_TOPIC_QUEUES)
        .build();
  }

  /** Throws {@link ProtocolException} if the body is malformed. */
  public static OutboxReconciliation decodeReconciliation(ByteBuffer body) {
    ByteReader in = new ByteReader(body);
    try {
      return new OutboxReconciliation(
          in.int64(),
          in.text16(),
          in.int64(),
          in.list(in.uint16(), _ -> new SentBatch(in.text16(), in.int64(), in.int64())),
          in.list(in.uint8(), OutboxBatchDecoder::loss));
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          ProtocolException.Fault.BAD_BODY,
          "the reconciliation of an outbox is "
              + e.getMessage()
              + "; see docs/internals/formats/outbox.md",
          e);
    }
  }

  private static Loss loss(ByteReader in) {
    int kind = in.uint8();
    if (kind >= LOSS_KINDS.size()) {
      throw in.malformed("a loss has the unknown kind " + kind);
    }
    return new Loss(
        LOSS_KINDS.get(kind), in.text16(), in.int64(), in.int64(), in.int64(), in.int64());
  }

  /**
   * Returns the rejected rows of a report.
   *
   * @throws ProtocolException if the body is malformed
   */
  public static List<RejectedRow> decodeRejectedRows(ByteBuffer body) {
    ByteReader in = new ByteReader(body);
    try {
      int count = in.uint16();
      if (count > OutboxReport.MAX_LISTED_ROWS) {
        throw in.malformed(count + " rows exceed the limit of " + OutboxReport.MAX_LISTED_ROWS);
      }
      return in.list(
          count,
          _ ->
              new RejectedRow(
                  in.text16(), in.text16(), in.text16(), in.text16(), in.int64(), in.text16()));
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          ProtocolException.Fault.BAD_BODY,
          "the report of an outbox is " + e.getMessage() + "; see docs/internals/formats/outbox.md",
          e);
    }
  }
}
