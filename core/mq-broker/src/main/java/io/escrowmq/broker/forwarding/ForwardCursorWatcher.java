package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeerPoller;
import io.escrowmq.broker.runtime.ShardSignals;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the forwarding cursors of every shard for one server, and signals the server's shards for
 * which messages wait. One read in each interval serves all of them, so an idle cluster's cost does
 * not grow with the pairs of shards. Each shard has its own poller. Thread-safe.
 */
public final class ForwardCursorWatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ForwardCursorWatcher.class);

  private static final long INTERVAL_PER_SHARD_MS = 125;
  private static final long MAX_INTERVAL_MS = 500;

  private final BrokerRuntime runtime;
  private final IntFunction<Tables> tables;
  private final ShardSignals signals;
  private final Map<Integer, ForwardRows.Sequences> lastRead = new ConcurrentHashMap<>();
  private final List<PeerPoller> pollers = new ArrayList<>();
  private boolean closed;

  /** Creates a watcher, which uses only the clock and the threads of the runtime. */
  public ForwardCursorWatcher(
      BrokerRuntime runtime, IntFunction<Tables> tables, ShardSignals signals) {
    this.runtime = runtime;
    this.tables = tables;
    this.signals = signals;
  }

  /** Returns the longest pause between two reads of a shard's cursors. */
  static long intervalMs(int shards) {
    return Math.min(MAX_INTERVAL_MS, INTERVAL_PER_SHARD_MS * shards);
  }

  /** Starts polling the present and future shards. Call once. */
  public synchronized void start(IntSupplier shardCount) {
    if (closed) {
      return;
    }
    int count = shardCount.getAsInt();
    while (count > 1 && pollers.size() < count) {
      int shard = pollers.size();
      long intervalMs = intervalMs(count);
      pollers.add(
          new PeerPoller(
              "reading the tables of shard " + shard,
              runtime,
              ExponentialBackoff.ofMillis(intervalMs, intervalMs),
              () -> poll(shard)));
      pollers.getLast().wake();
    }
    var _ = runtime.scheduler().afterAbout(MAX_INTERVAL_MS, () -> start(shardCount));
  }

  /**
   * Signals in every interval until the target's cursor is seen to have caught up. A target that
   * starts later, fails, or is restored therefore needs no other reminder.
   */
  private boolean poll(int source) {
    ForwardRows.Sequences read;
    try {
      read = new ForwardRows(tables.apply(source)).sequences();
    } catch (StorageException e) {
      if (lastRead.containsKey(source)) {
        throw e;
      }
      LOG.debug("shard {} cannot be read; a new shard has no tables until it is opened", source, e);
      return false;
    }
    lastRead.put(source, read);
    read.sent()
        .forEach((target, sequence) -> {
          ForwardRows.Sequences atTarget = lastRead.get(target);
          if (atTarget == null || atTarget.received().getOrDefault(source, 0L) < sequence) {
            signals.signal(source, ShardForwarder.subject(source, target));
          }
        });
    return false;
  }

  @Override
  public synchronized void close() {
    closed = true;
    pollers.forEach(PeerPoller::close);
  }
}
