package io.escrowmq.streams.runtime;

/**
 * Identifies one of the values that a store keeps for a key, such as one window or one buffered
 * event. A key's values are sorted by these three numbers, whose meaning depends on the store
 * ({@code docs/internals/formats/streams.md}).
 *
 * @param group the kind of value within the store, from 0 to 127
 */
public record StateSlot(int group, long first, long second) implements Comparable<StateSlot> {
  /** The slot of a store that has one value per key. */
  public static final StateSlot ONLY = new StateSlot(0, 0, 0);

  static final StateSlot MIN = before(0, Long.MIN_VALUE);
  static final StateSlot MAX = after(Byte.MAX_VALUE, Long.MAX_VALUE);
  static final int BYTES = 1 + 2 * Long.BYTES;

  /** Returns a slot that sorts before all others with this group and first number. */
  public static StateSlot before(int group, long first) {
    return new StateSlot(group, first, Long.MIN_VALUE);
  }

  /** Returns a slot that sorts after all others with this group and first number. */
  public static StateSlot after(int group, long first) {
    return new StateSlot(group, first, Long.MAX_VALUE);
  }

  @Override
  public int compareTo(StateSlot other) {
    if (group != other.group) {
      return Integer.compare(group, other.group);
    }
    return first != other.first
        ? Long.compare(first, other.first)
        : Long.compare(second, other.second);
  }
}
