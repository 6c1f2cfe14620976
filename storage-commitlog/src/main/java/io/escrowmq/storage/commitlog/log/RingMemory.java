package io.escrowmq.storage.commitlog.log;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/**
 * Allocates the zeroed memory of a ring buffer. Large rings use calloc(3), whose pages take
 * physical memory only once they are used. An {@code Arena} would write the zeros itself, and so
 * occupy all pages at once.
 */
@SuppressWarnings("restricted") // The server runs with native access.
final class RingMemory {

  private static final int PAGE_BYTES = 4096;

  /**
   * The smallest ring that is allocated with calloc. For a smaller ring, linking the C library
   * would cost more than it saves. Smaller rings come from the arena and count against the JVM's
   * direct memory limit, which is low if the heap is small.
   */
  static final int MIN_LAZY_BYTES = 8 << 20;

  private RingMemory() {}

  /** Returns page-aligned memory that lives as long as the arena. */
  static MemorySegment allocate(int bytes, Arena arena) {
    if (bytes < MIN_LAZY_BYTES) {
      return arena.allocate(bytes, PAGE_BYTES);
    }
    long paddedBytes = (long) bytes + PAGE_BYTES;
    MemorySegment block = calloc(paddedBytes);
    if (block.address() == 0) {
      throw new OutOfMemoryError("cannot allocate " + bytes + " bytes for the ring buffer");
    }
    return block
        .reinterpret(paddedBytes, arena, RingMemory::free)
        .asSlice(-block.address() & (PAGE_BYTES - 1), bytes);
  }

  private static MemorySegment calloc(long bytes) {
    try {
      return (MemorySegment) Libc.CALLOC.invokeExact(1L, bytes);
    } catch (Throwable e) {
      throw new IllegalStateException("calling calloc failed", e);
    }
  }

  private static void free(MemorySegment block) {
    try {
      Libc.FREE.invokeExact(block);
    } catch (Throwable e) {
      throw new IllegalStateException("calling free failed", e);
    }
  }

  private static final class Libc {
    static final MethodHandle CALLOC =
        link("calloc", FunctionDescriptor.of(ADDRESS, JAVA_LONG, JAVA_LONG));
    static final MethodHandle FREE = link("free", FunctionDescriptor.ofVoid(ADDRESS));

    private static MethodHandle link(String name, FunctionDescriptor descriptor) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), descriptor);
    }
  }
}
