package io.escrowmq.storage.commitlog.log;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;

/**
 * The newest bytes of the log, in a circular buffer whose blocks are aligned like those of the
 * files. One thread appends. Readers take no lock: they copy, and then check that the writer has
 * not reused the memory meanwhile.
 */
final class TailCache {

  /** The unit of direct writes. Segments begin and end at multiples of it. */
  static final int BLOCK_BYTES = 4096;

  private final MemorySegment memory;
  private final long capacity;
  private volatile long start;
  private volatile long end;

  /** Creates an empty cache; the capacity is a multiple of {@link #BLOCK_BYTES}. */
  TailCache(long capacityBytes) {
    this.capacity = capacityBytes;
    this.memory = Arena.ofAuto().allocate(capacityBytes, BLOCK_BYTES);
  }

  /** Returns the log position after the cached bytes. */
  long end() {
    return end;
  }

  boolean contains(long position) {
    return position >= start && position < end;
  }

  /** Copies a range. Returns false if the range is not completely in the cache. */
  boolean read(long position, byte[] target, int at, int length) {
    if (position < start || position + length > end) {
      return false;
    }
    long offset = position % capacity;
    int first = (int) Math.min(length, capacity - offset);
    MemorySegment.copy(memory, ValueLayout.JAVA_BYTE, offset, target, at, first);
    MemorySegment.copy(memory, ValueLayout.JAVA_BYTE, 0, target, at + first, length - first);
    VarHandle.acquireFence();
    return position >= start;
  }

  /**
   * Moves the end of the cache to the start of a block. A short gap after the cached bytes, which
   * is the unused end of a segment and the header of the next, is filled with zeros. For any other
   * move, the cache is emptied.
   */
  void skipTo(long block) {
    if (start == end || block < end || block - end > capacity / 2) {
      start = block;
      end = block;
    }
    for (long at = end; at < block; at = end) {
      long length = Math.min(block - at, capacity - at % capacity);
      claim(length).fill((byte) 0);
      end = at + length;
    }
  }

  /**
   * Appends as many of the remaining bytes as fit before the buffer wraps around.
   *
   * @return the blocks that contain the new bytes, with zeros after them
   */
  ByteBuffer append(ByteBuffer source) {
    long position = end;
    int length = (int) Math.min(source.remaining(), capacity - position % capacity);
    long blocksEnd = (position + length + BLOCK_BYTES - 1) & -BLOCK_BYTES;
    MemorySegment target = claim(blocksEnd - position);
    MemorySegment.copy(MemorySegment.ofBuffer(source), 0, target, 0, length);
    target.asSlice(length).fill((byte) 0);
    source.position(source.position() + length);
    end = position + length;
    long blocksStart = position & -BLOCK_BYTES;
    return memory.asSlice(blocksStart % capacity, blocksEnd - blocksStart).asByteBuffer();
  }

  /**
   * Returns the memory for the next {@code length} bytes of the log. The oldest cached bytes are
   * invalidated first if they occupy that memory, so that readers notice the reuse.
   */
  private MemorySegment claim(long length) {
    start = Math.max(start, end + length - capacity);
    VarHandle.storeStoreFence();
    return memory.asSlice(end % capacity, length);
  }
}
