package io.escrowmq.spi.storage.testkit.contract;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/** The Linux system calls that a power cut needs and that Java does not offer. Thread-safe. */
@SuppressWarnings("restricted")
final class SystemCalls {

  private static final int O_RDONLY = 0;

  /** {@code EXT4_IOC_SHUTDOWN}: stops the file system immediately, as if its device were lost. */
  private static final long SHUTDOWN = 0x8004587DL;

  /** The flag for {@code SHUTDOWN} that stops the file system without flushing its journal. */
  private static final int NO_LOG_FLUSH = 2;

  /** {@code SYNC_FILE_RANGE_WRITE}: starts writing dirty pages without waiting for completion. */
  private static final int WRITE_OUT = 2;

  private static final MethodHandle OPEN = handle("open", ValueLayout.ADDRESS, JAVA_INT);
  private static final MethodHandle CLOSE = handle("close", JAVA_INT);
  private static final MethodHandle SYNCFS = handle("syncfs", JAVA_INT);
  private static final MethodHandle SYNC_FILE_RANGE =
      handle("sync_file_range", JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
  private static final MethodHandle IOCTL =
      Linker.nativeLinker()
          .downcallHandle(
              address("ioctl"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ValueLayout.ADDRESS),
              Linker.Option.firstVariadicArg(2));

  private SystemCalls() {}

  /**
   * Shuts down the ext4 file system. All further writes and syncs fail, and data that has not
   * reached the device is lost.
   */
  static void shutDown(Path anyFile) throws IOException {
    withFile(
        anyFile,
        file -> {
          try (Arena arena = Arena.ofConfined()) {
            MemorySegment how = arena.allocateFrom(JAVA_INT, NO_LOG_FLUSH);
            return (int) IOCTL.invokeExact(file, SHUTDOWN, how);
          }
        });
  }

  /** Makes the kernel write back a range of the file, as the kernel may do at any time. */
  static void writeOut(Path file, long offset, long bytes) throws IOException {
    withFile(file, open -> (int) SYNC_FILE_RANGE.invokeExact(open, offset, bytes, WRITE_OUT));
  }

  /** Syncs the whole file system, as the kernel does periodically. */
  static void syncFileSystem(Path anyFile) throws IOException {
    withFile(anyFile, file -> (int) SYNCFS.invokeExact(file));
  }

  private interface Call {
    int on(int file) throws Throwable;
  }

  private static void withFile(Path path, Call call) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      int file = (int) OPEN.invokeExact(arena.allocateFrom(path.toString()), O_RDONLY);
      if (file < 0) {
        throw new IOException("cannot open " + path);
      }
      try {
        if (call.on(file) < 0) {
          throw new IOException("a system call on " + path + " failed");
        }
      } finally {
        int _ = (int) CLOSE.invokeExact(file);
      }
    } catch (IOException | RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new AssertionError("unexpected exception from a system call", e);
    }
  }

  /** Returns a handle for a native function that returns an int. */
  private static MethodHandle handle(String name, MemoryLayout... arguments) {
    return Linker.nativeLinker()
        .downcallHandle(address(name), FunctionDescriptor.of(JAVA_INT, arguments));
  }

  private static MemorySegment address(String name) {
    return Linker.nativeLinker().defaultLookup().findOrThrow(name);
  }
}
