package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.internal.EventTimeSource;
import io.escrowmq.streams.internal.TableJoinHooks.ContextFunction;
import io.escrowmq.streams.internal.TopologyNode;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.ProcessingContext;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A stream, which forwards each event to its downstream steps. */
final class StreamNode<V> implements Stream<V>, CompiledTopology.Sink<V> {
  private final TopologyGraph graph;
  private final TopologyNode node;
  private final Format<V> format;
  private final EventTimeSource eventTimeSource;
  private final List<Next<V>> next = new ArrayList<>();

  /** A downstream step. */
  private interface Next<V> {
    /**
     * Receives an event. {@code input} is the bytes from which the event was decoded, or null if a
     * function produced the event.
     */
    void accept(V value, byte @Nullable [] input, ProcessingContext context);
  }

  StreamNode(
      TopologyGraph graph, TopologyNode node, Format<V> format, EventTimeSource eventTimeSource) {
    this.graph = graph;
    this.node = node;
    this.format = requireNonNull(format, "the format");
    this.eventTimeSource = eventTimeSource;
  }

  @Override
  public void accept(V value, ProcessingContext context) {
    forward(value, null, context);
  }

  /**
   * Forwards an event.
   *
   * @param input the bytes from which this stream's format decoded the event; null if a function
   *     produced the event
   */
  void forward(V value, byte @Nullable [] input, ProcessingContext context) {
    V present = StandardFormats.requirePresent(value, "the result of a function");
    for (int i = 0; i < next.size(); i++) {
      next.get(i).accept(present, input, context);
    }
  }

  private <R> StreamNode<R> then(String label, Format<R> values) {
    return new StreamNode<>(graph, graph.node(label, node), values, eventTimeSource);
  }

  @Override
  public Stream<V> timestamps(Function<V, Instant> time) {
    TopologyNode step = graph.node("timestamps", node);
    graph.timestamped(eventTimeSource.setBy(step));
    StreamNode<V> timed = new StreamNode<>(graph, step, format, eventTimeSource.setBy(step));
    next.add((value, input, context) ->
        context.at(
            timeMs(time, value),
            value,
            (event, retimed) -> {
              if (graph.isTimestampStep(retimed.topic(), step)) {
                retimed.recordSourceTime();
              }
              timed.forward(event, input, retimed);
            }));
    return timed;
  }

  @Override
  public Stream<V> withEventTime(Function<V, Instant> time) {
    StreamNode<V> timed = then("with event time", format);
    next.add((value, input, context) -> context.at(timeMs(time, value), value, timed));
    return timed;
  }

  private long timeMs(Function<V, Instant> time, V value) {
    return StandardFormats.requirePresent(time.apply(value), "the time of an event").toEpochMilli();
  }

  @Override
  public Stream<V> isolateFailures(String name, Format<V> deadLetters) {
    if (!eventTimeSource.timestampSteps().isEmpty()) {
      throw new IllegalArgumentException(
          "isolateFailures() must be called after keyBy(): before that step, the input message is the dead letter");
    }
    StreamNode<V> isolated = then("isolate failures " + name, format);
    graph.addResendTarget(
        name,
        (body, context) -> isolated.accept(StandardFormats.decoded(deadLetters, body), context));
    Function<V, byte[]> encoder = deadLetters::encode;
    next.add((value, input, context) -> context.isolate(name, value, encoder, isolated));
    return isolated;
  }

  @Override
  public Stream<V> filter(Predicate<V> test) {
    StreamNode<V> passed = then("filter", format);
    next.add((value, input, context) -> {
      if (test.test(value)) {
        passed.forward(value, input, context);
      }
    });
    return passed;
  }

  @Override
  public Stream<V> peek(Consumer<V> action) {
    StreamNode<V> seen = then("peek", format);
    next.add((value, input, context) -> {
      action.accept(value);
      seen.forward(value, input, context);
    });
    return seen;
  }

  @Override
  public <R> Stream<R> map(Function<V, R> change, Format<R> values) {
    StreamNode<R> changed = then("map", values);
    next.add((value, input, context) -> changed.accept(change.apply(value), context));
    return changed;
  }

  @Override
  public <R> Stream<R> mapWithTime(BiFunction<V, Instant, R> change, Format<R> values) {
    StreamNode<R> changed = then("map with time", values);
    next.add((value, input, context) ->
        changed.accept(change.apply(value, Instant.ofEpochMilli(context.timeMs())), context));
    return changed;
  }

  @Override
  public <R> Stream<R> flatMap(Function<V, List<R>> change, Format<R> values) {
    StreamNode<R> changed = then("flat map", values);
    BiFunction<V, ProcessingContext, List<R>> function = ContextFunction.of(change);
    next.add((value, input, context) ->
        StandardFormats.requirePresent(function.apply(value, context), "the result of flatMap")
            .forEach(it -> changed.accept(it, context)));
    return changed;
  }

  @Override
  public List<Stream<V>> branch(List<Predicate<V>> tests) {
    List<Predicate<V>> all = List.copyOf(tests);
    List<StreamNode<V>> branches = new ArrayList<>();
    for (int i = 0; i <= all.size(); i++) {
      branches.add(then(i < all.size() ? "branch " + (i + 1) : "the rest", format));
    }
    next.add((value, input, context) -> {
      int first = 0;
      while (first < all.size() && !all.get(first).test(value)) {
        first++;
      }
      branches.get(first).forward(value, input, context);
    });
    return List.copyOf(branches);
  }

  @Override
  public Stream<V> merge(Stream<V> other) {
    StreamNode<V> second = (StreamNode<V>) other;
    graph.requireOwn(second.graph);
    StreamNode<V> both =
        new StreamNode<>(
            graph,
            graph.node("merge", node, second.node),
            format,
            eventTimeSource.and(second.eventTimeSource));
    next.add(both::forward);
    second.next.add(
        format.equals(second.format)
            ? both::forward
            : (value, input, context) -> both.accept(value, context));
    return both;
  }

  @Override
  public <K> Keyed<K, V> keyBy(String name, Function<V, @Nullable K> key, Format<K> keys) {
    RepartitionStep<V> step = new RepartitionStep<>(name, format, eventTimeSource.upstream(), "");
    graph.add(step, "keys");
    graph.keyed(eventTimeSource);
    KeyedNode<K, V> keyed =
        new KeyedNode<>(
            graph,
            graph.node("key by " + name, node),
            step,
            keys,
            KeyedNode.Lateness.defaults(),
            null);
    next.add((value, input, context) -> {
      K found = key.apply(value);
      step.send(found == null ? null : keys.encode(found), value, input, context);
    });
    return keyed;
  }

  @Override
  public void to(String topic) {
    graph.node("to " + graph.output(topic), node);
    next.add((value, input, context) -> StandardFormats.send(topic, format, value, context));
  }
}
