package io.escrowmq.broker.layouts;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A Bloom filter of the hold ids of idempotency keys, which are hashes already. Each page covers
 * its share of the ids by itself, so pages of different builds can be combined. A page has the
 * number of bits that an id sets, and then the bits. An empty page rules nothing out. Immutable.
 */
final class KeyFilter {

  static final int PAGES = 16;

  /** One of 100,000 new keys is then mistaken for a known one. */
  private static final int BYTES_PER_KEY = 3;

  private static final int MAX_BITS_SET = 16;
  private static final int MIN_PAGE_BYTES = 32;

  /** With more keys, the filter would mistake most new keys for known ones. */
  private static final int MAX_KEYS_PER_BYTE = 4;

  private final List<byte[]> pages;

  private KeyFilter(List<byte[]> pages) {
    this.pages = pages;
  }

  static KeyFilter of(List<Bytes> pages) {
    return new KeyFilter(pages.stream().map(Bytes::toArray).toList());
  }

  /** Reads the ids twice: to size the filter, and to fill it. */
  static KeyFilter build(Supplier<Stream<HoldId>> ids, int maxBytes) {
    long maxKeys = (long) maxBytes * MAX_KEYS_PER_BYTE;
    long keys = ids.get().limit(maxKeys).count();
    if (keys == maxKeys) {
      return new KeyFilter(IntStream.range(0, PAGES).mapToObj(_ -> new byte[0]).toList());
    }
    int pageBytes = MIN_PAGE_BYTES + (int) (Math.min(maxBytes, keys * BYTES_PER_KEY) / PAGES);
    double bitsPerKey = (double) Byte.SIZE * pageBytes * PAGES / (keys + 1);
    List<byte[]> pages = new ArrayList<>();
    for (int i = 0; i < PAGES; i++) {
      pages.add(new byte[1 + pageBytes]);
      pages.getLast()[0] = (byte) Math.clamp(Math.round(bitsPerKey * Math.log(2)), 1, MAX_BITS_SET);
    }
    KeyFilter filter = new KeyFilter(pages);
    ids.get().forEach(filter::add);
    return filter;
  }

  private void add(HoldId id) {
    byte[] page = pageOf(id);
    bitsOf(id, page).forEach(bit -> page[1 + bit / Byte.SIZE] |= (byte) (1 << (bit % Byte.SIZE)));
  }

  boolean mayContain(HoldId id) {
    byte[] page = pageOf(id);
    return page.length < 2
        || bitsOf(id, page)
            .allMatch(bit -> (page[1 + bit / Byte.SIZE] & (1 << (bit % Byte.SIZE))) != 0);
  }

  Bytes page(int number) {
    return Bytes.wrap(pages.get(number));
  }

  private byte[] pageOf(HoldId id) {
    return pages.get(Math.floorMod(id.high(), PAGES));
  }

  private static IntStream bitsOf(HoldId id, byte[] page) {
    int bits = (page.length - 1) * Byte.SIZE;
    return IntStream.range(0, page[0])
        .map(i ->
            (int) (((id.low() + i * (id.high() << 1)) >>> Integer.SIZE) * bits >>> Integer.SIZE));
  }
}
