package io.escrowmq.links;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Builds one batch of messages for another site, and divides the batch's capacity among the queues
 * that have messages to copy. Short backlogs come first, so that an urgent message does not wait
 * behind the backlog of another queue. For use by one request.
 */
final class BatchAssembler {

  /**
   * A device's retained message counts as three messages against the batch's limit, because the
   * receiver writes two rows in addition to the append.
   */
  private static final int RETAINED_MUTATIONS = 3;

  private final Storage storage;
  private final TimeSource time;
  private final TopicManager topics;
  private final ReadChecks checks;
  private final QuotaLimiter quotas;
  private final LinkTables tables;
  private final RepeatDetector repeatDetector;
  private final LinkPeer peer;
  private final String brokerProperties;
  private final Map<QueueId, QueueBounds> expiredTombstones = new HashMap<>();
  private final Map<QueueId, Long> compacted = new HashMap<>();
  private final List<LinkBatch.Repeat> repeats = new ArrayList<>();
  private int freeBytes;
  private int freeMessages = LinkLimits.MAX_BATCH_MESSAGES;
  private boolean empty = true;

  /** A queue with offsets to copy. */
  record Backlog(QueueId queue, long from, QueueBounds bounds, MessageFilter filter) {}

  BatchAssembler(
      BrokerSettings settings,
      Storage storage,
      TimeSource time,
      TopicManager topics,
      ReadChecks checks,
      QuotaLimiter quotas,
      LinkTables tables,
      RepeatDetector repeatDetector,
      LinkPeer peer,
      int maxBytes) {
    this.storage = storage;
    this.time = time;
    this.topics = topics;
    this.checks = checks;
    this.quotas = quotas;
    this.tables = tables;
    this.repeatDetector = repeatDetector;
    this.peer = peer;
    this.freeBytes = maxBytes;
    this.brokerProperties = new StoredProperties(settings.cluster(), settings.region()).common();
  }

  LinkBatch assemble(List<Backlog> backlogs, int sequence) {
    List<Backlog> order = new ArrayList<>(backlogs);
    // Rotate which queue comes first. Only the first message of a batch may exceed the size limit,
    // so a queue with a very large message would otherwise never advance.
    Backlog first = order.remove(sequence % order.size());
    order.sort(Comparator.comparingLong(it -> it.bounds().sizeFrom(it.from())));
    order.addFirst(first);
    int count = Math.min(order.size(), LinkLimits.MAX_BATCH_QUEUES);
    List<LinkBatch.QueuePart> parts = new ArrayList<>();
    int drained = 0;
    for (int i = 0; i < count && freeBytes > 0 && freeMessages > 0; i++) {
      Backlog backlog = order.get(i);
      LinkBatch.QueuePart part =
          read(
              backlog,
              new ReadLimits(
                  Math.ceilDiv(freeMessages, count - i), Math.ceilDiv(freeBytes, count - i)));
      if (part.next() > part.from() || !part.failure().isEmpty()) {
        parts.add(part);
      }
      drained += part.next() >= backlog.bounds().max() ? 1 : 0;
    }
    return new LinkBatch(parts, drained < order.size(), compacted, repeats);
  }

  private LinkBatch.QueuePart read(Backlog backlog, ReadLimits share) {
    long start = Math.max(backlog.from(), backlog.bounds().min());
    try (MessageBatch batch = storage.log().readRecordBatches(backlog.queue(), start, share)) {
      List<Message> records = new ArrayList<>();
      List<Message> originals = new ArrayList<>();
      Predicate<Message> isCopied = it -> LinkFilters.isCopied(it, backlog.filter(), peer.site());
      Message last = null;
      for (Message record : candidates(batch.messages(), start, backlog.filter(), share)) {
        if (isCopied.test(record)) {
          if (!add(record, records)) {
            break;
          }
          originals.add(record);
        }
        long expected = last == null ? start : last.queueOffset() + RecordBatch.messageCount(last);
        countCompacted(backlog, expected, record.queueOffset());
        last = record;
      }
      repeats.addAll(repeatDetector.find(backlog.queue(), originals, isCopied));
      count(backlog.queue().topic(), records);
      MessageFingerprint fingerprint =
          last == null ? MessageFingerprint.NONE : MessageFingerprint.of(last);
      return new LinkBatch.QueuePart(
          backlog.queue(),
          backlog.from(),
          Math.max(start, fingerprint.offset() + 1),
          start - backlog.from(),
          fingerprint,
          records,
          "");
    } catch (StorageException e) {
      UnreadableQueues.requireOnlyQueueFailed(storage, backlog.queue(), start, e);
      return new LinkBatch.QueuePart(
          backlog.queue(),
          backlog.from(),
          start,
          start - backlog.from(),
          MessageFingerprint.NONE,
          List.of(),
          UnreadableQueues.stopReason(e));
    }
  }

