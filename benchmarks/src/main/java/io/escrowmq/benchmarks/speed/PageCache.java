package io.escrowmq.benchmarks.speed;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/** Evicts files from Linux's page cache. Unlike {@code drop_caches}, this affects no other file. */
final class PageCache {

  private static final int O_RDONLY = 0;
  private static final int POSIX_FADV_DONTNEED = 4;

  private static final MethodHandle OPEN =
      function(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle FDATASYNC =
      function("fdatasync", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final MethodHandle FADVISE =
      function(
          "posix_fadvise",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final MethodHandle CLOSE =
      function("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private PageCache() {}

  @SuppressWarnings("restricted")
  private static MethodHandle function(
      String name, FunctionDescriptor signature, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature, options);
  }

  /**
   * Evicts all files below a directory. Pages that a process has mapped and touched stay cached.
   */
  static void evict(Path directory) throws IOException {
    File[] entries = directory.toFile().listFiles();
    for (File entry : entries == null ? new File[0] : entries) {
      if (entry.isDirectory()) {
        evict(entry.toPath());
      } else if (!evictFile(entry) && entry.exists()) {
        // Fail only if the file still exists, because a running server may delete a file at any
        // time.
        throw new IOException("cannot evict " + entry + " from the page cache");
      }
    }
  }

  private static boolean evictFile(File file) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = (int) OPEN.invokeExact(arena.allocateFrom(file.getPath()), O_RDONLY);
      if (descriptor < 0) {
        return false;
      }
      // Sync the file first, because the kernel evicts only clean pages.
      boolean evicted =
          (int) FDATASYNC.invokeExact(descriptor) == 0
              && (int) FADVISE.invokeExact(descriptor, 0L, 0L, POSIX_FADV_DONTNEED) == 0;
      return (int) CLOSE.invokeExact(descriptor) == 0 && evicted;
    } catch (Throwable e) {
      throw new IOException("cannot call posix_fadvise for " + file, e);
    }
  }
}
