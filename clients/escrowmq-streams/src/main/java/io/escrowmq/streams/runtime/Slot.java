package io.escrowmq.streams.runtime;

/**
 * The place of a value in the state of a key. Slots are sorted by their three numbers.
 *
 * @param group 0 to 127
 */
public record Slot(int group, long first, long second) implements Comparable<Slot> {
  /** Of a store with one value for each key. */
  public static final Slot ONLY = new Slot(0, 0, 0);

  static final int BYTES = 1 + 2 * Long.BYTES;

  /** Before all others of the group with this first number. */
  public static Slot before(int group, long first) {
    return new Slot(group, first, Long.MIN_VALUE);
  }

  /** Behind them. */
  public static Slot behind(int group, long first) {
    return new Slot(group, first, Long.MAX_VALUE);
  }

  @Override
  public int compareTo(Slot other) {
    if (group != other.group) {
      return Integer.compare(group, other.group);
    }
    return first != other.first
        ? Long.compare(first, other.first)
        : Long.compare(second, other.second);
  }
}
