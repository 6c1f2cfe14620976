package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.Key;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Work;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A stream, which forwards each event to its downstream steps.
 */
final class StreamNode<V> implements Stream<V>, Program.Sink<V> {
  private final Graph graph;
  private final Node node;
  private final Format<V> format;
  private final Timing timing;
  private final List<Program.Sink<V>> next = new ArrayList<>();

  StreamNode(Graph graph, Node node, Format<V> format, Timing timing) {
    this.graph = graph;
    this.node = node;
    this.format = requireNonNull(format, "the format");
    this.timing = timing;
  }

  @Override
  public void accept(V value, Work work) {
    V present = Formats.present(value, "the result of a function");
    for (int i = 0; i < next.size(); i++) {
      next.get(i).accept(present, work);
    }
  }

  private <R> StreamNode<R> then(String label, Format<R> values) {
    return new StreamNode<>(graph, graph.node(label, node), values, timing);
  }

  @Override
  public Stream<V> timestamps(Function<V, Instant> time) {
    Node step = graph.node("timestamps", node);
    StreamNode<V> timed = new StreamNode<>(graph, step, format, timing.setBy(step));
    Program.Sink<V> telling =
        (value, work) -> {
          if (graph.isClock(work.topic(), step)) {
            work.tellTime();
          }
          timed.accept(value, work);
        };
    next.add((value, work) ->
        work.at(
            Formats.present(time.apply(value), "the time of an event").toEpochMilli(),
            value,
            telling));
    return timed;
  }

  @Override
  public Stream<V> filter(Predicate<V> test) {
    StreamNode<V> passed = then("filter", format);
    next.add((value, work) -> {
      if (test.test(value)) {
        passed.accept(value, work);
      }
    });
    return passed;
  }

  @Override
  public <R> Stream<R> map(Function<V, R> change, Format<R> values) {
    StreamNode<R> changed = then("map", values);
    next.add((value, work) -> changed.accept(change.apply(value), work));
    return changed;
  }

  @Override
  public <R> Stream<R> flatMap(Function<V, List<R>> change, Format<R> values) {
    StreamNode<R> changed = then("flat map", values);
    next.add((value, work) ->
        Formats.present(change.apply(value), "the result of flatMap")
            .forEach(it -> changed.accept(it, work)));
    return changed;
  }

  @Override
  public List<Stream<V>> branch(List<Predicate<V>> tests) {
    List<Predicate<V>> all = List.copyOf(tests);
    List<StreamNode<V>> branches = new ArrayList<>();
    for (int i = 0; i <= all.size(); i++) {
      branches.add(then(i < all.size() ? "branch " + (i + 1) : "the rest", format));
    }
    next.add((value, work) -> {
      int first = 0;
      while (first < all.size() && !all.get(first).test(value)) {
        first++;
      }
      branches.get(first).accept(value, work);
    });
    return List.copyOf(branches);
  }

  @Override
  public Stream<V> merge(Stream<V> other) {
    StreamNode<V> second = (StreamNode<V>) other;
    graph.requireOwn(second.graph);
    StreamNode<V> both =
        new StreamNode<>(
            graph, graph.node("merge", node, second.node), format, timing.and(second.timing));
    next.add(both);
    second.next.add(both);
    return both;
  }

  @Override
  public <K> Keyed<K, V> keyBy(String name, Function<V, K> key, Format<K> keys) {
    Partitioning<V> step = new Partitioning<>(name, format, timing.upstream(), "");
    graph.add(step, "keys");
    graph.keyed(timing);
    KeyedNode<K, V> keyed =
        new KeyedNode<>(
            graph, graph.node("key by " + name, node), step, keys, KeyedNode.Lateness.USUAL);
    String what = "the key of " + name;
    next.add((value, work) ->
        work.handOver(name, new Key(keys.encode(Formats.present(key.apply(value), what))), value));
    return keyed;
  }

  @Override
  public void to(String topic) {
    graph.node("to " + graph.output(topic), node);
    next.add((value, work) -> work.send(topic, format.encode(value)));
  }
}
