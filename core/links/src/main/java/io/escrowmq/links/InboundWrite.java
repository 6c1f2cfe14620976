package io.escrowmq.links;

import io.escrowmq.broker.devices.DeviceSupport;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.sending.DelayHistoryTable;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Validates the messages of one batch from another site, and collects their mutations for one
 * write. A refused message stops the copying of its own queue only. For use by one request.
 */
final class InboundWrite implements AutoCloseable {

  /**
   * The number of mutations at which the write is full. The limit leaves room for the queues'
   * positions, and for the rows of the last message.
   */
  private static final int MAX_MUTATIONS =
      WriteBatch.MAX_MUTATIONS - LinkLimits.MAX_BATCH_QUEUES - 32;

  /**
   * The size at which the write is full. The limit leaves room for one more message of the maximum
   * size, and for retained copies of all messages.
   */
  private static final int MAX_BYTES = 2 << 20;

  private static final long MAX_QUOTA_WAIT_MS = 5_000;
  private static final int MAX_BATCHED_PROPERTIES_BYTES = MessageFormat.MAX_PROPERTIES_BYTES / 4;
  private static final Set<String> ENVELOPE_PROPERTIES =
      Set.of(
          MessageProperties.CLUSTER,
          MessageProperties.REGION,
          MessageProperties.TRACE_ON,
          PropertyNames.LINK_VIA);

  private final Storage storage;
  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final DeviceSupport devices;
  private final QuotaLimiter quotas;
  private final TargetQueueRules queueRules;
  private final LinkTopicChecks topicChecks;
  private final BrokerCounters counters;
  private final DelayHistoryTable delays;
  private final MessageAdmission admission;
  private final LinkPeer peer;
  private final List<Mutation> mutations = new ArrayList<>();
  private final List<Consumer<Boolean>> retainedCallbacks = new ArrayList<>();
  private long sizeBytes;
  private long quotaWaitMs;
  private boolean stored;

  /**
   * The source offset of the record that is being admitted. {@code lastAdded} is the preceding
   * record of the same queue.
   */
  private long offset;

  private @Nullable Message lastAdded;

  InboundWrite(
      Storage storage,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      MessageAdmission admission,
      DeviceSupport devices,
      QuotaLimiter quotas,
      TargetQueueRules queueRules,
      LinkTopicChecks topicChecks,
      BrokerCounters counters,
      DelayHistoryTable delays,
      LinkPeer peer) {
    this.storage = storage;
    this.time = time;
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.devices = devices;
    this.quotas = quotas;
    this.queueRules = queueRules;
    this.topicChecks = topicChecks;
    this.counters = counters;
    this.delays = delays;
    this.admission = admission;
    this.peer = peer;
  }

  List<Mutation> mutations() {
    return mutations;
  }

  /** Adds as many of the part's messages as possible, and returns the position after them. */
  LinkPosition add(LinkPosition before, LinkBatch.QueuePart part) {
    LinkPosition position = before.afterGap(part.missed(), time.nowMs());
    lastAdded = null;
    try {
      for (Message record : part.records()) {
        if (!addRecord(record, position.target())) {
          return atCurrentRecord(position);
        }
      }
    } catch (BrokerException | StorageException.TooLarge e) {
      BrokerException refusal = BrokerExceptions.of(e);
      // A topic at its backlog quota stops only its own queues.
      if (refusal.code().kind() != ErrorCode.Kind.USER && refusal.code() != ErrorCode.STORE_FULL) {
        throw refusal;
      }
      return atCurrentRecord(position).withState(LinkPosition.State.REFUSED, stopReason(refusal));
    }
    position =
        position.movedTo(part.next(), part.last().offset() < 0 ? position.last() : part.last());
    return part.failure().isEmpty()
        ? position
        : position.withState(LinkPosition.State.REFUSED, part.failure());
  }

  /**
   * Describes why a refused message stops its queue. An invalid message gets a remedy for
   * operators, because the usual remedy is meant for the producer, whose send has already succeeded
   * at the source.
   */
  private static String stopReason(BrokerException refusal) {
    return refusal.code() == ErrorCode.MESSAGE_ILLEGAL
        ? refusal.getMessage()
            + ". Change the receiver's limit or topic if possible, or skip the message with './mq link skip'."
        : refusal.describe();
  }

  private LinkPosition atCurrentRecord(LinkPosition position) {
    return position.movedTo(
        offset, lastAdded == null ? position.last() : MessageFingerprint.of(lastAdded));
  }

