package io.escrowmq.broker.sending;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.stream.coordinator.DelayHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stores each topic's {@link DelayHistory}. A delay is stored before the messages that it covers,
 * and stays as long as the topic, because a new or reset application can read them at any time.
 * Punctual messages cause no write. Thread-safe.
 */
public final class DelayHistoryTable {

  /** The table of the streams' tasks, whose keys begin with an application's name. */
  private static final String TABLE = "stream-tasks";

  private static final String KEY_PREFIX = "/delays/";
  private static final int FORMAT = 1;

  /** The time within which the store must accept the messages whose delay has been recorded. */
  private static final long STORE_TIMEOUT_MS = 10_000;

  /** How long a stored delay covers further batches, so that a backlog causes few writes. */
  private static final long RENEWAL_INTERVAL_MS = 5_000;

  /** A delay that ends further in the future was stored while the clock was ahead. */
  private static final long MAX_LEAD_MS = 60_000;

  private final Storage storage;
  private final TimeSource time;
  private final SenderDelays senders;
  private final Map<String, DelayHistory> histories = new ConcurrentHashMap<>();

  /** Loads the histories. Blocks. */
  public DelayHistoryTable(Storage storage, TimeSource time, SenderDelays senders) {
    this.storage = storage;
    this.time = time;
    this.senders = senders;
    for (TableRow row : TableScan.all(storage.tables(), TABLE, Bytes.utf8(KEY_PREFIX))) {
      DelayHistory history =
          DelayHistory.read(
              ByteReader.ofRow("the delays of a topic", row.value().toArray(), FORMAT));
      histories.put(history.topic(), history);
    }
  }

  /** Returns the delay for which the readers of a topic must wait now. Does not block. */
  public Optional<SenderDelays.Delay> currentDelayOf(String topic) {
    return senders.delayOf(topic);
  }

  /** Returns a topic's history, if the topic has had delayed messages. Does not block. */
  public Optional<DelayHistory> find(String topic) {
    return Optional.ofNullable(histories.get(topic))
        .map(it -> it.until(time.nowMs() + MAX_LEAD_MS));
  }

  /**
   * Records the delays of the messages that an outbox or a link is about to append. Only a delay
   * for which watermarks are waiting counts, so a sender's slow clock has no effect. May block.
   */
  public void beforeWrite(List<Mutation> mutations) {
    long punctualFromMs = time.nowMs() - SenderDelays.MAX_PUNCTUAL_MS;
    Map<String, Long> oldest = new HashMap<>();
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Append(QueueId queue, Message message)
          && message.bornTimeMs() < punctualFromMs) {
        oldest.merge(queue.topic(), message.bornTimeMs(), Math::min);
      }
    }
    oldest.forEach((topic, bornMs) ->
        currentDelayOf(topic).ifPresent(it -> record(topic, Math.max(bornMs, it.completeMs()))));
  }

  private synchronized void record(String topic, long oldestMs) {
    DelayHistory known = find(topic).orElseGet(() -> new DelayHistory(topic, List.of()));
    long storedByMs = time.nowMs() + STORE_TIMEOUT_MS;
    if (known.at(storedByMs).filter(it -> it.oldestMs() <= oldestMs).isEmpty()) {
      DelayHistory next =
          known.with(new DelayHistory.Delay(oldestMs, storedByMs + RENEWAL_INTERVAL_MS));
      ByteWriter value = new ByteWriter().int8(FORMAT);
      next.write(value);
      StoreWrites.atomic(
          storage, new Mutation.Put(TABLE, keyOf(topic), Bytes.wrap(value.toArray())));
      histories.put(topic, next);
    }
  }

  /** Deletes a topic's history. Blocks. */
  public synchronized void delete(String topic) {
    if (histories.containsKey(topic)) {
      StoreWrites.atomic(storage, new Mutation.Delete(TABLE, keyOf(topic)));
      histories.remove(topic);
    }
  }

  private static Bytes keyOf(String topic) {
    return Bytes.utf8(KEY_PREFIX + topic);
  }
}
