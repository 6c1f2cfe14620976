package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.zip.CRC32;

/**
 * The offset and hash of the last message that a link has processed in a queue. A different message
 * at that offset shows that the source's store was replaced or restored.
 */
public record MessageFingerprint(long offset, int hash) {

  public static final MessageFingerprint NONE = new MessageFingerprint(-1, 0);

  /** Returns the fingerprint of a message, or of the last entry of a record batch. */
  public static MessageFingerprint of(Message record) {
    Message message = record;
    if (record.isRecordBatch()) {
      RecordBatch batch = RecordBatch.of(record);
      message = batch.unpack(batch.count() - 1, batch.count(), Long.MAX_VALUE).getFirst();
    }
    CRC32 crc = new CRC32();
    crc.update(
        new ByteWriter()
            .int32(message.bodyCrc())
            .int64(message.bornTimeMs())
            .text(message.uniqueKey().orElse(""))
            .toArray());
    return new MessageFingerprint(message.queueOffset(), (int) crc.getValue());
  }

  public void write(ByteWriter out) {
    out.number(offset).int32(hash);
  }

  public static MessageFingerprint read(ByteReader in) {
    return new MessageFingerprint(in.number(), in.int32());
  }
}
