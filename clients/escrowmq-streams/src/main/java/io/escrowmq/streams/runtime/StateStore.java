package io.escrowmq.streams.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.stream.coordinator.ReadState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A named state store, and the encoding of its row keys ({@code
 * docs/internals/formats/streams.md}). A store has either one value per key, or several values per
 * key that are identified by a {@link StateSlot}. In the second case, each key also has one timer,
 * which is set to the key's earliest due action, such as closing a window.
 */
public final class StateStore {
  /** The due time when nothing is due. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final byte VALUE = '=';
  private static final byte SLOT = ':';
  private static final byte TIMER = '@';
  private static final byte SEGMENT = '#';

  private final String name;
  private final byte[] nameBytes;
  private final @Nullable ToLongFunction<KeyState> due;
  private volatile boolean hasChangelog;

  private StateStore(String name, @Nullable ToLongFunction<KeyState> due) {
    this.name = name;
    this.nameBytes = name.getBytes(UTF_8);
    this.due = due;
  }

  public static StateStore ofValues(String name) {
    return new StateStore(name, null);
  }

  /**
   * Creates a store with slots.
   *
   * @param due returns the watermark at which a key's next action is due. Timers are stored by this
   *     time, so the function must never change for a store. The result may depend on which slots
   *     exist, but not on their values
   */
  public static StateStore ofSlots(String name, ToLongFunction<KeyState> due) {
    return new StateStore(name, due);
  }

  /**
   * Gives this store a {@link StateChangelog}. The store must have timers, and cannot be queried.
   */
  public void enableChangelog() {
    hasChangelog = true;
  }

  boolean hasChangelog() {
    return hasChangelog;
  }

  public String name() {
    return name;
  }

  public boolean hasSlots() {
    return due != null;
  }

  /**
   * Returns the order of keys in the store's rows: by their bytes, or in a store with slots, by
   * length and then by bytes.
   */
  public Comparator<StateKey> keyOrder() {
    return hasSlots()
        ? Comparator.<StateKey>comparingInt(it -> it.bytes().length).thenComparing(it -> it)
        : Comparator.naturalOrder();
  }

  long due(KeyState state) {
    return due == null ? NEVER : due.applyAsLong(state);
  }

  /** Returns the key prefix of all values of a partition. */
  byte[] prefix(int partition) {
    return begin(partition, hasSlots() ? SLOT : VALUE, 0).array();
  }

  /** Returns the range of all values of a key. */
  ReadState.Range range(int partition, StateKey key) {
    return hasSlots()
        ? rangeOf(slots(partition, key, 0).array())
        : ReadState.Range.only(row(partition, key, StateSlot.ONLY));
  }

  /** Returns the range of all rows with a prefix. */
  static ReadState.Range rangeOf(byte[] prefix) {
    return new ReadState.Range(prefix, new byte[0], ReadState.MAX_ROWS);
  }

  byte[] row(int partition, StateKey key, StateSlot slot) {
    if (!hasSlots()) {
      return begin(partition, VALUE, key.bytes().length).put(key.bytes()).array();
    }
    return slots(partition, key, StateSlot.BYTES)
        .put((byte) slot.group())
        .putLong(sortable(slot.first()))
        .putLong(sortable(slot.second()))
        .array();
  }

  StateKey keyOf(byte[] row) {
    int from = nameBytes.length + 2 + (hasSlots() ? Short.BYTES : 0);
    return new StateKey(
        Arrays.copyOfRange(row, from, row.length - (hasSlots() ? StateSlot.BYTES : 0)));
  }

  StateSlot slotOf(byte[] row) {
    if (!hasSlots()) {
      return StateSlot.ONLY;
    }
    ByteBuffer in = ByteBuffer.wrap(row, row.length - StateSlot.BYTES, StateSlot.BYTES);
    return new StateSlot(in.get(), sortable(in.getLong()), sortable(in.getLong()));
  }

  byte[] segmentPrefix(int partition) {
    return begin(partition, SEGMENT, 0).array();
  }

  byte[] segmentRow(int partition, long number) {
    return begin(partition, SEGMENT, Long.BYTES).putLong(number).array();
  }

  long segmentOf(byte[] row) {
    return ByteBuffer.wrap(row).getLong(nameBytes.length + 2);
  }

  byte[] timerPrefix(int partition) {
    return begin(partition, TIMER, 0).array();
  }

  byte[] timerRow(int partition, TimerCache.Timer timer) {
    byte[] key = timer.key().bytes();
    return begin(partition, TIMER, Long.BYTES + key.length)
        .putLong(sortable(timer.dueMs()))
        .put(key)
        .array();
  }

  TimerCache.Timer timerOf(byte[] row) {
    int at = nameBytes.length + 2;
    return new TimerCache.Timer(
        sortable(ByteBuffer.wrap(row).getLong(at)),
        new StateKey(Arrays.copyOfRange(row, at + Long.BYTES, row.length)));
  }

  private ByteBuffer slots(int partition, StateKey key, int more) {
    byte[] bytes = key.bytes();
    return begin(partition, SLOT, Short.BYTES + bytes.length + more)
        .putShort((short) bytes.length)
        .put(bytes);
  }

  private ByteBuffer begin(int partition, byte kind, int more) {
    return ByteBuffer.allocate(nameBytes.length + 2 + more)
        .put((byte) partition)
        .put(nameBytes)
        .put(kind);
  }

  /**
   * Flips the sign bit, so that negative numbers sort first in byte order. The function is its own
   * inverse.
   */
  private static long sortable(long number) {
    return number ^ Long.MIN_VALUE;
  }
}
