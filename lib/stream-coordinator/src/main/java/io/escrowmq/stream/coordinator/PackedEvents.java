package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * Consecutive events of a queue, as the bytes in which they travel: a backlog of objects would keep
 * the collector busy. Immutable.
 */
public final class PackedEvents {

  public static final PackedEvents NONE = new PackedEvents(new byte[0], new int[0]);

  private final byte[] bytes;

  /** Where each event ends. */
  private final int[] ends;

  /** Packs events one by one. Not thread-safe. */
  public static final class Packer {
    private final ByteWriter out;
    private final int[] ends;
    private int count;

    /** For exactly so many events. */
    public Packer(int events, int expectedBytes) {
      out = new ByteWriter(expectedBytes);
      ends = new int[events];
    }

    public void add(ReadEvents.Event event) {
      event.write(out);
      ends[count++] = out.size();
    }

    public PackedEvents pack() {
      return new PackedEvents(out.toArray(), ends);
    }
  }

  private PackedEvents(byte[] bytes, int[] ends) {
    this.bytes = bytes;
    this.ends = ends;
  }

  public static PackedEvents of(List<ReadEvents.Event> events) {
    Packer packer = new Packer(events.size(), 64 * events.size());
    events.forEach(packer::add);
    return packer.pack();
  }

  /** The events of all, one after the other. */
  public static PackedEvents join(List<PackedEvents> parts) {
    if (parts.size() == 1) {
      return parts.get(0);
    }
    byte[] bytes = new byte[parts.stream().mapToInt(it -> it.bytes.length).sum()];
    int[] ends = new int[parts.stream().mapToInt(PackedEvents::count).sum()];
    int at = 0;
    int count = 0;
    for (PackedEvents part : parts) {
      System.arraycopy(part.bytes, 0, bytes, at, part.bytes.length);
      for (int end : part.ends) {
        ends[count++] = at + end;
      }
      at += part.bytes.length;
    }
    return new PackedEvents(bytes, ends);
  }

  public int count() {
    return ends.length;
  }

  /** What they take of the heap, and at most of an answer. */
  public int sizeBytes() {
    return bytes.length + Integer.BYTES * ends.length;
  }

  /** A new object each time. */
  public ReadEvents.Event get(int index) {
    int from = index == 0 ? 0 : ends[index - 1];
    return ReadEvents.Event.read(new ByteReader(bytes, from, ends[index]));
  }

  /** The length of each, then the bytes of all. */
  void write(ByteWriter out) {
    out.number(ends.length);
    for (int i = 0; i < ends.length; i++) {
      out.number(ends[i] - (i == 0 ? 0 : ends[i - 1]));
    }
    out.raw(bytes);
  }

  static PackedEvents read(ByteReader in) {
    int[] ends = new int[in.between(0, Math.min(in.remaining(), ReadEvents.MOST_EVENTS))];
    int end = 0;
    for (int i = 0; i < ends.length; i++) {
      end += in.between(1, in.remaining() - end);
      ends[i] = end;
    }
    return ends.length == 0 ? NONE : new PackedEvents(in.raw(end), ends);
  }
}
