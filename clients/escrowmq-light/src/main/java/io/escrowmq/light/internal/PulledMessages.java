package io.escrowmq.light.internal;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages of one pull response, which may contain record batches.
 *
 * @param messages in offset order; a mutable list
 * @param endOffset the offset of the next pull
 * @param sizeBytes the memory that the messages occupy
 */
public record PulledMessages(List<MessageView> messages, long endOffset, int sizeBytes) {

  /** The rest of a response that decompresses to more than this size is pulled again. */
  private static final int MAX_DECOMPRESSED_BYTES = 8 << 20;

  /**
   * Decodes a response body. A record batch is delivered whole, so entries outside the requested
   * range are skipped.
   *
   * @param from the offset that the pull asked for
   * @param to the response's {@code nextBeginOffset}
   * @throws IllegalArgumentException if the body is damaged
   */
  public static PulledMessages decode(ByteBuffer body, long from, long to) {
    List<MessageView> messages = new ArrayList<>();
    int batchBytes = 0;
    long end = to;
    for (StoredMessage record : StoredMessage.allOf(body)) {
      if (!record.isRecordBatch()) {
        messages.add(record);
        continue;
      }
      RecordBatchDecoder batch = new RecordBatchDecoder(record);
      batch.addEntries(from, to, messages);
      batchBytes += batch.sizeBytes();
      if (batchBytes >= MAX_DECOMPRESSED_BYTES) {
        end = Math.min(to, batch.endOffset());
        break;
      }
    }
    return new PulledMessages(messages, end, Math.max(batchBytes, body.remaining()));
  }
}