  /**
   * Counts the offsets between {@code from} and {@code to} at which compaction may have removed a
   * tombstone before the receiving site copied it.
   */
  private void countCompacted(Backlog backlog, long from, long to) {
    if (from < to) {
      QueueBounds expired =
          expiredTombstones.computeIfAbsent(
              backlog.queue(),
              queue ->
                  new CompactionGaps(storage, topics, tables, peer.site()).expiredRange(queue));
      long offsets = Math.min(to, expired.max()) - Math.max(from, expired.min());
      if (offsets > 0) {
        compacted.merge(backlog.queue(), offsets, Long::sum);
      }
    }
  }

  /**
   * Returns the records to copy. A record batch stays whole unless it begins before {@code start},
   * must be filtered, or exceeds the queue's share of bytes; then it is unpacked.
   */
  private List<Message> candidates(
      List<Message> stored, long start, MessageFilter filter, ReadLimits share) {
    List<Message> candidates = new ArrayList<>();
    long bytes = 0;
    for (Message record : stored) {
      int known = candidates.size();
      int skipped = (int) Math.max(0, start - record.queueOffset());
      RecordBatch batch = record.isRecordBatch() ? RecordBatch.verified(record) : null;
      if (batch == null
          || (skipped == 0 && filter.matchesAll() && record.size() <= share.maxBytes())) {
        candidates.add(record);
      } else {
        candidates.addAll(batch.unpack(skipped, batch.count(), share.maxBytes() - bytes));
        if (candidates.size() - known < batch.count() - skipped) {
          break;
        }
      }
      bytes += candidates.subList(known, candidates.size()).stream().mapToLong(Message::size).sum();
      if (bytes >= share.maxBytes()) {
        break;
      }
    }
    return candidates;
  }

  private boolean add(Message record, List<Message> records) {
    String properties = record.propertiesText();
    int messages =
        LinkProperties.isRetained(properties)
            ? RETAINED_MUTATIONS
            : RecordBatch.messageCount(record);
    if (!empty && (record.size() > freeBytes || messages > freeMessages)) {
      return false;
    }
    empty = false;
    freeBytes -= record.size();
    freeMessages -= messages;
    // The position and store time are set to zero, because the receiver assigns its own values and
    // zeros compress better.
    records.add(
        (record.isRecordBatch() ? record : forTransfer(record, properties))
            .stamped(record.queueOffset(), 0, 0));
    return true;
  }

  private Message forTransfer(Message message, String properties) {
    String text =
        properties.endsWith(brokerProperties)
            ? properties.substring(0, properties.length() - brokerProperties.length())
            : properties;
    if (LinkProperties.hasExpiry(text)) {
      text = LinkProperties.withWaitingTime(text, time.nowMs() - message.storeTimeMs());
    }
    return message.toBuilder().propertiesText(text).build();
  }

  private void count(String topic, List<Message> records) {
    int messages = 0;
    long bytes = 0;
    for (Message record : records) {
      int entries = RecordBatch.messageCount(record);
      for (int i = 0; i < entries; i++) {
        quotas.delivered(peer.permissions().user(), topic, record.bodyLength() / entries);
      }
      messages += entries;
      bytes += record.size();
    }
    checks.recordDelivery(OutboundTopics.groupOf(peer.site()), topic, messages, bytes);
  }
}
