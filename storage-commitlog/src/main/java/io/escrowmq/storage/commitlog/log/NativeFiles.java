package io.escrowmq.storage.commitlog.log;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.IntPredicate;

/**
 * The Linux system calls for files that the JDK does not offer. Each method returns false on other
 * systems and if the call fails, and the caller then falls back to portable code. Thread-safe.
 */
final class NativeFiles {

  private static final boolean SUPPORTED =
      "Linux".equals(System.getProperty("os.name")) && ADDRESS.byteSize() == Long.BYTES;

  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = 0x80000;
  private static final int POSIX_FADV_DONTNEED = 4;
  private static final int MIN_PAGE_BYTES = 4096;

  private NativeFiles() {}

  /** Reserves the blocks of a file up to the length without writing them (fallocate(2)). */
  static boolean allocate(Path file, long lengthBytes) {
    return withDescriptor(file, fd -> call(Libc.FALLOCATE, fd, 0, 0L, lengthBytes) == 0);
  }

  /**
   * Removes a synced file from the page cache. Returns true only if no page is left: the kernel
   * keeps a page that a socket or a mapping still refers to.
   */
  static boolean evict(Path file) throws IOException {
    if (!withDescriptor(file, fd -> call(Libc.FADVISE, fd, 0L, 0L, POSIX_FADV_DONTNEED) == 0)) {
      return false;
    }
    try (Arena arena = Arena.ofConfined();
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      long size = channel.size();
      MemorySegment mapping = channel.map(FileChannel.MapMode.READ_ONLY, 0, size, arena);
      MemorySegment resident = arena.allocate(Math.ceilDiv(size, MIN_PAGE_BYTES));
      return call(Libc.MINCORE, mapping, size, resident) == 0 && noneResident(resident);
    }
  }

  private static boolean noneResident(MemorySegment pages) {
    for (long i = 0; i < pages.byteSize(); i++) {
      if ((pages.get(JAVA_BYTE, i) & 1) != 0) {
        return false;
      }
    }
    return true;
  }

  private static boolean withDescriptor(Path file, IntPredicate action) {
    if (!SUPPORTED) {
      return false;
    }
    Charset encoding =
        Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"), Charset.defaultCharset());
    int fd;
    try (Arena arena = Arena.ofConfined()) {
      byte[] name = (file.toAbsolutePath() + "\0").getBytes(encoding);
      fd = call(Libc.OPEN, arena.allocateFrom(JAVA_BYTE, name), O_RDWR | O_CLOEXEC);
    }
    if (fd < 0) {
      return false;
    }
    try {
      return action.test(fd);
    } finally {
      int _ = call(Libc.CLOSE, fd);
    }
  }

  private static int call(MethodHandle function, Object... arguments) {
    try {
      return (int) function.invokeWithArguments(arguments);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("a C function threw a checked exception", e);
    }
  }

  /** The functions of the C library, which are linked at their first use. */
  private static final class Libc {
    static final MethodHandle OPEN = link("open", ADDRESS, JAVA_INT);
    static final MethodHandle CLOSE = link("close", JAVA_INT);
    static final MethodHandle FALLOCATE =
        link("fallocate", JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG);
    static final MethodHandle FADVISE =
        link("posix_fadvise", JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
    static final MethodHandle MINCORE = link("mincore", ADDRESS, JAVA_LONG, ADDRESS);

    private Libc() {}

    @SuppressWarnings("restricted") // the server runs with native access, as RocksDB requires
    private static MethodHandle link(String name, MemoryLayout... parameters) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(
          linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, parameters));
    }
  }
}
