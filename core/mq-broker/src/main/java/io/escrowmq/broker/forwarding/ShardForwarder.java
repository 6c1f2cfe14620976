package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeerPoller;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes messages between this shard and the others. The source stores them as rows, in the batch
 * that consumes their origin. The target reads those rows after a signal from the source or the
 * {@link ForwardCursorWatcher}, and appends the messages together with a cursor. The source deletes
 * the rows that the cursor has passed. Thread-safe.
 */
public final class ShardForwarder implements BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(ShardForwarder.class);
  private static final long MIN_POLL_MS = 10;

  private static final ExponentialBackoff TRIM_PAUSES = ExponentialBackoff.ofMillis(1_000, 5_000);
  private static final long GROWTH_POLL_MS = 1_000;
  private static final long HOME_POLL_MS = 1_000;

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final ForwardReceiver receiver;
  private final Map<Integer, ForwardSender> senders = new ConcurrentHashMap<>();
  private final List<Registration> registrations = new ArrayList<>();
  private final LongAdder forwarded = new LongAdder();

  /** Orders the writes that forward messages, because each one continues the stored cursors. */
  private final ReentrantLock writeLock = new ReentrantLock(true);

  private int knownShards;
  private boolean closed;

  public ShardForwarder(Storage storage, BrokerRuntime runtime, ForwardReceiver receiver) {
    this.storage = storage;
    this.runtime = runtime;
    this.receiver = receiver;
  }

  /**
   * Writes the caller's mutations and the messages for other shards as one durable batch. Blocks.
   *
   * @param writer writes the batch, and waits for its receipt
   * @return the receipt, which is not applied if an earlier write took effect after it had failed
   */
  public WriteReceipt write(
      List<Mutation> mutations,
      List<ForwardedMessage> messages,
      Function<WriteBatch, WriteReceipt> writer) {
    WriteBatch.Builder batch =
        WriteBatch.builder().durability(Durability.DURABLE).addAll(mutations);
    if (messages.isEmpty()) {
      return writer.apply(batch.build());
    }
    Map<Integer, List<ForwardedMessage>> byShard =
        messages.stream().collect(Collectors.groupingBy(ForwardedMessage::shard));
    byShard.keySet().forEach(shard -> senderTo(shard).prepare());
    WriteReceipt receipt;
    writeLock.lock();
    try {
      byShard.forEach((shard, part) -> batch.addAll(senderTo(shard).append(part)));
      receipt = writer.apply(batch.build());
    } finally {
      writeLock.unlock();
    }
    if (receipt.applied()) {
      forwarded.add(messages.size());
      byShard
          .keySet()
          .forEach(shard -> runtime.peers().signal(subject(runtime.peers().self(), shard)));
    }
    return receipt;
  }

  /** Whether a message has waited for another shard for at least this time. */
  public boolean hasBacklog(long minAgeMs) {
    long latestMs = runtime.time().nowMs() - minAgeMs;
    return senders.values().stream().anyMatch(it -> it.backlog().sinceMs() <= latestMs);
  }

  private ForwardSender senderTo(int shard) {
    return senders.computeIfAbsent(shard, _ -> new ForwardSender(shard, storage, runtime));
  }

  static String subject(int source, int target) {
    return "forward/" + source + "/" + target;
  }

  /**
   * Starts the exchange with the present and future shards. Call once, when the broker knows its
   * address, which becomes part of the messages.
   */
  public synchronized void startPolling() {
    if (closed) {
      return;
    }
    PeerShards peers = runtime.peers();
    int count = peers.count();
    if (knownShards <= 1 && count > 1) {
      PeerPoller trimming =
          new PeerPoller("deleting the forwarded messages", runtime, TRIM_PAUSES, this::trim);
      registrations.add(trimming::close);
      trimming.wake();
      if (peers.self() != 0) {
        watchHome();
      }
    }
    for (; knownShards < count; knownShards++) {
      if (knownShards != peers.self()) {
        listenTo(knownShards);
      }
    }
    var _ = runtime.scheduler().afterAbout(GROWTH_POLL_MS, this::startPolling);
  }

  private void watchHome() {
    PeerPoller watching =
        new PeerPoller(
            "comparing the received messages with shard 0",
            runtime,
            ExponentialBackoff.ofMillis(HOME_POLL_MS, HOME_POLL_MS),
            () -> {
              receiver.checkHome();
              return false;
            });
    registrations.add(watching::close);
    watching.wake();
  }

  /**
   * Reads a source after each signal. After messages have arrived, also polls until the pauses are
   * as long as the watcher's, because more messages are likely to follow.
   */
  private void listenTo(int source) {
    PeerShards peers = runtime.peers();
    long intervalMs = ForwardCursorWatcher.intervalMs(peers.count());
    AtomicLong activeUntilMs = new AtomicLong(Long.MIN_VALUE);
    PeerPoller receiving =
        new PeerPoller(
            "receiving the messages that shard " + source + " forwards",
            runtime,
            ExponentialBackoff.ofMillis(MIN_POLL_MS, intervalMs),
            () -> {
              boolean found = receiver.catchUp(source);
              if (found) {
                activeUntilMs.set(runtime.time().steadyMs() + intervalMs);
              }
              return found;
            },
            () -> runtime.time().steadyMs() < activeUntilMs.get());
    registrations.add(peers.onSignal(subject(source, peers.self()), receiving::wake));
    registrations.add(receiving::close);
  }

  /** Reads only the targets for which batches are kept. Returns whether any is on its way. */
  private boolean trim() {
    List<Integer> targets = new ForwardRows(storage.tables()).targets();
    senders.forEach((target, sender) -> {
      if (!targets.contains(target)) {
        sender.clearBacklog();
      }
    });
    boolean active = false;
    for (int target : targets) {
      try {
        active |= senderTo(target).trim();
      } catch (StorageException e) {
        // The watcher reports an unreadable target, which must not stop the work for the others.
        LOG.debug("the messages forwarded to shard {} cannot be deleted yet", target, e);
      }
    }
    return active;
  }

  @Override
  public void applyRetention(RetentionClock clock) {
    if (runtime.peers().hasSeveralDatabases()) {
      EnqueueRecord.deleteBefore(storage, clock.storedBefore(EnqueueRecord.RETENTION));
    }
  }

  @Override
  public void addTo(Map<String, Long> statistics) {
    long nowMs = runtime.time().nowMs();
    long waiting = 0;
    long sinceMs = nowMs;
    for (ForwardSender sender : senders.values()) {
      ForwardSender.Backlog backlog = sender.backlog();
      waiting += backlog.messages();
      sinceMs = Math.min(sinceMs, backlog.sinceMs());
    }
    statistics.put("forward-messages-total", forwarded.sum());
    statistics.put(BrokerStatistics.FORWARD_WAITING_MESSAGES, waiting);
    statistics.put(BrokerStatistics.FORWARD_OLDEST_MS, nowMs - sinceMs);
  }

  @Override
  public synchronized void close() {
    closed = true;
    registrations.forEach(Registration::close);
    registrations.clear();
  }
}
