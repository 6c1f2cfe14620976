package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.Visible;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Caches the newest committed messages in memory, so that consumers that keep up do not read from
 * the database. Each queue has a gapless range of offsets in the cache. The newest held messages
 * are cached too: a release copies the message inside the database, so the writer would not have
 * its bytes otherwise. Filled by the writer thread and read by any thread.
 *
 * <p>Records of all queues are stored consecutively in slabs, and the oldest slab is evicted as a
 * whole. The cache therefore consists of a few large arrays that the garbage collector neither
 * copies nor scans.
 */
public final class TailCache {

  /**
   * The maximum size of a slab. Such a slab fills one heap region, so the garbage collector does
   * not move it.
   */
  private static final int MAX_SLAB_BYTES = (1 << 20) - 64;

  private static final int MIN_SLAB_BYTES = 256;
  private static final int SLABS = 16;

  private final long maxBytes;
  private final int slabBytes;
  private final Map<QueueId, Window> windows = new ConcurrentHashMap<>();
  private final Map<HoldId, RecordLocation> held = new HashMap<>();
  private final Deque<Slab> slabs = new ArrayDeque<>();
  private final AtomicLong bytes = new AtomicLong();
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  /** Creates a cache of the given size in bytes; 0 disables it. */
  public TailCache(long maxBytes) {
    this.maxBytes = maxBytes;
    this.slabBytes = Math.clamp(maxBytes / SLABS, MIN_SLAB_BYTES, MAX_SLAB_BYTES);
  }

  /** A block of memory for records, with the queues and holds that refer to it. */
  private static final class Slab {
    private final byte[] memory;
    private final Set<QueueId> queues = new HashSet<>();
    private final List<HoldId> holds = new ArrayList<>();
    private int used;

    private Slab(int size) {
      this.memory = new byte[size];
    }
  }

  /** The location of a record. */
  private record RecordLocation(Slab slab, int at) {
    private Message message() {
      int size = ByteBuffer.wrap(slab.memory).getInt(at);
      return Message.wrap(ByteBuffer.wrap(slab.memory, at, size));
    }
  }

  /**
   * Caches the messages of a committed group. Must be called before readers can see the new queue
   * offsets.
   */
  public void keep(GroupOverlay committed) {
    if (maxBytes > 0) {
      committed.visible.forEach(this::keep);
      committed.ids.forEach(this::keep);
    }
  }

  private void keep(Visible visible) {
    Message message = messageOf(visible);
    if (message == null) {
      return;
    }
    RecordLocation recordLocation = copy(message);
    ByteBuffer record =
        ByteBuffer.wrap(recordLocation.slab.memory, recordLocation.at, message.size());
    Message.stamp(record.slice(), visible.offset(), visible.position(), visible.storeMs());
    QueueId queue = visible.head().queue;
    windows.computeIfAbsent(queue, ignored -> new Window()).add(visible.offset(), recordLocation);
    recordLocation.slab.queues.add(queue);
  }

  private @Nullable Message messageOf(Visible visible) {
    if (visible.message() != null) {
      return visible.message().record();
    }
    RecordLocation wasHeld = visible.hold() == null ? null : held.get(visible.hold());
    return wasHeld == null ? null : wasHeld.message();
  }

  private void keep(HoldId id, IdState state) {
    HeldRow row = state.held;
    if (row == null) {
      held.remove(id);
    } else if (row.message() != null) {
      RecordLocation recordLocation = copy(row.message().record());
      recordLocation.slab.holds.add(id);
      held.put(id, recordLocation);
    }
  }

  /** Copies a record to the end of the newest slab, or of a new one. */
  private RecordLocation copy(Message message) {
    Slab slab = slabs.peekLast();
    int size = message.size();
    if (slab == null || slab.memory.length - slab.used < size) {
      slab = new Slab(Math.max(slabBytes, size));
      slabs.addLast(slab);
      bytes.addAndGet(slab.memory.length);
      while (bytes.get() > maxBytes && slabs.size() > 1) {
        evict(slabs.removeFirst());
      }
    }
    RecordLocation recordLocation = new RecordLocation(slab, slab.used);
    message.bytes().get(slab.memory, slab.used, size);
    slab.used += size;
    return recordLocation;
  }

