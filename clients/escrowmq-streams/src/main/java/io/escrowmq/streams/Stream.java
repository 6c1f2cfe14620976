package io.escrowmq.streams;

import java.time.Instant;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A sequence of events. Several steps may follow the same stream, and each receives all events. */
public sealed interface Stream<V> permits StreamNode {
  /**
   * Assigns the event time. By default, the event time is the time at which the message was sent.
   * This step must come before {@link #keyBy}, and all events of a topic that reach a {@code keyBy}
   * must get their time from the same step.
   */
  Stream<V> timestamps(Function<V, Instant> time);

  /**
   * Changes the event time without advancing a watermark. Unlike {@link #timestamps}, this step may
   * follow any step. An event whose time is moved back may be late for the following steps.
   */
  Stream<V> withEventTime(Function<V, Instant> time);

  /**
   * Applies {@link OnPoison#SKIP} and {@link OnPoison#DEAD_LETTER} to each value of this stream,
   * instead of to the event or timer that produced the value. If a step between this one and the
   * next {@link #keyBy} fails for a value, the state and the other results of that event or timer
   * are kept. This step must come after a {@code keyBy}.
   *
   * @param name identifies this step in its dead letters, which resume here when they are resent;
   *     follows the rules of {@link #keyBy}
   * @param deadLetters the format of the dead letters' bodies
   */
  Stream<V> isolateFailures(String name, Format<V> deadLetters);

  Stream<V> filter(Predicate<V> test);

  /**
   * Calls an action for each event, for example to log it. Like every function, the action may be
   * called more than once for an event.
   */
  Stream<V> peek(Consumer<V> action);

  /** Transforms each event. A null result fails the event. */
  <R> Stream<R> map(Function<V, R> change, Format<R> values);

  /** Like {@link #map}, but the function also receives the event time. */
  <R> Stream<R> mapWithTime(BiFunction<V, Instant, R> change, Format<R> values);

  <R> Stream<R> flatMap(Function<V, List<R>> change, Format<R> values);

  /**
   * Splits the stream. Each event goes to the stream of the first test that it passes; an
   * additional last stream receives the remaining events.
   */
  List<Stream<V>> branch(List<Predicate<V>> tests);

  /** Returns the events of both streams, in the format of this stream. */
  Stream<V> merge(Stream<V> other);

  /**
   * Repartitions the events, so that equal keys are processed together. Events from the same queue
   * keep their order. Later steps see each event as this stream's format decodes it.
   *
   * @param name the step's name, which follows the rules for application names, must be unique in
   *     the topology, and must stay the same in later versions
   * @param key returns the key, which may have at most 512 bytes when encoded. A null key matches
   *     nothing in a join, and fails the event if any other step follows
   */
  <K> Keyed<K, V> keyBy(String name, Function<V, @Nullable K> key, Format<K> keys);

  /**
   * Sends each event to a topic as a message, with its key as the ordering key and with its event
   * time. A stream in the format {@link Format#message} also sends the metadata of its events.
   */
  void to(String topic);
}
