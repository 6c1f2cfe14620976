package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates many events into one result. The accumulator is a byte array that is stored unchanged
 * ({@code docs/internals/formats/streams.md}).
 *
 * @param kind the name of the aggregate, such as {@code count}. It is part of the store's state
 *     signature, which brokers store and compare at each start, so it must never change
 * @param merge merges partial accumulators given in event-time order; null if they cannot be merged
 */
record Aggregator<V, R>(
    String kind,
    Adder<V> adder,
    @Nullable Function<List<byte[]>, byte[]> merge,
    Function<byte[], R> result,
    Format<R> format) {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** Adds an event to the accumulator, which is null for the first event. */
  interface Adder<V> {
    byte[] add(byte @Nullable [] accumulator, V value, long timeMs);
  }

  static <V> Aggregator<V, Long> sum(String kind, ToLongFunction<V> number) {
    return new Aggregator<>(
        kind,
        (accumulator, value, timeMs) ->
            bytes(
                Math.addExact(
                    accumulator == null ? 0 : number(accumulator), number.applyAsLong(value))),
        parts -> bytes(parts.stream().mapToLong(Aggregator::number).reduce(0, Math::addExact)),
        Aggregator::number,
        StandardFormats.LONGS);
  }

  private static byte[] bytes(long number) {
    byte[] bytes = new byte[Long.BYTES];
    LONG.set(bytes, 0, number);
    return bytes;
  }

  private static long number(byte[] bytes) {
    return (long) LONG.get(bytes, 0);
  }

  static <V> Aggregator<V, Double> average(ToDoubleFunction<V> number) {
    Function<V, byte[]> single = value -> bytes(1, number.applyAsDouble(value));
    BinaryOperator<byte[]> plus =
        (one, other) -> bytes(number(one) + number(other), total(one) + total(other));
    return new Aggregator<>(
        "average",
        (accumulator, value, timeMs) ->
            accumulator == null
                ? single.apply(value)
                : plus.apply(accumulator, single.apply(value)),
        parts -> parts.stream().reduce(plus).orElseThrow(),
        it -> total(it) / (double) number(it),
        StandardFormats.DOUBLES);
  }

  private static byte[] bytes(long count, double total) {
    if (!Double.isFinite(total)) {
      throw new IllegalArgumentException("the sum for an average must be finite, but is " + total);
    }
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(count).putDouble(total).array();
  }

  private static double total(byte[] bytes) {
    return ByteBuffer.wrap(bytes).getDouble(Long.BYTES);
  }

  static <V> Aggregator<V, V> reduce(String kind, BinaryOperator<V> combine, Format<V> values) {
    Function<byte[], V> read = bytes -> StandardFormats.decoded(values, bytes);
    BinaryOperator<V> checked =
        (one, other) ->
            StandardFormats.requirePresent(combine.apply(one, other), "the result of " + kind);
    return new Aggregator<>(
        kind,
        (accumulator, value, timeMs) ->
            values.encode(
                accumulator == null ? value : checked.apply(read.apply(accumulator), value)),
        parts -> values.encode(parts.stream().map(read).reduce(checked).orElseThrow()),
        read,
        values);
  }

  static <V> Aggregator<V, V> latest(Format<V> values) {
    return new Aggregator<>(
        "latest",
        (accumulator, value, timeMs) -> values.encode(value),
        null,
        bytes -> StandardFormats.decoded(values, bytes),
        values);
  }

  static <V, A> Aggregator<V, A> aggregate(A first, BiFunction<A, V, A> add, Format<A> values) {
    // The initial accumulator is decoded anew for each key, because add may modify its argument.
    byte[] initial = values.encode(first);
    Function<byte[], A> read = bytes -> StandardFormats.decoded(values, bytes);
    Adder<V> adder =
        (accumulator, value, timeMs) ->
            values.encode(
                StandardFormats.requirePresent(
                    add.apply(read.apply(accumulator == null ? initial : accumulator), value),
                    "the result of aggregate"));
    return new Aggregator<>("aggregate", adder, null, read, values);
  }

  static <V, A> Aggregator<V, A> aggregate(
      A first, BiFunction<A, V, A> add, BinaryOperator<A> merge, Format<A> values) {
    Aggregator<V, A> adding = aggregate(first, add, values);
    return new Aggregator<>(
        "merging aggregate",
        adding.adder(),
        reduce("merge", merge, values).merge(),
        adding.result(),
        values);
  }

  /**
   * Returns an aggregator for session and trailing windows, which merge partial accumulators. If
   * this aggregator has no merge function, the returned one collects the events themselves, and
   * aggregates them when the result is read.
   */
  Aggregator<V, R> mergeable(Format<V> events) {
    if (merge != null) {
      return this;
    }
    return new Aggregator<>(
        kind,
        (accumulator, value, timeMs) ->
            new ByteWriter(64)
                .raw(accumulator == null ? new byte[0] : accumulator)
                .number(timeMs)
                .bytes(events.encode(value))
                .toArray(),
        parts -> {
          ByteWriter all = new ByteWriter(256);
          parts.forEach(all::raw);
          return all.toArray();
        },
        kept -> aggregateStoredEvents(kept, events),
        format);
  }

  private R aggregateStoredEvents(byte[] kept, Format<V> events) {
    List<Map.Entry<Long, byte[]>> all = new ArrayList<>();
    for (ByteReader in = new ByteReader(kept); in.hasMore(); ) {
      all.add(Map.entry(in.number(), in.bytes()));
    }
    all.sort(Map.Entry.comparingByKey());
    byte[] accumulator = null;
    for (Map.Entry<Long, byte[]> event : all) {
      accumulator =
          adder.add(accumulator, StandardFormats.decoded(events, event.getValue()), event.getKey());
    }
    return result.apply(requireNonNull(accumulator));
  }

  byte[] merged(Collection<byte[]> parts) {
    return requireNonNull(merge).apply(List.copyOf(parts));
  }
}
