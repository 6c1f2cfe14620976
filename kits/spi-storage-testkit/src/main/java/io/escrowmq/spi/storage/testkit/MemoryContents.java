package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The entire state of a store, in plain collections. Guarded by the store's {@link
 * MemoryStoreLock}.
 */
final class MemoryContents {

  /** Queues that have had at least one message. */
  final Map<QueueId, Queue> queues = new HashMap<>();

  /** Visible messages by position. */
  final NavigableMap<Long, Message> visible = new TreeMap<>();

  /** Message positions by index key. */
  final Map<IndexKey, NavigableSet<Long>> index = new HashMap<>();

  /** Changed only by {@link #putHold} and {@link #removeHold}. */
  final NavigableMap<HoldId, HeldMessage> held = new TreeMap<>();

  /** The entries of {@link #held}, by wake-up time. */
  final NavigableSet<HoldEntry> wakeUps =
      new TreeSet<>(Comparator.comparingLong(HoldEntry::wakeAtMs).thenComparing(HoldEntry::id));

  /** The decisions of holds that were released or discarded, by hold id. */
  final Map<HoldId, HoldStatus> decided = new HashMap<>();

  /** Rows by table and key. */
  final Map<String, NavigableMap<Bytes, TableRow>> tables = new HashMap<>();

  /** Queues that have received messages since the listeners were last notified. */
  private final Map<QueueId, Long> grown = new HashMap<>();

  long lastPosition;
  long lastVersion;
  long lastStoreTimeMs;
  long visibleBytes;

  /** The key by which a message is looked up. */
  record IndexKey(String topic, Field field, String value) {}

  /** A queue: its readable messages by offset, and its bounds. */
  static final class Queue {
    final NavigableMap<Long, Message> messages = new TreeMap<>();
    long min;
    long max;

    QueueBounds bounds() {
      return new QueueBounds(min, max);
    }
  }

  void putHold(HeldMessage hold) {
    removeHold(hold.entry().id());
    held.put(hold.entry().id(), hold);
    wakeUps.add(hold.entry());
  }

  @Nullable HeldMessage removeHold(HoldId id) {
    HeldMessage removed = held.remove(id);
    if (removed != null) {
      wakeUps.remove(removed.entry());
    }
    return removed;
  }

  /** Returns an independent copy. Messages are immutable and are shared. */
  MemoryContents copy() {
    MemoryContents copy = new MemoryContents();
    queues.forEach((id, queue) -> {
      Queue same = new Queue();
      same.messages.putAll(queue.messages);
      same.min = queue.min;
      same.max = queue.max;
      copy.queues.put(id, same);
    });
    copy.visible.putAll(visible);
    copy.held.putAll(held);
    copy.wakeUps.addAll(wakeUps);
    copy.decided.putAll(decided);
    tables.forEach((name, rows) -> copy.tables.put(name, new TreeMap<>(rows)));
    index.forEach((key, positions) -> copy.index.put(key, new TreeSet<>(positions)));
    copy.lastPosition = lastPosition;
    copy.lastVersion = lastVersion;
    copy.visibleBytes = visibleBytes;
    copy.lastStoreTimeMs = lastStoreTimeMs;
    return copy;
  }

  /** Makes a message visible at the next offset of its queue. */
  Message append(QueueId id, Message message, long storeTimeMs) {
    Queue queue = queues.computeIfAbsent(id, ignored -> new Queue());
    Message stamped = message.stamped(queue.max, ++lastPosition, storeTimeMs);
    queue.messages.put(queue.max++, stamped);
    visible.put(lastPosition, stamped);
    visibleBytes += stamped.size();
    grown.put(id, queue.max);
    stamped.keys().forEach(key -> addToIndex(id.topic(), Field.KEY, key));
    stamped.uniqueKey().ifPresent(key -> addToIndex(id.topic(), Field.UNIQUE_ID, key));
    return stamped;
  }

  /**
   * Sets the first offset of a queue that has never had a message. Returns false if the queue has
   * had one.
   */
  boolean begin(QueueId id, long firstOffset) {
    Queue queue = queues.computeIfAbsent(id, ignored -> new Queue());
    if (queue.max > 0) {
      return false;
    }
    queue.min = firstOffset;
    queue.max = firstOffset;
    return true;
  }

  /** Makes the messages of a queue below the offset unreadable. */
  void trim(QueueId id, long newMinOffset) {
    Queue queue = queues.get(id);
    if (queue == null) {
      return;
    }
    queue.min = Math.max(queue.min, Math.min(newMinOffset, queue.max));
    NavigableMap<Long, Message> gone = queue.messages.headMap(queue.min, false);
    for (Message message : gone.values()) {
      visible.remove(message.position());
      visibleBytes -= message.size();
    }
    gone.clear();
  }

  /** Returns the queues that have grown since the last call, with their new max offsets. */
  Map<QueueId, Long> takeGrown() {
    Map<QueueId, Long> taken = Map.copyOf(grown);
    grown.clear();
    return taken;
  }

  private void addToIndex(String topic, Field field, String value) {
    index
        .computeIfAbsent(new IndexKey(topic, field, value), ignored -> new TreeSet<>())
        .add(lastPosition);
  }
}
