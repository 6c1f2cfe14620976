package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.InvalidRecordBatchException;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The send path for several messages of one queue: the record batches of the light client, and the
 * batch sends of other clients. Both are stored as record batches if the engine supports them and
 * {@link MessageAdmission} would change no message, and otherwise as single messages. Runs on the
 * caller's thread. Thread-safe, non-blocking.
 */
public final class RecordBatchSender {

  /**
   * The maximum number of record batches in one request. Even if each has 256 entries that must be
   * stored as single messages, the request fits into one write.
   */
  private static final int MAX_PAYLOADS = WriteBatch.MAX_MUTATIONS / RecordBatch.MAX_ENTRIES;

  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final MessageWriter messageWriter;
  private final SendDeduplicator deduplicator;
  private final BrokerCounters counters;
  private final MessageAdmission admission;
  private final int maxMessageBytes;

  public RecordBatchSender(
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      MessageAdmission admission,
      MessageWriter messageWriter,
      SendDeduplicator deduplicator,
      BrokerCounters counters,
      int maxMessageBytes) {
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.messageWriter = messageWriter;
    this.deduplicator = deduplicator;
    this.counters = counters;
    this.admission = admission;
    this.maxMessageBytes = maxMessageBytes;
  }

  /** See {@link io.escrowmq.spi.protocol.RepeatableSends#sendRecordBatches}. */
  CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
    checkTopic(request.topic());
    if (!request.propertiesText().isEmpty()) {
      throw SendOrigin.illegalBatch("only the entries of a record batch can have properties");
    }
    try {
      // Chooses the queue before the payloads are copied, because each envelope names its queue.
      TopicConfig topic = topics.find(request.topic());
      SendRequest routed =
          topic == null || selectsByEntry(topic) || request.queue() >= 0
              ? request
              : request.toBuilder().queue(admission.queueFor(request, topic).queue()).build();
      List<RecordBatch> batches = envelopes(routed);
      if (request.queue() < 0) {
        batches.forEach(batch -> checkWithoutQueue(batch, topic));
      }
      return deduplicated(
          routed.toBuilder().contents("", ByteBuffer.allocate(0)).build(), batches, repeated);
    } catch (InvalidRecordBatchException e) {
      throw illegal(e);
    }
  }

  private List<RecordBatch> envelopes(SendRequest request) {
    QueueId queue = new QueueId(request.topic(), Math.max(0, request.queue()));
    List<RecordBatch> batches = new ArrayList<>();
    for (ByteBuffer payload : RecordBatch.split(request.body(), MAX_PAYLOADS)) {
      batches.add(admission.envelope(request, queue, payload));
    }
    return batches;
  }

  private CompletionStage<SendReceipt> deduplicated(
      SendRequest shared, List<RecordBatch> batches, boolean repeated) {
    RecordBatch first = batches.getFirst();
    String id = firstId(first);
    Predicate<Message> isCopy =
        stored -> {
          EntryCursor entry = first.entries();
          return entry.next()
              && stored.bornTimeMs() == entry.bornTimeMs()
              && stored.body().equals(entry.body());
        };
    SendDeduplicator.Write write =
        new SendDeduplicator.Write(
            shared.topic(),
            id,
            first.envelope().bornTimeMs(),
            isCopy,
            () -> BrokerExceptions.translateStage(() -> route(shared, batches, id)));
    return admissionControl.track(() -> deduplicator.send(write, repeated));
  }

  private static String firstId(RecordBatch batch) {
    if (batch.hasSequentialIds()) {
      return batch.sequentialId(0);
    }
    EntryCursor entry = batch.entries();
    String properties = entry.next() ? entry.propertiesText() : "";
    return SendDeduplicator.requireKey(
        MessageProperties.find(properties, MessageProperties.UNIQUE_KEY).orElse(null));
  }

  private static void checkWithoutQueue(RecordBatch batch, @Nullable TopicConfig topic) {
    for (EntryCursor entry = batch.entries(); entry.next(); ) {
      if (entry.repeatsProperties()) {
        continue;
      }
      String properties = entry.propertiesText();
      if (MessageProperties.find(properties, PropertyNames.ORDERING_KEY).isPresent()) {
        throw SendOrigin.illegalBatch("a record batch with ordering keys must name its queue");
      }
      if ((topic == null || !TopicAttributes.isPriorityTopic(topic))
          && PropertyNames.priority(properties).isPresent()) {
        throw SendOrigin.illegalBatch("a record batch with priorities needs a priority topic");
      }
    }
  }

  private CompletionStage<SendReceipt> route(
      SendRequest shared, List<RecordBatch> batches, String firstId) {
    TopicConfig topic = topics.find(shared.topic());
    if (topic != null) {
      return admission.fenced(
          shared,
          SendOrigin.BATCH,
          topic,
          (_, current) -> store(shared, current, batches, firstId));
    }
    admission.fence().check(shared);
    batches.forEach(RecordBatchSender::requireReadable);
    return admission.withNewTopic(
        shared,
        made ->
            admission.fenced(
                shared,
                SendOrigin.BATCH,
                made,
                (_, current) -> store(shared, current, batches, firstId)));
  }

  /** Rejects a malformed batch, so that such a batch cannot auto-create a topic. */
  private static void requireReadable(RecordBatch batch) {
    try {
      List<Message> _ = batch.unpack();
    } catch (InvalidRecordBatchException e) {
      throw illegal(e);
    }
  }

  private CompletionStage<SendReceipt> store(
      SendRequest shared, TopicConfig topic, List<RecordBatch> batches, String firstId) {
    QueueId queue = queueFor(shared, topic, () -> distinctProperties(batches));
    boolean supported = supportsRecordBatches();
    List<Mutation> appends = new ArrayList<>();
    try {
      for (RecordBatch batch : batches) {
        Message envelope = batch.envelope();
        if (supported && admission.admitsUnchanged(batch, topic, SendOrigin.BATCH)) {
          appends.add(
              new Mutation.Append(
                  queue,
                  envelope.queue() == queue.queue()
                      ? envelope
                      : envelope.withQueue(queue.queue())));
        } else {
          addSingly(shared, topic, queue, batch, appends);
        }
      }
    } catch (InvalidRecordBatchException e) {
      throw illegal(e);
    }
    return write(queue, appends, firstId, false);
  }

  private static boolean selectsByEntry(TopicConfig topic) {
    return TopicAttributes.isPriorityTopic(topic) || TopicAttributes.isCompacted(topic);
  }

  /** Returns the queue of a batch, or rejects a batch whose entries belong in different queues. */
  private QueueId queueFor(
      SendRequest shared, TopicConfig topic, Supplier<List<String>> propertiesOfEntries) {
    QueueId requested = admission.queueFor(shared, topic);
    if (!selectsByEntry(topic)) {
      return requested;
    }
    QueueSelector selector = topics.queueSelector();
    int[] queues =
        propertiesOfEntries.get().stream()
            .flatMapToInt(it -> selector.select(topic, it, shared.queue()).stream())
            .distinct()
            .toArray();
    // With different priorities, a producer that names a queue gets that queue, as in RocketMQ.
    if (queues.length > 1 && (shared.queue() < 0 || TopicAttributes.isCompacted(topic))) {
      throw SendOrigin.illegalBatch(
          "a batch is stored in one queue, but the %s of its messages belong in different queues of topic %s"
              .formatted(TopicAttributes.isCompacted(topic) ? "keys" : "priorities", topic.name()));
    }
    return queues.length != 1 ? requested : new QueueId(topic.name(), queues[0]);
  }

  private static List<String> distinctProperties(List<RecordBatch> batches) {
    List<String> properties = new ArrayList<>();
    try {
      for (RecordBatch batch : batches) {
        for (EntryCursor entry = batch.entries(); entry.next(); ) {
          if (!entry.repeatsProperties()) {
            properties.add(entry.propertiesText());
          }
        }
      }
    } catch (InvalidRecordBatchException e) {
      throw illegal(e);
    }
    return properties;
  }

  private void addSingly(
      SendRequest shared,
      TopicConfig topic,
      QueueId queue,
      RecordBatch batch,
      List<Mutation> appends) {
    for (EntryCursor entry = batch.entries(); entry.next(); ) {
      String properties = entry.propertiesText();
      if (batch.hasSequentialIds()) {
        if (MessageProperties.find(properties, MessageProperties.UNIQUE_KEY).isPresent()) {
          throw SendOrigin.illegalBatch(
              "an entry of a record batch with sequential ids has an id of its own");
        }
        properties =
            MessageProperties.append(
                properties, MessageProperties.UNIQUE_KEY, batch.sequentialId(entry.index()));
      }
      SendRequest single =
          shared.toBuilder()
              .sender(
                  shared.producerGroup(), shared.clientId(), shared.bornHost(), entry.bornTimeMs())
              .flags(entry.flag(), shared.systemFlag())
              .contents(properties, entry.body())
              .build();
      appends.add(new Mutation.Append(queue, admit(single, topic, queue).encode()));
    }
  }

  /** See {@link io.escrowmq.spi.protocol.SendServices#sendBatch}. */
  CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    SendRequest shared = request.envelope();
    checkTopic(shared.topic());
    checkSize(request);
    TopicConfig topic = topics.find(shared.topic());
    if (topic != null) {
      return admission.fenced(
          shared, SendOrigin.BATCH, topic, (_, current) -> store(request, current));
    }
    request.entries().forEach(entry -> requireNoIdempotencyKey(entry.propertiesText()));
    BatchSendRequest owned =
        new BatchSendRequest(
            shared, request.entries().stream().map(SendRequestEncoder::withCopiedBody).toList());
    return admission.withNewTopic(
        shared,
        made ->
            admission.fenced(
                shared, SendOrigin.BATCH, made, (_, current) -> store(owned, current)));
  }

  private CompletionStage<SendReceipt> store(BatchSendRequest request, TopicConfig topic) {
    SendRequest shared = request.envelope();
    // Official producers name a queue for any keys, so each message goes to its own queue.
    boolean spread = shared.queue() >= 0 && TopicAttributes.isCompacted(topic);
    List<BatchSendRequest.Entry> deciding =
        request.entries().subList(0, spread ? 1 : request.entries().size());
    QueueId queue =
        queueFor(
            shared,
            topic,
            () -> deciding.stream().map(BatchSendRequest.Entry::propertiesText).toList());
    List<Mutation> appends =
        deciding.size() > 1 && supportsRecordBatches() ? pack(request, topic, queue) : List.of();
    if (!appends.isEmpty()) {
      String properties = request.entries().getFirst().propertiesText();
      String firstId =
          MessageProperties.find(properties, MessageProperties.UNIQUE_KEY).orElseThrow();
      return write(queue, appends, firstId, true);
    }
    List<AdmittedMessage> admitted = new ArrayList<>();
    for (BatchSendRequest.Entry entry : request.entries()) {
      SendRequest single =
          shared.toBuilder()
              .flags(entry.flag(), shared.systemFlag())
              .contents(entry.propertiesText(), entry.body())
              .build();
      admitted.add(admit(single, topic, spread ? admission.queueFor(single, topic) : queue));
    }
    List<Mutation> singles =
        admitted.stream()
            .<Mutation>map(it -> new Mutation.Append(it.queue(), it.encode()))
            .toList();
    return write(queue, singles, admitted.getFirst().uniqueKey(), true);
  }

  /**
   * Packs the request's messages into record batches, and returns their appends. Returns an empty
   * list if any message cannot be part of a record batch.
   */
  private List<Mutation> pack(BatchSendRequest request, TopicConfig topic, QueueId queue) {
    SendRequest shared = request.envelope();
    List<BatchSendRequest.Entry> entries = request.entries();
    List<Mutation> appends = new ArrayList<>();
    for (int next = 0; next < entries.size(); ) {
      RecordBatchBuilder builder = RecordBatchBuilder.withOwnIds(shared.bornTimeMs());
      while (next < entries.size() && add(builder, shared, entries.get(next), topic)) {
        next++;
      }
      if (builder.count() == 0) {
        return List.of();
      }
      appends.add(
          new Mutation.Append(
              queue, admission.envelope(shared, queue, builder.build()).envelope()));
    }
    return appends;
  }

  private boolean add(
      RecordBatchBuilder builder,
      SendRequest shared,
      BatchSendRequest.Entry entry,
      TopicConfig topic) {
    return admission.admitsUnchanged(entry.propertiesText(), false, topic, SendOrigin.BATCH)
        && builder.add(entry.flag(), shared.bornTimeMs(), entry.propertiesText(), entry.body());
  }

  private AdmittedMessage admit(SendRequest single, TopicConfig topic, QueueId queue) {
    requireNoIdempotencyKey(single.propertiesText());
    AdmittedMessage admitted = admission.admit(single, topic, queue, SendOrigin.BATCH);
    if (admitted.isDelayed()) {
      throw SendOrigin.BATCH.unsupportedKind();
    }
    return admitted;
  }

  /**
   * Writes the appends, of which the first is for the given queue.
   *
   * @param allPositions whether the receipt lists the position of each message, or only the first
   */
  private CompletionStage<SendReceipt> write(
      QueueId queue, List<Mutation> appends, String firstId, boolean allPositions) {
    int[] counts = new int[appends.size()];
    long size = 0;
    for (int i = 0; i < counts.length; i++) {
      Message record = ((Mutation.Append) appends.get(i)).message();
      counts[i] = RecordBatch.messageCount(record);
      size += record.size();
    }
    long bytes = size;
    return messageWriter.write(
        new WriteBatch(appends, Optional.empty()),
        bytes,
        receipt -> {
          List<Long> positions = new ArrayList<>();
          int messages = 0;
          for (int i = 0; i < counts.length; i++) {
            messages += counts[i];
            for (int entry = 0;
                entry < counts[i] && (allPositions || positions.isEmpty());
                entry++) {
              positions.add(receipt.outcome(i).position() + entry);
            }
          }
          counters.sent(queue.topic(), messages, bytes);
          return new SendReceipt(
              queue.queue(),
              receipt.outcome(0).queueOffset(),
              positions,
              firstId,
              Optional.empty());
        });
  }

  boolean supportsRecordBatches() {
    return messageWriter.storage().capabilities().contains(Capability.RECORD_BATCHES);
  }

  private void checkTopic(String topic) {
    admissionControl.checkOpen();
    SendOrigin.BATCH.checkTopic(topic);
    if (topics.isSagaTopic(topic)) {
      throw SendOrigin.illegalBatch("a batch cannot be sent to the topic " + topic);
    }
  }

  private void checkSize(BatchSendRequest request) {
    int count = request.entries().size();
    if (count == 0 || count > WriteBatch.MAX_MUTATIONS) {
      throw SendOrigin.illegalBatch(
          "the batch has "
              + count
              + " messages; the allowed range is 1 to "
              + WriteBatch.MAX_MUTATIONS);
    }
    long bytes = 0;
    for (BatchSendRequest.Entry entry : request.entries()) {
      bytes += entry.body().remaining() + (long) entry.propertiesText().length();
    }
    if (bytes > maxMessageBytes) {
      throw SendOrigin.illegalBatch(
          "the batch has "
              + bytes
              + " bytes; the limit is "
              + maxMessageBytes
              + " for all its messages together");
    }
  }

  private static void requireNoIdempotencyKey(String properties) {
    if (MessageProperties.find(properties, PropertyNames.IDEMPOTENCY_KEY).isPresent()) {
      throw SendOrigin.illegalBatch(
          "a message in a batch cannot have the property " + PropertyNames.IDEMPOTENCY_KEY);
    }
  }

  private static BrokerException illegal(InvalidRecordBatchException cause) {
    return BrokerExceptions.illegalMessage(
        String.valueOf(cause.getMessage()),
        "Send the messages one by one, and report the fault to the maintainers of the client.");
  }
}