  private void evict(Slab slab) {
    bytes.addAndGet(-slab.memory.length);
    for (QueueId queue : slab.queues) {
      Window window = windows.get(queue);
      if (window != null && window.evict(slab)) {
        windows.remove(queue);
      }
    }
    for (HoldId id : slab.holds) {
      RecordLocation recordLocation = held.get(id);
      if (recordLocation != null && recordLocation.slab == slab) {
        held.remove(id);
      }
    }
  }

  /**
   * Clears the cache after a lost connection, because another server may write to the store
   * meanwhile.
   */
  public void clear() {
    windows.clear();
    held.clear();
    slabs.clear();
    bytes.set(0);
  }

  /**
   * Returns consecutive messages from an offset on.
   *
   * @param before the first offset that is not readable yet
   * @return empty if the first message is not in memory
   */
  public List<Message> read(QueueId queue, long from, long before, ReadLimits limits) {
    Window window = windows.get(queue);
    List<Message> found = window == null ? List.of() : window.read(from, before, limits);
    (found.isEmpty() ? misses : hits).increment();
    return found;
  }

  /** Returns the number of reads that were served from memory. */
  public long hits() {
    return hits.sum();
  }

  /** Returns the number of reads that had to go to the database. */
  public long misses() {
    return misses.sum();
  }

  /** Returns the memory that is allocated for records. */
  public long bytes() {
    return bytes.get();
  }

  /** The locations of a queue's newest messages, in a ring buffer. Thread-safe. */
  private static final class Window {
    private @Nullable Slab[] slabs = new Slab[4];
    private int[] slabOffsets = new int[4];
    private int head;
    private int size;
    private long first;

    /** Adds a message. If there is a gap, the earlier messages are evicted. */
    private synchronized void add(long offset, RecordLocation recordLocation) {
      if (offset != first + size) {
        while (size > 0) {
          removeFirst();
        }
        first = offset;
      }
      if (size == slabOffsets.length) {
        grow();
      }
      slabs[index(size)] = recordLocation.slab;
      slabOffsets[index(size)] = recordLocation.at;
      size++;
    }

    /**
     * Evicts the messages in a slab, which are the window's first ones. Returns true if none
     * remain.
     */
    private synchronized boolean evict(Slab slab) {
      while (size > 0 && slabs[head] == slab) {
        removeFirst();
      }
      return size == 0;
    }

    private synchronized List<Message> read(long from, long before, ReadLimits limits) {
      long end = Math.min(Math.min(first + size, before), from + limits.maxMessages());
      if (from < first || from >= end) {
        return List.of();
      }
      List<Message> found = new ArrayList<>((int) (end - from));
      long bytes = 0;
      for (long offset = from; offset < end; offset++) {
        Message message = at((int) (offset - first));
        bytes += message.size();
        if (!found.isEmpty() && bytes > limits.maxBytes()) {
          break;
        }
        found.add(message);
      }
      return found;
    }

    private Message at(int number) {
      Slab slab = slabs[index(number)];
      if (slab == null) {
        throw new IllegalStateException("no message at offset " + (first + number));
      }
      return new RecordLocation(slab, slabOffsets[index(number)]).message();
    }

    private int index(int number) {
      return (head + number) % slabOffsets.length;
    }

    private void removeFirst() {
      slabs[head] = null;
      head = index(1);
      size--;
      first++;
    }

    private void grow() {
      @Nullable Slab[] moreSlabs = new Slab[2 * size];
      int[] moreOffsets = new int[2 * size];
      for (int i = 0; i < size; i++) {
        moreSlabs[i] = slabs[index(i)];
        moreOffsets[i] = slabOffsets[index(i)];
      }
      slabs = moreSlabs;
      slabOffsets = moreOffsets;
      head = 0;
    }
  }
}