  /**
   * Adds a message or record batch. Returns false if the write is full, or has waited too long for
   * quota, before all of the record is added.
   */
  private boolean addRecord(Message record, LinkPosition.Target target) {
    offset = record.queueOffset();
    if (mutations.size() >= MAX_MUTATIONS
        || sizeBytes >= MAX_BYTES
        || quotaWaitMs >= MAX_QUOTA_WAIT_MS) {
      return false;
    }
    topicChecks.requireApplicationTopic(target.queue().topic());
    TopicConfig topic = topics.require(target.queue().topic());
    if (!record.isRecordBatch()) {
      addMessage(record, topic, target);
      return true;
    }
    RecordBatch batch = RecordBatch.of(record);
    if (addEnvelope(batch, topic, target)) {
      return true;
    }
    List<Message> entries = batch.unpack(0, batch.count(), MAX_BYTES);
    for (Message entry : entries) {
      if (!addRecord(entry, target)) {
        return false;
      }
    }
    offset = record.queueOffset() + entries.size();
    return entries.size() == batch.count();
  }

  private void addMessage(Message received, TopicConfig topic, LinkPosition.Target target) {
    String properties =
        LinkProperties.received(received.propertiesText(), peer.site(), target.tagPrefix());
    peer.permissions().requireToStore(topic.name(), LinkProperties.tagOf(properties));
    Message message =
        admission
            .admit(request(received, topic, target, properties), topic, SendOrigin.LINK)
            .encode();
    if (LinkProperties.isRetained(properties)) {
      // The retained copy gets the current time as its store time, so that the copy expires by this
      // server's clock.
      retainedCallbacks.add(
          devices.retain(
              message.stamped(0, 0, time.nowMs()),
              peer.permissions().user(),
              LinkProperties.hasExpiry(properties),
              mutations));
    }
    append(message, received);
  }

  /** Adds a record batch unchanged. Returns false if its entries must be admitted one by one. */
  private boolean addEnvelope(RecordBatch batch, TopicConfig topic, LinkPosition.Target target) {
    Message received = batch.envelope();
    String shared = received.propertiesText();
    if (!target.tagPrefix().isEmpty()
        || TopicAttributes.isCompacted(topic)
        || TopicAttributes.isPriorityTopic(topic)
        || !hasOnlyBrokerProperties(shared)
        || !storage.capabilities().contains(Capability.RECORD_BATCHES)) {
      return false;
    }
    try {
      if (!permitsEntries(batch, topic)) {
        return false;
      }
      Optional<Message> envelope =
          admission.admitLinkedBatch(
              request(received, topic, target, ""), topic, LinkProperties.via(shared, peer.site()));
      envelope.ifPresent(it -> append(it, received));
      return envelope.isPresent();
    } catch (BrokerException _) {
      // Admitting the entries one by one finds the entry that is refused.
      return false;
    }
  }

  private static boolean hasOnlyBrokerProperties(String shared) {
    return shared.length() <= LinkLimits.MAX_TEXT_LENGTH
        && ENVELOPE_PROPERTIES.containsAll(MessageProperties.parse(shared).keySet());
  }

  private boolean permitsEntries(RecordBatch batch, TopicConfig topic) {
    for (EntryCursor entry = batch.entries(); entry.next(); ) {
      if (entry.propertiesLength() > MAX_BATCHED_PROPERTIES_BYTES) {
        return false;
      }
      if (entry.index() == 0 || !entry.repeatsProperties()) {
        peer.permissions()
            .requireToStore(topic.name(), LinkProperties.tagOf(entry.propertiesText()));
      }
    }
    return true;
  }

  private SendRequest request(
      Message received, TopicConfig topic, LinkPosition.Target target, String properties) {
    return new SendRequestBuilder(target.queue().topic())
        .queue(queueRules.choosesByKey(topic) ? QueueSelector.ANY_QUEUE : target.queue().queue())
        .sender("", "", received.bornHost(), received.bornTimeMs())
        .flags(received.flag(), received.systemFlag())
        .contents(properties, received.body())
        .build();
  }

  private void append(Message admitted, Message received) {
    QueueId queue = admitted.queueId();
    int messages = RecordBatch.messageCount(admitted);
    for (int i = 0; i < messages; i++) {
      awaitQuota(queue.topic(), admitted.bodyLength() / messages);
    }
    mutations.add(new Mutation.Append(queue, admitted));
    sizeBytes += admitted.size();
    lastAdded = received;
  }

  private void awaitQuota(String topic, long bytes) {
    QuotaLimiter.SendPermit permit;
    do {
      permit = quotas.reserveSend(peer.permissions().user(), topic, bytes);
      if (permit.delayMs() > 0) {
        admissionControl.checkOpen();
        quotaWaitMs += permit.delayMs();
        pause(permit.delayMs());
      }
    } while (!permit.granted());
  }

  /** Must precede the write. May block. */
  void recordDelays() {
    delays.beforeWrite(mutations);
  }

  void onStored() {
    stored = true;
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Append(QueueId queue, Message record)) {
        counters.sent(queue.topic(), RecordBatch.messageCount(record), record.size());
      }
    }
  }

  @Override
  public void close() {
    retainedCallbacks.forEach(it -> it.accept(stored));
  }

  private void pause(long delayMs) {
    if (!time.sleep(Duration.ofMillis(delayMs))) {
      throw LinkEndpoint.interrupted(new InterruptedException());
    }
  }
}
