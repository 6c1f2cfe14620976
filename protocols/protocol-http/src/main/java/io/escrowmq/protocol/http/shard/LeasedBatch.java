package io.escrowmq.protocol.http.shard;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import java.util.List;

/**
 * The messages that one broker has leased to a consumer.
 *
 * @param answer must be closed after the messages have been encoded
 */
public record LeasedBatch(String broker, PopAnswer answer, List<Delivery> deliveries) {

  /** Writing closes the answer. */
  static final WireCodec<LeasedBatch> CODEC =
      new WireCodec<>(LeasedBatch::write, LeasedBatch::read);

  static LeasedBatch of(String broker, PopAnswer answer) {
    return new LeasedBatch(
        broker,
        answer,
        answer.messages().stream().map(it -> Delivery.of(it, answer.lease())).toList());
  }

  private void write(ByteWriter out) {
    try (answer) {
      PopLease lease = answer.lease();
      out.text(broker)
          .text(answer.status().name())
          .list(answer.messages(), (it, _) -> out.bytes(WireCodec.bytesOf(it.bytes())))
          .int64(lease.popTimeMs())
          .int64(lease.invisibleMs())
          .int32(lease.generation());
    }
  }

  private static LeasedBatch read(ByteReader in) {
    return of(
        in.text(),
        new PopAnswer(
            PopAnswer.Status.valueOf(in.text()),
            in.list(WireCodec::readMessage),
            new PopLease(in.int64(), in.int64(), in.int32()),
            0,
            List.of()));
  }
}
