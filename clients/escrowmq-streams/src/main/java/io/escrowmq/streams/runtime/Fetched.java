package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The events of one queue that are in memory, by their offsets. For one thread. */
final class Fetched {

  /** Of the objects around the events of one answer. */
  private static final int PACK_OVERHEAD_BYTES = 128;

  /** By the offsets of their first events. */
  private final NavigableMap<Long, PackedEvents> packs = new TreeMap<>();

  private long end;
  private long sizeBytes;

  /** The one that was used last: the next event is mostly there. */
  private PackedEvents current = PackedEvents.NONE;

  private long currentFirst;

  /** Without events; the first one will have this offset. */
  Fetched(long from) {
    end = from;
  }

  /** The offset behind the last one. */
  long end() {
    return end;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  void add(PackedEvents events) {
    if (events.count() > 0) {
      packs.put(end, events);
      end += events.count();
      sizeBytes += events.sizeBytes() + PACK_OVERHEAD_BYTES;
    }
  }

  ReadEvents.Event get(long offset) {
    if (offset < currentFirst || offset >= currentFirst + current.count()) {
      Map.Entry<Long, PackedEvents> pack = requireNonNull(packs.floorEntry(offset));
      currentFirst = pack.getKey();
      current = pack.getValue();
    }
    return current.get((int) (offset - currentFirst));
  }

  void dropBefore(long offset) {
    while (!packs.isEmpty() && packs.firstKey() + packs.firstEntry().getValue().count() <= offset) {
      sizeBytes -= packs.pollFirstEntry().getValue().sizeBytes() + PACK_OVERHEAD_BYTES;
      current = PackedEvents.NONE;
    }
  }
}
