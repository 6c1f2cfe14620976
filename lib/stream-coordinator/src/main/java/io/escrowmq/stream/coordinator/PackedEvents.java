package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * Consecutive stream events of one queue, serialized in one byte array. Events are decoded only on
 * access, because a large backlog of objects would burden the garbage collector. Immutable.
 */
public final class PackedEvents {

  public static final PackedEvents NONE = new PackedEvents(new byte[0], new int[0]);

  private final byte[] bytes;

  /** The end position of each event. */
  private final int[] ends;

  /** Packs events one by one. Not thread-safe. */
  public static final class Packer {
    private final ByteWriter out;
    private final int[] ends;
    private int count;

    /** Creates a packer for exactly the given number of events. */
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

  /** Concatenates the events of all parts. */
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

  /**
   * Returns the heap size of the events, which is also an upper bound on their size in a response.
   */
  public int sizeBytes() {
    return bytes.length + Integer.BYTES * ends.length;
  }

  /** Decodes an event. Each call creates a new object. */
  public ReadEvents.Event get(int index) {
    int from = index == 0 ? 0 : ends[index - 1];
    return ReadEvents.Event.read(new ByteReader(bytes, from, ends[index]));
  }

  /** Writes the length of each event, then the bytes of all events. */
  void write(ByteWriter out) {
    out.number(ends.length);
    for (int i = 0; i < ends.length; i++) {
      out.number(ends[i] - (i == 0 ? 0 : ends[i - 1]));
    }
    out.raw(bytes);
  }

  static PackedEvents read(ByteReader in) {
    int[] ends = new int[in.between(0, Math.min(in.remaining(), ReadEvents.MAX_EVENTS))];
    int end = 0;
    for (int i = 0; i < ends.length; i++) {
      end += in.between(1, in.remaining() - end);
      ends[i] = end;
    }
    return ends.length == 0 ? NONE : new PackedEvents(in.raw(end), ends);
  }
}
