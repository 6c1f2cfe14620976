package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueId;

/**
 * Passes a batch to a receiver, which stores each queue's messages in order, and may stop before
 * the last one.
 */
public record StoreRequest(String sourceBroker, long sessionId, LinkBatch batch) {

  /** A queue's position after the write, and whether the message at that position was refused. */
  public record Progress(QueueId source, long next, boolean refused) {

    public void write(ByteWriter out) {
      LinkCodec.write(source, out).number(next).flag(refused);
    }

    static Progress read(ByteReader in) {
      return new Progress(LinkCodec.queue(in), LinkCodec.offset(in), in.flag());
    }
  }

  public void write(ByteWriter out) {
    batch.write(out.text(sourceBroker).int64(sessionId));
  }

  public static StoreRequest read(ByteReader in) {
    return new StoreRequest(LinkCodec.name(in), in.int64(), LinkBatch.read(in));
  }
}
