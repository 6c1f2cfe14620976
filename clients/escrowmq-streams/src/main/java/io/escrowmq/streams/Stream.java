package io.escrowmq.streams;

import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Events, one after the other. Several steps may follow the same stream; each gets all events. */
public sealed interface Stream<V> permits StreamNode {
  /**
   * Says when each event happened; without it, that is when its message was sent. It has to come
   * before {@link #keyBy}, and be the same for all events of a topic that get there.
   */
  Stream<V> timestamps(Function<V, Instant> time);

  Stream<V> filter(Predicate<V> test);

  /** A result of null fails the event. */
  <R> Stream<R> map(Function<V, R> change, Format<R> values);

  <R> Stream<R> flatMap(Function<V, List<R>> change, Format<R> values);

  /** Each event goes to the stream of the first test that it passes; the last one gets the rest. */
  List<Stream<V>> branch(List<Predicate<V>> tests);

  /** The events of both, in the format of this one. */
  Stream<V> merge(Stream<V> other);

  /**
   * Brings events with equal keys together. Those of one queue keep their order.
   *
   * @param name as that of an application; unique in the topology, and the same in later versions
   * @param key 1 to 512 bytes when it is encoded; null fails the event
   */
  <K> Keyed<K, V> keyBy(String name, Function<V, K> key, Format<K> keys);

  /** Sends each event as a message, with its key as the ordering key and its event time. */
  void to(String topic);
}
