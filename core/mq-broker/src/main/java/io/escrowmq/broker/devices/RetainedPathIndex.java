package io.escrowmq.broker.devices;

import io.escrowmq.spi.protocol.DevicePaths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The paths that have a retained message, sorted and in memory. Each block of paths, and each path,
 * has a Bloom filter of its levels, so a search with wildcards skips most blocks and paths that do
 * not match. Not thread-safe.
 */
final class RetainedPathIndex {
  private static final int BLOCK_SIZE = 256;
  private static final int BITS_PER_LEVEL = 4;
  private static final int BLOCK_FILTER_BITS = 4_096;

  /** The blocks by the lowest path that they may contain. The first block is never removed. */
  private final NavigableMap<String, Block> blocks = new TreeMap<>(Map.of("", new Block()));

  /** The state of one path. */
  static final class PathEntry {
    final String path;

    /** The user against whose limit the path counts; empty for none. */
    final String owner;

    /**
     * The highest number of rows that a message of the path has had in addition to its first row.
     */
    int parts;

    int putsInFlight;

    /** The number of puts that have begun. */
    int puts;

    /** Whether the path must be looked up in the store once no put is in flight. */
    boolean needsVerification;

    boolean removed;

    /** The monotonic time from which the message may have expired. */
    long expiryCheckMs = Long.MAX_VALUE;

    PathEntry(String path, String owner) {
      this.path = path;
      this.owner = owner;
    }
  }

  private static final class Block {
    private final List<PathEntry> entries = new ArrayList<>();
    private final long[] signatures = new long[BLOCK_SIZE];

    /** The Bloom filter of all entries, which may also have the bits of removed entries. */
    private final BitSet levels = new BitSet(BLOCK_FILTER_BITS);

    private int removals;
    private @Nullable Block next;

    void addLevels(long[] hashes) {
      for (long hash : hashes) {
        levels.set(firstBit(hash));
        levels.set(secondBit(hash));
      }
    }

    boolean mayHaveLevels(long[] hashes) {
      for (long hash : hashes) {
        if (!levels.get(firstBit(hash)) || !levels.get(secondBit(hash))) {
          return false;
        }
      }
      return true;
    }

    private static int firstBit(long hash) {
      return (int) (hash >>> 28) & (BLOCK_FILTER_BITS - 1);
    }

    private static int secondBit(long hash) {
      return (int) (hash >>> 16) & (BLOCK_FILTER_BITS - 1);
    }

    void rebuildLevels() {
      levels.clear();
      removals = 0;
      for (PathEntry entry : entries) {
        addLevels(hashesOf(entry.path));
      }
    }

    /** Returns the number of this block's entries that sort before the given path. */
    int rank(String path) {
      int low = 0;
      int high = entries.size();
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (entries.get(middle).path.compareTo(path) < 0) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }
  }

  private Map.Entry<String, Block> blockOf(String path) {
    return Objects.requireNonNull(blocks.floorEntry(path));
  }

  @Nullable PathEntry find(String path) {
    Block block = blockOf(path).getValue();
    int at = block.rank(path);
    return at < block.entries.size() && block.entries.get(at).path.equals(path)
        ? block.entries.get(at)
        : null;
  }

  /** Adds an entry whose path is not in the index. */
  void add(PathEntry entry) {
    Block block = blockOf(entry.path).getValue();
    int at = block.rank(entry.path);
    System.arraycopy(block.signatures, at, block.signatures, at + 1, block.entries.size() - at);
    long[] hashes = hashesOf(entry.path);
    block.signatures[at] = signatureOf(hashes);
    block.addLevels(hashes);
    block.entries.add(at, entry);
    if (block.entries.size() == BLOCK_SIZE) {
      Block upper = new Block();
      blocks.put(block.entries.get(BLOCK_SIZE / 2).path, upper);
      move(block, BLOCK_SIZE / 2, upper);
      block.rebuildLevels();
      upper.next = block.next;
      block.next = upper;
    }
  }

  /** Removes an entry that is in the index. */
  void remove(PathEntry entry) {
    Map.Entry<String, Block> found = blockOf(entry.path);
    Block block = found.getValue();
    int at = block.rank(entry.path);
    block.entries.remove(at);
    System.arraycopy(block.signatures, at + 1, block.signatures, at, block.entries.size() - at);
    // Merges small blocks, so that the memory stays proportional to the number of paths.
    Map.Entry<String, Block> lower = blocks.lowerEntry(found.getKey());
    if (lower != null
        && block.entries.size() < BLOCK_SIZE / 4
        && lower.getValue().entries.size() + block.entries.size() < BLOCK_SIZE) {
      move(block, 0, lower.getValue());
      lower.getValue().next = block.next;
      blocks.remove(found.getKey());
    } else if (++block.removals == BLOCK_SIZE / 2) {
      block.rebuildLevels();
    }
  }

