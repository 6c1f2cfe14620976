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

  /**
   * The limit on the decompressed size of one response. The record batches beyond the limit are
   * dropped and pulled again.
   */
  private static final int MAX_DECOMPRESSED_BYTES = 8 << 20;

  /**
   * The limit on the decompressed size of the responses of all readers of a subscription together.
   * Each reader gets an equal part, because all readers may pull at once.
   */
  private static final int MAX_SUBSCRIPTION_DECOMPRESSED_BYTES = 32 << 20;

  /**
   * Decodes a response body. A record batch is delivered whole, so entries outside the requested
   * range are skipped. Entries beyond the prefetch limits are left to the next pull.
   *
   * @param from the offset that the pull asked for
   * @param to the response's {@code nextBeginOffset}
   * @param requested the number of messages that the pull asked for
   * @param readers the number of the subscription's queue readers
   * @throws IllegalArgumentException if the body is damaged
   */
  public static PulledMessages decode(
      ByteBuffer body, long from, long to, int requested, int readers) {
    // A pull for 256 messages or more keeps its whole last batch, even beyond the requested count.
    // Otherwise the next pull would transfer that batch again.
    int maxMessages = requested < RecordBatchFormat.MAX_ENTRIES ? requested : Integer.MAX_VALUE;
    int maxInflatedBytes =
        Math.min(
            MAX_DECOMPRESSED_BYTES, MAX_SUBSCRIPTION_DECOMPRESSED_BYTES / Math.max(1, readers));
    List<MessageView> messages = new ArrayList<>();
    int batchBytes = 0;
    int inflatedBytes = 0;
    long end = to;
    for (StoredMessage record : StoredMessage.allOf(body)) {
      if (!record.isRecordBatch()) {
        messages.add(record);
        continue;
      }
      RecordBatchDecoder batch = new RecordBatchDecoder(record);
      batch.addEntries(from, to, messages);
      batchBytes += batch.sizeBytes();
      inflatedBytes += batch.inflatedBytes();
      if (messages.size() > maxMessages) {
        end = messages.get(maxMessages).offset();
        messages.subList(maxMessages, messages.size()).clear();
        break;
      }
      if (inflatedBytes >= maxInflatedBytes) {
        end = Math.min(to, batch.endOffset());
        break;
      }
    }
    return new PulledMessages(messages, end, Math.max(batchBytes, body.remaining()));
  }
}
