package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.InvalidRecordBatchException;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records the tracing spans of messages that are handed to a consumer group. Stateless. */
public final class DeliverySpans {

  private static final Logger LOG = LoggerFactory.getLogger(DeliverySpans.class);

  private DeliverySpans() {}

  /**
   * Records a span for each traced message.
   *
   * @param records messages and record batches, whose bytes must still be valid
   * @param fromOffset the first offset requested; earlier entries of a record batch get no span
   */
  public static void record(
      BrokerRuntime runtime, String group, List<Message> records, long fromOffset) {
    if (!runtime.spans().isEnabled()) {
      return;
    }
    for (Message record : records) {
      if (record.isRecordBatch()) {
        recordEntries(runtime, group, record, fromOffset);
      } else {
        TracedMessage.of(record)
            .ifPresent(traced -> record(runtime, group, record, record.queueOffset(), traced));
      }
    }
  }

  /**
   * Records the spans of a record batch's entries. Reads only the entry table, so that the bodies
   * are not decompressed.
   */
  private static void recordEntries(
      BrokerRuntime runtime, String group, Message envelope, long fromOffset) {
    try {
      RecordBatch batch = RecordBatch.of(envelope);
      for (EntryCursor entry = batch.entries(); entry.next(); ) {
        long offset = envelope.queueOffset() + entry.index();
        String properties = entry.propertiesText();
        Optional<TraceContext> context = TracedMessage.sampledContext(properties);
        if (offset >= fromOffset && context.isPresent()) {
          String id =
              batch.hasSequentialIds()
                  ? batch.sequentialId(entry.index())
                  : MessageProperties.find(properties, MessageProperties.UNIQUE_KEY).orElse("");
          TracedMessage traced =
              new TracedMessage(context.get(), envelope.queueId(), id, entry.bodyLength());
          record(runtime, group, envelope, offset, traced);
        }
      }
    } catch (InvalidRecordBatchException e) {
      // The error is only logged, because tracing must not change the response. The consumer
      // verifies the batch and reports the corruption.
      LOG.debug("the spans of a corrupt record batch in {} are omitted", envelope.queueId(), e);
    }
  }

  private static void record(
      BrokerRuntime runtime, String group, Message record, long offset, TracedMessage traced) {
    MessageSpan.Step step =
        new MessageSpan.Delivered(group, "", offset, record.reconsumeTimes() + 1);
    runtime
        .spans()
        .record(
            new MessageSpan(step, List.of(traced), record.storeTimeMs(), runtime.time().nowMs()));
  }
}
