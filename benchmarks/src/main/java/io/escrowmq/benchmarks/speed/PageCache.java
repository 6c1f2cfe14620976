package io.escrowmq.benchmarks.speed;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Flushes and evicts files in Linux's page cache. Unlike {@code drop_caches}, an eviction affects
 * no other file.
 */
final class PageCache {

  private static final int O_RDONLY = 0;
  private static final int POSIX_FADV_DONTNEED = 4;
  private static final long MADV_PAGEOUT = 21;
  private static final long SYS_PIDFD_OPEN = 434;
  private static final long SYS_PROCESS_MADVISE = 440;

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
  private static final MethodHandle SYNCFS =
      function("syncfs", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final MethodHandle SYSCALL =
      function(
          "syscall",
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
          Linker.Option.firstVariadicArg(1));
  private static final MethodHandle CLOSE =
      function("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private PageCache() {}

  @SuppressWarnings("restricted")
  private static MethodHandle function(
      String name, FunctionDescriptor signature, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature, options);
  }

  /** Writes all dirty pages of a directory's file system to the device. */
  static void flush(Path directory) throws IOException {
    boolean flushed;
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = (int) OPEN.invokeExact(arena.allocateFrom(directory.toString()), O_RDONLY);
      flushed = (int) SYNCFS.invokeExact(descriptor) == 0;
      int _ = (int) CLOSE.invokeExact(descriptor);
    } catch (Throwable e) {
      throw new IOException("cannot call syncfs for " + directory, e);
    }
    if (!flushed) {
      throw new IOException("cannot sync the file system of " + directory);
    }
  }

  /**
   * Evicts a broker's files. Pages that the broker has mapped stay cached unless this process has
   * {@code CAP_SYS_NICE}, so the caller must check that its reads reach the device.
   */
  static void evict(MeasuredBroker broker) throws IOException {
    String directory = broker.directory().toRealPath() + "/";
    for (ProcessHandle server : broker.processes()) {
      for (String mapping : Files.readAllLines(Path.of("/proc/" + server.pid(), "maps"))) {
        if (mapping.contains(" r--s ") && mapping.contains(directory)) {
          String[] range = mapping.split("[- ]", 3);
          pageOut(server.pid(), Long.parseLong(range[0], 16), Long.parseLong(range[1], 16));
        }
      }
    }
    evictDirectory(broker.directory());
  }

  private static void pageOut(long pid, long startAddress, long endAddress) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long process = (long) SYSCALL.invokeExact(SYS_PIDFD_OPEN, pid, 0L, 0L, 0L, 0L);
      long range = arena.allocateFrom(JAVA_LONG, startAddress, endAddress - startAddress).address();
      long _ =
          (long) SYSCALL.invokeExact(SYS_PROCESS_MADVISE, process, range, 1L, MADV_PAGEOUT, 0L);
      int _ = (int) CLOSE.invokeExact((int) process);
    } catch (Throwable e) {
      throw new IOException("cannot call process_madvise for process " + pid, e);
    }
  }

  private static void evictDirectory(Path directory) throws IOException {
    File[] entries = directory.toFile().listFiles();
    for (File entry : entries == null ? new File[0] : entries) {
      if (entry.isDirectory()) {
        evictDirectory(entry.toPath());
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
