package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.catalog.CatalogImage;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the messages that other shards hold for this shard, each in one write with the cursor of
 * its source. Thread-safe; blocks.
 */
public final class ForwardReceiver {

  private static final Logger LOG = LoggerFactory.getLogger(ForwardReceiver.class);
  private static final int MAX_WRITE_MESSAGES = 1_000;
  private static final long MAX_WRITE_BYTES = 4L << 20;

  private final Storage storage;
  private final PeerShards peers;
  private final TopicManager topics;
  private final SendRequestEncoder encoder;
  private final StoredAuditLog audit;
  private final BrokerCounters counters;
  private final ForwardLossReporter losses;
  private final ShardHistory history;

  public ForwardReceiver(
      Storage storage,
      PeerShards peers,
      TopicManager topics,
      SendRequestEncoder encoder,
      StoredAuditLog audit,
      BrokerCounters counters,
      ForwardLossReporter losses,
      ShardHistory history) {
    this.storage = storage;
    this.peers = peers;
    this.topics = topics;
    this.encoder = encoder;
    this.audit = audit;
    this.counters = counters;
    this.losses = losses;
    this.history = history;
  }

  /**
   * Stores the enqueued messages that were routed by the applied catalog version, before the next
   * version changes their queues. Other versions do not wait, so that a full shard follows them.
   */
  public void beforeCatalogChange(CatalogImage applied, CatalogImage next) {
    if (peers.self() != 0 && next.affectsQueuesOf(applied)) {
      boolean _ = catchUp(0, peers.tables(0));
    }
  }

  /** See {@link ForwardLossReporter#checkHome}. */
  void checkHome() {
    losses.checkHome();
  }

  /** Stores all messages that the source holds for this shard. Returns whether it found any. */
  boolean catchUp(int source) {
    return catchUp(source, peers.tablesWithoutTimeout(source));
  }

  @SuppressWarnings("LoopConditionChecker") // The loop ends with a break.
  private boolean catchUp(int source, Tables sourceTables) {
    ForwardRows sourceRows = new ForwardRows(sourceTables);
    ForwardRows.Cursor sent = sourceRows.sentTo(peers.self());
    long last = sent.sequence();
    boolean found = false;
    while (last > 0) {
      ForwardRows.Cursor cursor = new ForwardRows(storage.tables()).receivedFrom(source);
      List<ForwardRows.BatchHeader> batches =
          cursor.sequence() < last
              ? sourceRows.batches(peers.self(), cursor.sequence())
              : List.of();
      if (batches.isEmpty()) {
        if (cursor.sequence() < last) {
          skipLost(source, cursor, last, sent.total());
        }
        break;
      }
      found = true;
      receive(source, sourceRows, cursor, limit(batches));
    }
    return found;
  }

  private void receive(
      int source,
      ForwardRows sourceRows,
      ForwardRows.Cursor cursor,
      List<ForwardRows.BatchHeader> batches) {
    ForwardRows.BatchHeader first = batches.getFirst();
    if (first.previous() > cursor.sequence()) {
      skipLost(source, cursor, first.previous(), first.total() - first.count());
      return;
    }
    List<ForwardedMessage> messages = sourceRows.messages(batches);
    losses.compare(source, first.previous(), cursor.sequence());
    List<AdmittedMessage.MessageWrite> writes = new ArrayList<>();
    List<Mutation> records = new ArrayList<>();
    for (ForwardRows.BatchHeader header : batches) {
      List<ForwardedMessage> part = messages.subList(writes.size(), writes.size() + header.count());
      part.forEach(it -> writes.add(toWrite(it, header.sequence())));
      records.addAll(enqueueRecord(header, part));
    }
    WriteBatch.Builder batch = WriteBatch.builder().durability(Durability.DURABLE);
    writes.forEach(it -> batch.add(it.mutation()));
    batch.addAll(records);
    batch.addAll(cursor.advanceTo(batches.getLast().sequence(), batches.getLast().total()));
    StoreWrites.atomic(storage, batch.build(), () -> writes.forEach(it -> it.onStored(counters)));
  }

  private static List<Mutation> enqueueRecord(
      ForwardRows.BatchHeader batch, List<ForwardedMessage> messages) {
    List<MessageSummary> enqueued =
        messages.stream()
            .map(ForwardedMessage::message)
            .filter(BatchStamp::isEnqueuedAtHome)
            .map(MessageSummary::of)
            .toList();
    return enqueued.isEmpty()
        ? List.of()
        : List.of(new EnqueueRecord(batch.sequence(), batch.sentAtMs(), enqueued).put());
  }

  /** Returns the leading batches that fit one write and have no gap between them. */
  private static List<ForwardRows.BatchHeader> limit(List<ForwardRows.BatchHeader> batches) {
    long messages = 0;
    long bytes = 0;
    for (int i = 0; i < batches.size(); i++) {
      ForwardRows.BatchHeader batch = batches.get(i);
      messages += batch.count();
      bytes += batch.sizeBytes();
      boolean full = messages > MAX_WRITE_MESSAGES || bytes > MAX_WRITE_BYTES;
      if (i > 0 && (full || batch.previous() != batches.get(i - 1).sequence())) {
        return batches.subList(0, i);
      }
    }
    return batches;
  }

  /** The source deletes only what this shard has stored, so a gap means that this shard lost it. */
  private void skipLost(int source, ForwardRows.Cursor cursor, long sequence, long total) {

    if (!cursor.equals(new ForwardRows(storage.tables()).receivedFrom(source))) {
      return; // another thread has stored the batches meanwhile
    }
    long lost = Math.max(1, total - cursor.total());
    WriteBatch.Builder batch = WriteBatch.builder().addAll(cursor.advanceTo(sequence, total));
    batch.addAll(losses.ownLoss(source, history.lostPeriod(""), lost));
    batch.add(audit.record("forward.lost", "shard " + source, Map.of(), Map.of("messages", lost)));
    StoreWrites.atomic(
        storage,
        batch.build(),
        () ->
            LOG.error(
                "shard {} went back in time, and lost {} enqueued messages, saga starts or step replies that shard {} had forwarded",
                peers.self(),
                lost,
                source));
  }

  /**
   * An accepted message is never dropped. If a tool has just removed its topic or queue from this
   * one broker, the topic is created again, or the message goes to a remaining queue.
   */
  private AdmittedMessage.MessageWrite toWrite(ForwardedMessage forwarded, long sequence) {
    Message message = BatchStamp.inForwardedBatch(forwarded.message(), sequence);
    String topic = message.topic();
    if (topics.find(topic) == null) {
      var _ =
          BrokerExceptions.await(
              topics.isSagaTopic(topic)
                  ? topics.createForSend(topic, "", 0)
                  : topics.ensure(topic));
    }
    int queue = message.queue() % Math.max(1, topics.queueCount(topic));
    return AdmittedMessage.MessageWrite.of(
        message.withPlace(queue, encoder.storeHost()),
        new QueueId(topic, queue),
        message.uniqueKey().orElse(""),
        forwarded.deliverAtMs());
  }
}
