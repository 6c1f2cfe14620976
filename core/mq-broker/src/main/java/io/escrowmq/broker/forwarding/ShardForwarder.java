package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeerPoller;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Passes messages between this shard and the others. The source stores them as rows, in the batch
 * that consumes their origin. The target polls those rows, and appends the messages together with a
 * cursor. The source deletes the rows that the cursor has passed. Thread-safe.
 */
public final class ShardForwarder implements BrokerFeature {

  private static final long MIN_POLL_MS = 10;

  /** Shard 0 forwards the enqueued rows, so its idle poll limits their latency. */
  private static final long IDLE_POLL_OF_FIRST_SHARD_MS = 200;

  /** The idle poll of the other shards is multiplied by their number, which bounds the load. */
  private static final long IDLE_POLL_PER_SHARD_MS = 150;

  private static final ExponentialBackoff TRIM_PAUSES = ExponentialBackoff.ofMillis(1_000, 5_000);
  private static final long GROWTH_POLL_MS = 1_000;

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final ForwardReceiver receiver;
  private final Map<Integer, ForwardSender> senders = new ConcurrentHashMap<>();
  private final Map<String, ForwardSender.Backlog> waitingRows = new ConcurrentHashMap<>();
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

  /** Returns the number of messages that waited for a shard a few seconds ago. */
  public long backlogOf(int shard) {
    return senderTo(shard).backlog().messages();
  }

  /** Whether a message has waited for another shard for at least this time. */
  public boolean hasBacklog(long minAgeMs) {
    long latestMs = runtime.time().nowMs() - minAgeMs;
    return senders.values().stream().anyMatch(it -> it.backlog().sinceMs() <= latestMs);
  }

  /** Reports the rows that stay in an intake table, because their shard cannot take them yet. */
  public void setWaitingRows(String intake, int rows) {
    waitingRows.compute(
        intake,
        (_, before) ->
            rows == 0
                ? null
                : new ForwardSender.Backlog(
                    rows, before == null ? runtime.time().nowMs() : before.sinceMs()));
  }

  private ForwardSender senderTo(int shard) {
    return senders.computeIfAbsent(shard, _ -> new ForwardSender(shard, storage, runtime));
  }

  private static String subject(int source, int target) {
    return "forward/" + source + "/" + target;
  }

  /**
   * Starts polling the present and future shards. Call once, when the broker knows its address,
   * which becomes part of the messages.
   */
  public synchronized void startPolling() {
    if (closed) {
      return;
    }
    for (; knownShards < runtime.peers().count(); knownShards++) {
      if (knownShards != runtime.peers().self()) {
        poll(knownShards);
      }
    }
    var _ = runtime.scheduler().after(GROWTH_POLL_MS, this::startPolling);
  }

  private void poll(int shard) {
    PeerShards peers = runtime.peers();
    long idleMs = shard == 0 ? IDLE_POLL_OF_FIRST_SHARD_MS : IDLE_POLL_PER_SHARD_MS * peers.count();
    PeerPoller receiving =
        new PeerPoller(
            "receiving the messages that shard " + shard + " forwards",
            runtime,
            ExponentialBackoff.ofMillis(MIN_POLL_MS, idleMs),
            () -> receiver.catchUp(shard));
    PeerPoller trimming =
        new PeerPoller(
            "deleting the messages forwarded to shard " + shard,
            runtime,
            TRIM_PAUSES,
            senderTo(shard)::trim);
    registrations.add(peers.onSignal(subject(shard, peers.self()), receiving::wake));
    for (PeerPoller poller : List.of(receiving, trimming)) {
      registrations.add(poller::close);
      poller.wake();
    }
  }

  @Override
  public void addTo(Map<String, Long> statistics) {
    long nowMs = runtime.time().nowMs();
    long waiting = 0;
    long sinceMs = nowMs;
    List<ForwardSender.Backlog> backlogs = new ArrayList<>(waitingRows.values());
    senders.values().forEach(it -> backlogs.add(it.backlog()));
    for (ForwardSender.Backlog backlog : backlogs) {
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
