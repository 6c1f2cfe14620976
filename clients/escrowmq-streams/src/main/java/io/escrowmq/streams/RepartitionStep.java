package io.escrowmq.streams;

import io.escrowmq.streams.internal.LosslessFormat;
import io.escrowmq.streams.internal.LostFieldDetector;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StateStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The builder of a step that repartitions events by key. It collects the downstream steps while the
 * topology is defined.
 */
final class RepartitionStep<V> {
  /** Stands for a null key. The bytes are random and not text, so no real key equals them. */
  private static final byte[] NULL_KEY =
      HexFormat.of().parseHex("00ff7c1e9b52d4a8036fe1c7b9402d85");

  /**
   * An event whose input message has at most this size is repartitioned as the message's original
   * bytes. A larger event is encoded again, because the decoded value may contain only a small part
   * of the input.
   */
  private static final int MAX_REUSED_BYTES = 4 << 10;

  private final String name;
  private final Format<V> values;
  private final List<CompiledTopology.Upstream> upstream;
  private final String table;
  private final List<CompiledTopology.Sink<V>> next = new ArrayList<>();
  private final Set<StateStore> stores = new LinkedHashSet<>();
  private final Set<String> tables = new LinkedHashSet<>();
  private final LostFieldDetector lostFields;
  private int joins;

  /**
   * An event that has been serialized with the step's format.
   *
   * @param decoded the result of decoding the bytes, if it is known
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Encoded(byte[] bytes, @Nullable Object decoded) {}

  /**
   * Creates the step. {@code table} is the topic if the events are the messages of a table,
   * otherwise empty.
   */
  RepartitionStep(
      String name, Format<V> values, List<CompiledTopology.Upstream> upstream, String table) {
    this.name = name;
    this.values = values;
    this.upstream = new ArrayList<>(upstream);
    this.lostFields = new LostFieldDetector(name);
    this.table = table;
  }

  String name() {
    return name;
  }

  Format<V> values() {
    return values;
  }

  List<CompiledTopology.Upstream> upstream() {
    return upstream;
  }

  /** Adds a downstream step that uses a store. */
  void follow(StateStore store, CompiledTopology.Sink<V> sink) {
    stores.add(store);
    next.add(sink);
  }

  /**
   * Adds a downstream step that is a join. A null key is accepted only if all downstream steps are
   * joins.
   */
  void followWithJoin(StateStore store, CompiledTopology.Sink<V> sink) {
    joins++;
    follow(store, sink);
  }

  /** Declares a further store that the step's events access. */
  void use(StateStore store) {
    stores.add(store);
  }

  /** Changes the time by which the results of an upstream store may lag its watermark. */
  void setDelay(String store, long delayMs) {
    upstream.replaceAll(it ->
        it.topic().isEmpty() && it.watermark().equals(store)
            ? new CompiledTopology.Upstream("", store, delayMs)
            : it);
  }

  /**
   * Sends an event to the partition of its key. Unless the format is lossless, the step receives
   * the event as decoded from its bytes, so the result is the same whether the event goes through a
   * queue or stays in memory.
   *
   * @param input the bytes from which this step's format decoded the event, if they are known
   */
  void send(byte @Nullable [] key, V value, byte @Nullable [] input, ProcessingContext context) {
    if (key == null && (joins == 0 || joins < next.size())) {
      throw new IllegalArgumentException(
          "the key of "
              + name
              + " is null, which only joins accept; filter such events, or give them a key");
    }
    context.repartition(
        name,
        new StateKey(key == null ? NULL_KEY : key),
        values instanceof LosslessFormat format && format.preserves(value)
            ? value
            : encoded(value, input));
  }

  private Encoded encoded(V value, byte @Nullable [] input) {
    boolean reused = input != null && input.length <= MAX_REUSED_BYTES;
    byte[] bytes = input != null && reused ? input : values.encode(value);
    if (!reused) {
      lostFields.check(value, () -> StandardFormats.decoded(values, bytes));
    }
    return new Encoded(bytes, reused ? value : null);
  }

  static boolean hasNullKey(ProcessingContext context) {
    return Arrays.equals(context.key().bytes(), NULL_KEY);
  }

  @SuppressWarnings("unchecked") // the step receives only the values that were repartitioned to it
  private V received(Object event) {
    if (event instanceof Encoded encoded) {
      return encoded.decoded() != null
          ? (V) encoded.decoded()
          : StandardFormats.decoded(values, encoded.bytes());
    }
    return (V) event;
  }

  /**
   * Declares that this step joins with the table of another step. If that table is read from a
   * topic, this step processes an event only after all table messages that arrived before the
   * event.
   */
  void waitFor(RepartitionStep<?> other) {
    if (!other.table.isEmpty()) {
      tables.add(other.name);
    }
  }

  /**
   * Returns the executable form of the step. {@code timed} is true if any step waits for this
   * step's watermark.
   */
  CompiledTopology.Repartition compile(boolean timed) {
    CompiledTopology.Codec codec =
        new CompiledTopology.Codec() {
          @Override
          public byte[] encode(Object value) {
            return value instanceof Encoded encoded
                ? encoded.bytes()
                : values.encode(received(value));
          }

          @Override
          public Object decode(byte[] bytes) {
            return StandardFormats.decoded(values, bytes);
          }
        };
    CompiledTopology.Sink<Object> sink =
        (value, context) -> {
          V event = received(value);
          for (int i = 0; i < next.size(); i++) {
            next.get(i).accept(event, context);
          }
        };
    return new CompiledTopology.Repartition(
        name, codec, sink, List.copyOf(stores), upstream, timed, table, List.copyOf(tables));
  }
}
