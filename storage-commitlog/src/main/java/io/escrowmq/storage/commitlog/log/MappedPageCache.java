package io.escrowmq.storage.commitlog.log;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.escrowmq.storage.commitlog.coldread.PageCache;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Controls the page cache through the mappings of the segments, with madvise(2) on Linux. Elsewhere
 * a range is loaded by reading it, and is not dropped. A segment that is not mapped, as on a
 * simulated disk, counts as resident. Thread-safe.
 */
public record MappedPageCache(LogSegments segments) implements PageCache {

  private static final boolean LINUX = System.getProperty("os.name", "").equals("Linux");

  /**
   * The assumed page size. On a system with larger pages, madvise rejects some ranges; those ranges
   * are loaded by an ordinary read, and are not dropped from the cache.
   */
  private static final long PAGE_BYTES = 4096;

  private static final long HUGE_PAGE_BYTES = 2 << 20;
  private static final boolean HAS_HUGE_PAGES = hasHugePages();

  private static final int MADV_RANDOM = 1;
  private static final int MADV_WILLNEED = 3;
  private static final int MADV_HUGEPAGE = 14;

  /** Since Linux 5.4. */
  private static final int MADV_PAGEOUT = 21;

  /** Since Linux 5.14. */
  private static final int MADV_POPULATE_READ = 22;

  /** Visits the part of a range that lies in one segment; returns false to end the visit. */
  @FunctionalInterface
  private interface PartVisitor {
    boolean visit(LogSegment segment, long position, MemorySegment pages) throws IOException;
  }

  @Override
  public boolean isResident(long from, long to) throws IOException {
    return visit(from, to, (_, _, pages) -> pages.isLoaded());
  }

  @Override
  public void load(long from, long to) throws IOException {
    visit(
        from,
        to,
        (segment, position, pages) -> {
          if (HAS_HUGE_PAGES && pages.byteSize() >= HUGE_PAGE_BYTES) {
            loadHugePage(segment, position);
          }
          // WILLNEED reads exactly this range. A page fault alone would also read its neighbours.
          advise(pages, MADV_WILLNEED);
          if (!advise(pages, MADV_POPULATE_READ)) {
            // Fall back to an ordinary read. If madvise failed because of an I/O error, this read
            // reports the error.
            segment.readFully(ByteBuffer.allocate((int) pages.byteSize()), position);
          }
          return true;
        });
  }

  @Override
  public void drop(long from, long to) throws IOException {
    visit(from, to, (_, _, pages) -> advise(pages, MADV_PAGEOUT));
  }

  /**
   * Tries to load the first huge page of the file that starts at or after the position. That takes
   * a tenth of the processor time of small pages. A kernel or file system without huge pages loads
   * small pages or nothing. The advice applies to a temporary mapping, so that faults in the
   * readers' mapping stay small.
   */
  private static void loadHugePage(LogSegment segment, long position) throws IOException {
    long offset = (position - segment.base() + HUGE_PAGE_BYTES - 1) & -HUGE_PAGE_BYTES;
    if (segment.base() + offset + HUGE_PAGE_BYTES > segment.end()) {
      return;
    }
    // The file is opened anew, because Linux stops reading ahead after 100 faults on one
    // descriptor.
    try (Arena arena = Arena.ofConfined();
        FileChannel file = FileChannel.open(segment.path())) {
      MemorySegment page = file.map(FileChannel.MapMode.READ_ONLY, offset, HUGE_PAGE_BYTES, arena);
      // Without RANDOM, the kernel would also read the next huge page.
      if (advise(page, MADV_HUGEPAGE) && advise(page, MADV_RANDOM)) {
        advise(page.asSlice(0, PAGE_BYTES), MADV_POPULATE_READ);
      }
    } catch (NoSuchFileException expired) {
      // Retention has just deleted the file. The caller loads the range through its own mapping.
    }
  }

  /** Returns whether huge pages have the expected size. On ARM64, they can have 32 MB or more. */
  private static boolean hasHugePages() {
    try {
      Path size = Path.of("/sys/kernel/mm/transparent_hugepage/hpage_pmd_size");
      return Files.readString(size).strip().equals(Long.toString(HUGE_PAGE_BYTES));
    } catch (IOException unsupported) {
      return false;
    }
  }

  private boolean visit(long from, long to, PartVisitor visitor) throws IOException {
    long position = Math.max(from, segments.firstPosition());
    boolean more = true;
    while (more && position < to) {
      LogSegment segment = segments.at(position).orElse(null);
      if (segment == null || !segment.acquire()) {
        break;
      }
      long end = Math.min(to, segment.end());
      try {
        if (segment.isMapped(position)) {
          // Round down to a page boundary, because madvise requires an aligned address.
          long start = position - (position - segment.base()) % PAGE_BYTES;
          more = visitor.visit(segment, start, segment.mapped(start, Math.toIntExact(end - start)));
        }
      } finally {
        segment.release();
      }
      position = end;
    }
    return more;
  }

  /**
   * Calls madvise(2), and returns whether the call succeeded; false on systems other than Linux.
   */
  private static boolean advise(MemorySegment pages, int advice) {
    if (!LINUX) {
      return false;
    }
    try {
      return (int) Libc.MADVISE.invokeExact(pages, pages.byteSize(), advice) == 0;
    } catch (Throwable e) {
      throw new IllegalStateException("calling madvise failed", e);
    }
  }

  /**
   * Holds the madvise handle. Linking takes time, so this class defers it to the first cold read.
   */
  @SuppressWarnings("restricted") // The server runs with native access.
  private static final class Libc {
    static final MethodHandle MADVISE =
        Linker.nativeLinker()
            .downcallHandle(
                Linker.nativeLinker().defaultLookup().findOrThrow("madvise"),
                FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
  }
}