  private static void move(Block source, int from, Block target) {
    List<PathEntry> moved = source.entries.subList(from, source.entries.size());
    System.arraycopy(
        source.signatures, from, target.signatures, target.entries.size(), moved.size());
    target.entries.addAll(moved);
    moved.clear();
    target.rebuildLevels();
  }

  /**
   * Returns the entries after the given path, from the first block that has any. The result is
   * empty only if the index has no later path.
   */
  List<PathEntry> blockAfter(String path) {
    String start = path + '\0';
    for (Block block = blockOf(start).getValue(); block != null; block = block.next) {
      int at = block.rank(start);
      if (at < block.entries.size()) {
        return List.copyOf(block.entries.subList(at, block.entries.size()));
      }
    }
    return List.of();
  }

  /** Returns up to {@code limit} entries that match the filter and sort after {@code after}. */
  List<PathEntry> matching(String filter, String after, int limit) {
    String literal = DevicePaths.literalOf(filter);
    if (literal.equals(filter)) {
      PathEntry exact = find(filter);
      return exact != null && after.compareTo(filter) < 0 ? List.of(exact) : List.of();
    }
    // The prefix has no final slash, because "a/#" also matches "a".
    String prefix = literal.substring(0, Math.max(0, literal.length() - 1));
    String start = after.compareTo(prefix) < 0 ? prefix : after + '\0';
    return scan(filter, prefix, start, limit);
  }

  /**
   * Returns up to {@code limit} entries that match the filter, searching the paths that begin with
   * {@code prefix}, from {@code start} on.
   */
  private List<PathEntry> scan(String filter, String prefix, String start, int limit) {
    long[] hashes = hashesOf(filter);
    List<PathEntry> found = new ArrayList<>();
    Block first = blockOf(start).getValue();
    // No path contains U+FFFF, so this string sorts after all paths with the prefix. If the start
    // is beyond those paths, only the first block is searched.
    String last = prefix + Character.MAX_VALUE;
    Block end = start.compareTo(last) < 0 ? blockOf(last).getValue().next : first.next;
    for (Block block = first;
        block != null && block != end && found.size() < limit;
        block = block.next) {
      if (block.mayHaveLevels(hashes)) {
        collect(block, block == first ? block.rank(start) : 0, filter, signatureOf(hashes), found);
      }
    }
    return found.subList(0, Math.min(limit, found.size()));
  }

  private static void collect(
      Block block, int from, String filter, long wanted, List<PathEntry> found) {
    long[] signatures = block.signatures;
    int size = block.entries.size();
    // Comparing the filter's literal suffix rejects most false positives of the Bloom filter
    // without splitting their paths into levels.
    String suffix =
        filter.endsWith(DevicePaths.ALL)
            ? ""
            : filter.substring(filter.lastIndexOf(DevicePaths.ONE) + 1);
    for (int at = from; at < size; at++) {
      if ((signatures[at] & wanted) == wanted
          && block.entries.get(at).path.endsWith(suffix)
          && DevicePaths.matches(filter, block.entries.get(at).path)) {
        found.add(block.entries.get(at));
      }
    }
  }

  /**
   * Returns one hash for each level that is not a wildcard, and one for the number of levels. If a
   * filter matches a path, the path's hashes include all hashes of the filter.
   */
  private static long[] hashesOf(String text) {
    List<String> levels = DevicePaths.levels(text);
    long[] hashes = new long[levels.size() + 1];
    int count = 0;
    for (int depth = 0; depth < levels.size(); depth++) {
      String level = levels.get(depth);
      if (!level.equals(DevicePaths.ONE) && !level.equals(DevicePaths.ALL)) {
        hashes[count++] = mix(level.hashCode(), depth + 1);
      }
    }
    if (!levels.getLast().equals(DevicePaths.ALL)) {
      hashes[count++] = mix(0, -levels.size());
    }
    return Arrays.copyOf(hashes, count);
  }

  private static long mix(int hash, int depth) {
    long mixed = (((long) depth << Integer.SIZE) + hash) * 0x9E37_79B9_7F4A_7C15L;
    return (mixed ^ (mixed >>> Integer.SIZE)) * 0x9E37_79B9_7F4A_7C15L;
  }

  /** Returns the 64-bit Bloom filter of a path or filter. */
  private static long signatureOf(long[] hashes) {
    long bits = 0;
    for (long hash : hashes) {
      for (int i = 1; i <= BITS_PER_LEVEL; i++) {
        bits |= 1L << ((hash >>> (Long.SIZE - 6 * i)) & (Long.SIZE - 1));
      }
    }
    return bits;
  }
}
