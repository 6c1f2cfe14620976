package io.escrowmq.storage.commitlog.log;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free off-heap ring buffer that carries frames from any number of writers to one reader, in
 * claim order.
 *
 * <p>A writer claims space, fills it and publishes an entry. The reader takes the published entries
 * in order, and releases the space once the bytes are written. The entry is stored with release
 * semantics, so a reader that sees the entry also sees the frame's bytes. Every claim must be
 * published, because all later claims wait for it.
 *
 * @param <T> the descriptor of a frame
 */
public final class FrameRingBuffer<T> {

  /** Claim result: the ring is currently full. */
  public static final long NO_ROOM = -1;

  /** Claim result: the ring was closed. */
  public static final long CLOSED = -2;

  private static final long CLOSED_BIT = Long.MIN_VALUE;

  private final ByteBuffer memory;
  private final int capacity;
  private final T padding;
  private final AtomicReferenceArray<@Nullable T> slots;
  private final AtomicLong tail = new AtomicLong();
  private final AtomicLong released = new AtomicLong();
  private long head;

  /**
   * Creates an empty ring. The garbage collector frees the ring's memory. An {@code Arena} that can
   * be closed explicitly would count every access, and several threads would contend on that
   * counter.
   *
   * @param capacityBytes a power of two, 1 MiB to 1 GiB
   * @param padding the entry that marks the unused end of the ring
   */
  public FrameRingBuffer(int capacityBytes, T padding) {
    this(capacityBytes, padding, Arena.ofAuto());
  }

  /** Creates an empty ring in the given arena; the capacity may be as small as 4 KiB. */
  public FrameRingBuffer(int capacityBytes, T padding, Arena arena) {
    if (Integer.bitCount(capacityBytes) != 1 || capacityBytes < 1 << 12) {
      throw new IllegalArgumentException("ring size must be a power of two: " + capacityBytes);
    }
    this.capacity = capacityBytes;
    this.padding = padding;
    this.memory = RingMemory.allocate(capacityBytes, arena).asByteBuffer();
    this.slots = new AtomicReferenceArray<>(capacityBytes / FrameLayout.ALIGNMENT);
  }

  /** Returns the maximum size of a claim, which is an eighth of the ring. */
  public int maxClaimBytes() {
    return capacity / 8;
  }

  /**
   * Claims contiguous space.
   *
   * @param bytes a multiple of {@link FrameLayout#ALIGNMENT}, at most {@link #maxClaimBytes()}
   * @return the claim's position, {@link #NO_ROOM} or {@link #CLOSED}
   */
  public long claim(int bytes) {
    while (true) {
      long from = tail.get();
      if (from < 0) {
        return CLOSED;
      }
      int offset = offset(from);
      int pad = offset + bytes > capacity ? capacity - offset : 0;
      long to = from + pad + bytes;
      if (to - released.get() > capacity) {
        return NO_ROOM;
      }
      if (tail.compareAndSet(from, to)) {
        if (pad > 0) {
          slots.setRelease(slot(from), padding);
        }
        return from + pad;
      }
      Thread.onSpinWait();
    }
  }

  /** Publishes a filled claim to the reader. */
  public void publish(long position, T entry) {
    slots.setRelease(slot(position), entry);
  }

  /**
   * Returns a new buffer over the ring's whole memory. {@link #offset} converts a ring position to
   * an index in that buffer.
   */
  public ByteBuffer view() {
    return memory.duplicate();
  }

  /** Converts a ring position, which only grows, to an index in the ring's memory. */
  public int offset(long position) {
    return (int) (position & capacity - 1);
  }

  /** Returns the next published entry, or null. Padding is skipped. Reader thread only. */
  @SuppressWarnings("ReferenceEquality") // there is one padding entry
  public @Nullable T peek() {
    T entry = slots.getAcquire(slot(head));
    if (entry == padding) {
      slots.setPlain(slot(head), null);
      head += capacity - offset(head);
      entry = slots.getAcquire(slot(head));
    }
    return entry;
  }

  /** Returns the position of the entry that {@link #peek()} returned. Reader thread only. */
  public long head() {
    return head;
  }

  /** Advances past the entry that {@link #peek()} returned. Reader thread only. */
  public void advance(int bytes) {
    slots.setPlain(slot(head), null);
    head += bytes;
  }

  /**
   * Releases the space before the position to the writers. One thread at a time, with increasing
   * positions.
   */
  public void release(long position) {
    released.setRelease(position);
  }

  /** Returns the position up to which space has been claimed; all later claims lie after it. */
  public long claimed() {
    return tail.get() & ~CLOSED_BIT;
  }

  /** Returns the number of bytes that are claimed and not yet released. */
  public long usedBytes() {
    return claimed() - released.get();
  }

  /** Rejects further claims; earlier claims may still be published. */
  public void stopClaims() {
    tail.getAndUpdate(position -> position | CLOSED_BIT);
  }

  /** Returns whether the ring is closed and all claims have been taken. Reader thread only. */
  public boolean isDrained() {
    return tail.get() == (head | CLOSED_BIT);
  }

  private int slot(long position) {
    return offset(position) / FrameLayout.ALIGNMENT;
  }
}
