package io.escrowmq.broker.blocks;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * Reads blocks, and caches the most recent ones, because a consumer needs several pulls for one
 * block. Reads take no lock against rewrites: the data under a block id never changes, and a reader
 * that finds the block deleted looks up the replacement block. Thread-safe; reads the store.
 */
final class BlockReader {

  private static final int HEADER_PAGE_SIZE = 64;
  private static final long MAX_CACHE_BYTES =
      Math.min(16L << 20, Runtime.getRuntime().maxMemory() / 64);

  private final Tables tables;
  private final SequencedMap<Bytes, LoadedBlock> cache = new LinkedHashMap<>(16, 0.75f, true);
  private long cachedBytes;

  record LoadedBlock(BlockHeader header, List<Message> messages) {}

  BlockReader(Tables tables) {
    this.tables = tables;
  }

  /** Returns the header of the first block with a message at or after the offset. */
  Optional<BlockHeader> headerFrom(BlockQueue queue, long offset) {
    return headersFrom(queue, offset, 1).stream().findFirst();
  }

  /** Returns a page of headers, beginning with the header that {@link #headerFrom} returns. */
  List<BlockHeader> headersFrom(BlockQueue queue, long offset) {
    return headersFrom(queue, offset, HEADER_PAGE_SIZE);
  }

  private List<BlockHeader> headersFrom(BlockQueue queue, long offset, int limit) {
    Optional<Bytes> after =
        offset <= 0 ? Optional.empty() : Optional.of(BlockHeader.keyOf(queue, offset - 1));
    return tables.scan(BlockHeader.TABLE, BlockHeader.prefixOf(queue), after, limit).stream()
        .map(BlockHeader::decode)
        .toList();
  }

  /** Visits the headers from an offset on, for as long as the visitor returns true. */
  void visitHeaders(BlockQueue queue, long offset, Predicate<BlockHeader> visitor) {
    List<BlockHeader> page = headersFrom(queue, offset);
    while (!page.isEmpty() && page.stream().allMatch(visitor)) {
      page = headersFrom(queue, page.getLast().lastOffset() + 1);
    }
  }

  /** Returns the messages from an offset to the end of their block; empty after the last block. */
  List<Message> messagesFrom(BlockQueue queue, long offset) {
    Optional<BlockHeader> header = headerFrom(queue, offset);
    while (header.isPresent()) {
      Optional<List<Message>> messages = cached(queue, header.get());
      if (messages.isPresent()) {
        return messages.get().stream().dropWhile(it -> it.queueOffset() < offset).toList();
      }
      Optional<BlockHeader> replacement = headerFrom(queue, offset);
      if (replacement.equals(header)) {
        throw missing(queue, header.get());
      }
      header = replacement;
    }
    return List.of();
  }

  /**
   * Reads a block, bypassing the cache. Only the queue's {@link BlockWriter} may call this method,
   * because the block must not be rewritten concurrently.
   */
  List<Message> messagesOf(BlockQueue queue, BlockHeader header) {
    return load(queue, header).orElseThrow(() -> missing(queue, header));
  }

  /** Returns the offset after the last message in the blocks that was stored before the time. */
  long offsetAt(BlockQueue queue, long timeMs) {
    long low = queue.startOffset();
    long high = queue.endOffset();
    while (low < high) {
      long middle = (low + high) >>> 1;
      Optional<BlockHeader> header = headerFrom(queue, middle);
      if (header.isPresent() && header.get().lastTimeMs() < timeMs) {
        low = header.get().lastOffset() + 1;
      } else {
        high = Math.min(middle, header.map(BlockHeader::firstOffset).orElse(middle));
      }
    }
    return messagesFrom(queue, low).stream()
        .filter(it -> it.storeTimeMs() < timeMs)
        .mapToLong(it -> it.queueOffset() + 1)
        .max()
        .orElse(low);
  }

  private Optional<List<Message>> cached(BlockQueue queue, BlockHeader header) {
    Bytes key = BlockCodec.keyOf(queue, header.id(), 0);
    synchronized (cache) {
      LoadedBlock known = cache.get(key);
      if (known != null) {
        return Optional.of(known.messages());
      }
    }
    Optional<List<Message>> loaded = load(queue, header);
    synchronized (cache) {
      if (loaded.isPresent() && cache.put(key, new LoadedBlock(header, loaded.get())) == null) {
        cachedBytes += header.bytes();
      }
      while (cachedBytes > MAX_CACHE_BYTES) {
        cachedBytes -= cache.sequencedValues().removeFirst().header().bytes();
      }
    }
    return loaded;
  }

  private Optional<List<Message>> load(BlockQueue queue, BlockHeader header) {
    ByteWriter compressed = new ByteWriter();
    for (int part = 0; part < header.parts(); part++) {
      Optional<TableRow> row =
          tables.get(BlockCodec.TABLE, BlockCodec.keyOf(queue, header.id(), part));
      if (row.isEmpty()) {
        return Optional.empty();
      }
      compressed.raw(row.get().value().toArray());
    }
    return Optional.of(BlockCodec.decode(queue, header, compressed.toArray()));
  }

  private static StorageException missing(BlockQueue queue, BlockHeader header) {
    return BlockCodec.corrupt(
        queue, header, "a row of the table " + BlockCodec.TABLE + " is missing");
  }
}
