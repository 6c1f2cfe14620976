package io.escrowmq.archive.format;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads the parts of one object with range requests, and verifies their checksums. Every failure is
 * an {@link ArchiveException}. Thread-safe; blocks.
 */
public record ObjectReader(Bucket bucket, StoredObject object) {

  /**
   * The number of bytes that are first read from the end of an object. The index of a typical
   * object fits, so reading the index takes one request.
   */
  private static final int TAIL_GUESS_BYTES = 64 << 10;

  private static final int DIGEST_RANGE_BYTES = 4 << 20;

  public ObjectIndex index() {
    long size = object.sizeBytes();
    if (size < ObjectIndex.FOOTER_BYTES || size > ObjectIndex.MAX_OBJECT_BYTES) {
      throw ArchiveException.damaged(object.name(), "has an impossible size", null);
    }
    byte[] guess = tail((int) Math.min(size, TAIL_GUESS_BYTES));
    int needed = decoding(() -> ObjectIndex.tailBytes(guess, size));
    byte[] tail = needed <= guess.length ? guess : tail(needed);
    ObjectIndex index = decoding(() -> ObjectIndex.decode(tail, tail.length - needed));
    if (!index.name().equals(object.name())) {
      throw ArchiveException.damaged(object.name(), "was replaced by another object", null);
    }
    return index;
  }

  /** Returns the index, or empty if the object is damaged or not in the archive's format. */
  public Optional<ObjectIndex> indexIfIntact() {
    try {
      return Optional.of(index());
    } catch (ArchiveException e) {
      e.throwUnlessDamage();
      return Optional.empty();
    }
  }

  private byte[] tail(int length) {
    return bucket.get(object, object.sizeBytes() - length, length);
  }

  /** Returns the stored bytes of adjacent blocks. */
  public byte[] fetch(List<BlockEntry> blocks) {
    int from = blocks.getFirst().position();
    return bucket.get(object, from, blocks.getLast().endPosition() - from);
  }

  /** Decodes the block that starts at {@code from} in fetched bytes. */
  public MessageBlock decode(BlockEntry block, byte[] fetched, int from) {
    return decoding(() -> MessageBlock.decode(block, fetched, from));
  }

  public MessageBlock block(BlockEntry block) {
    return decode(block, fetch(List.of(block)), 0);
  }

  /** Returns the blocks that may have a message with this key or unique id, in index order. */
  public List<BlockEntry> blocksWithKey(ObjectIndex index, String key) {
    return blocksWithKey(index, key, this::keyPage);
  }

  /**
   * Like {@link #blocksWithKey(ObjectIndex, String)}, with a cache for the results of {@link
   * #keyPage}.
   */
  public List<BlockEntry> blocksWithKey(
      ObjectIndex index, String key, Function<ObjectIndex.KeyPage, byte[]> pages) {
    long hash = new KeyTable().hash(key);
    SortedSet<Integer> numbers = new TreeSet<>();
    for (ObjectIndex.KeyPage page : index.keyPages()) {
      if (page.firstHash() <= hash && hash <= page.lastHash()) {
        ByteBuffer entries = ByteBuffer.wrap(pages.apply(page));
        while (entries.hasRemaining()) {
          long entry = entries.getLong();
          if (entry >> KeyTable.BLOCK_BITS == hash) {
            numbers.add((int) entry & KeyTable.BLOCK_MASK);
          }
        }
      }
    }
    return decoding(() -> numbers.stream().map(index.blocks()::get).toList());
  }

  /** Reads and verifies a page of the key table. */
  public byte[] keyPage(ObjectIndex.KeyPage page) {
    byte[] bytes = bucket.get(object, page.position(), page.entries() * Long.BYTES);
    if (ObjectChecksums.crc32c(bytes, 0, bytes.length) != page.crc()) {
      throw ArchiveException.damaged(object.name(), "has a damaged key table", null);
    }
    return bytes;
  }

  /** Reads the whole object and returns its digest. */
  public Bytes sha256() {
    MessageDigest digest = HashFunctions.newSha256();
    for (long from = 0; from < object.sizeBytes(); from += DIGEST_RANGE_BYTES) {
      digest.update(
          bucket.get(object, from, (int) Math.min(DIGEST_RANGE_BYTES, object.sizeBytes() - from)));
    }
    return Bytes.wrap(digest.digest());
  }

  private <T> T decoding(Supplier<T> decoder) {
    try {
      return decoder.get();
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw ArchiveException.damaged(object.name(), "is unreadable: " + e.getMessage(), e);
    }
  }
}
