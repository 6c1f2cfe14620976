package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.internal.EventTimeSource;
import io.escrowmq.streams.internal.KeySlots;
import io.escrowmq.streams.internal.ReorderBuffer;
import io.escrowmq.streams.internal.TableJoinHooks.ReloadingProcessor;
import io.escrowmq.streams.internal.TopologyNode;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Processor}. For each key, the step's store has separate values ({@link StateSlot}s)
 * for the processor's state, each timer, each event that is buffered for sorting, and each entry of
 * the sorted state.
 */
final class ProcessorStep<K, V, S, R> {
  private static final int TIMERS = ReorderBuffer.TIMERS;
  private static final int SORTED_STATE = 3;
  private static final byte[] NOTHING = {};

  private final KeyedNode<K, V> keyed;
  private final Processor<K, V, S, R> processor;
  private final Format<S> states;
  private final StateStore store;
  private final StreamNode<R> results;

  ProcessorStep(
      KeyedNode<K, V> keyed,
      String name,
      Format<S> states,
      Processor<K, V, S, R> processor,
      Format<R> values) {
    this.keyed = keyed;
    this.processor = processor;
    this.states = states;
    boolean inOrder = keyed.lateness.inOrder();
    long graceMs = inOrder ? keyed.lateness.graceMs() : 0;
    String order = inOrder ? " in event-time order, grace " + Duration.ofMillis(graceMs) : "";
    keyed.graph.registerName(name, "processor by " + keyed.step.name() + order, false);
    TopologyNode node = keyed.graph.node("process " + name + order, keyed.node);
    this.results =
        new StreamNode<>(keyed.graph, node, values, EventTimeSource.behind(name, graceMs));
    if (inOrder) {
      Comparator<V> ties = keyed.lateness.ties();
      ReorderBuffer buffer =
          new ReorderBuffer(graceMs, ties == null ? null : Comparator.comparing(this::event, ties));
      this.store = StateStore.ofSlots(name, buffer::dueMs);
      runInEventTimeOrder(buffer, keyed.whenLate(keyed.lateness.topic(), name, node));
    } else {
      this.store = StateStore.ofSlots(name, state -> KeySlots.due(state, TIMERS, 0));
      runInArrivalOrder();
    }
  }

  private void runInArrivalOrder() {
    keyed.step.follow(store, this::onEvent);
    CompiledTopology.Sink<KeyState> drop =
        (state, context) -> context.put(store, state, requireNonNull(state.first(TIMERS)), null);
    CompiledTopology.Sink<KeyState> fire =
        (state, context) -> {
          drop.accept(state, context);
          onTimer(context);
        };
    keyed.graph.add(
        new CompiledTopology.TimerStep(store, List.of(keyed.step.name()), fire, drop, 0));
  }

  private void runInEventTimeOrder(ReorderBuffer buffer, CompiledTopology.Sink<V> late) {
    keyed.step.follow(
        store,
        (value, context) -> {
          if ((processor instanceof ReloadingProcessor it && it.isReloaded(value))
              || buffer.add(new KeySlots(store, context), keyed.values().encode(value))) {
            call(context, false, call -> processor.buffered(key(context), value, call));
          } else {
            call(context, false, call -> processor.late(key(context), value, call));
            late.accept(value, context);
          }
        });
    CompiledTopology.Sink<KeyState> fire =
        (state, context) -> {
          StateSlot next = buffer.next(state);
          byte[] stored = new KeySlots(store, state, context).remove(next);
          if (next.group() == TIMERS) {
            context.at(next.first(), next, (timer, at) -> onTimer(at));
          } else {
            context.at(next.first(), event(stored), this::onEvent);
          }
        };
    CompiledTopology.Sink<KeyState> drop =
        (state, context) -> context.put(store, state, buffer.failed(state), null);
    keyed.graph.add(
        new CompiledTopology.TimerStep(
            store,
            List.of(keyed.step.name()),
            fire,
            drop,
            buffer.graceMs() + 1,
            List.of(),
            0,
            buffer::failedEvent));
  }

  private K key(ProcessingContext context) {
    return StandardFormats.decoded(keyed.keys, context.key().bytes());
  }

  private V event(byte[] bytes) {
    return StandardFormats.decoded(keyed.values(), bytes);
  }

  private void onEvent(V value, ProcessingContext context) {
    call(context, false, call -> processor.event(key(context), value, call));
  }

  private void onTimer(ProcessingContext context) {
    call(context, true, call -> processor.timer(key(context), call.time(), call));
  }

  Stream<R> results() {
    return results;
  }

  /**
   * Calls the processor. Results are forwarded only after the processor has returned, so that its
   * code cannot catch the exceptions of later steps.
   */
  private void call(ProcessingContext context, boolean isTimer, Consumer<Context<S, R>> method) {
    Call call = new Call(new KeySlots(store, context), isTimer);
    try {
      method.accept(call);
    } finally {
      call.finished = true;
    }
    call.changes.forEach((slot, value) -> call.key.put(slot, value.orElse(null)));
    call.emitted.forEach(result -> results.accept(result, context));
  }

  private final class Call implements Context<S, R> {
    private final KeySlots key;
    private final boolean isTimer;
    private final Map<StateSlot, Optional<byte[]>> changes = new TreeMap<>();
    private final List<R> emitted = new ArrayList<>();
    private volatile boolean finished;

    private Call(KeySlots key, boolean isTimer) {
      this.key = key;
      this.isTimer = isTimer;
    }

    private void requireRunning() {
      if (finished) {
        throw new IllegalStateException(
            "a context can be used only during the call that received it");
      }
    }

    @Override
    public @Nullable S state() {
      requireRunning();
      return changes
          .getOrDefault(StateSlot.ONLY, Optional.ofNullable(key.state().get(StateSlot.ONLY)))
          .map(it -> StandardFormats.decoded(states, it))
          .orElse(null);
    }

    @Override
    public void state(@Nullable S next) {
      requireRunning();
      changes.put(StateSlot.ONLY, Optional.ofNullable(next).map(states::encode));
    }

    @Override
    public Instant time() {
      requireRunning();
      return Instant.ofEpochMilli(key.context().timeMs());
    }

    @Override
    public Instant watermark() {
      requireRunning();
      return Instant.ofEpochMilli(key.watermark());
    }

    @Override
    public Instant arrivalTime() {
      requireRunning();
      return Instant.ofEpochMilli(key.context().arrivalMs());
    }

    @Override
    public void scheduleTimer(Instant due) {
      long dueMs = due.toEpochMilli();
      if (Math.abs(dueMs) > ProcessingContext.MAX_TIME_MS
          || (isTimer && dueMs <= time().toEpochMilli())) {
        throw new IllegalArgumentException(
            "a timer cannot be set for "
                + due
                + " at "
                + time()
                + ": the time must be in range and, in a timer callback, later than the"
                + " current timer");
      }
      requireRunning();
      changes.put(new StateSlot(TIMERS, dueMs, 0), Optional.of(NOTHING));
    }

    @Override
    public void cancelTimer(Instant due) {
      requireRunning();
      changes.put(new StateSlot(TIMERS, due.toEpochMilli(), 0), Optional.empty());
    }

    @Override
    public <E> SortedState<E> sortedState(Format<E> values) {
      return new SortedSlots<>(
          values,
          () -> {
            requireRunning();
            return key;
          });
    }

    @Override
    public void emit(R result) {
      requireRunning();
      emitted.add(result);
    }
  }

  private record SortedSlots<E>(Format<E> format, Supplier<KeySlots> key)
      implements Context.SortedState<E> {
    private static StateSlot slot(long position) {
      return new StateSlot(SORTED_STATE, position, 0);
    }

    private static OptionalLong position(@Nullable StateSlot slot) {
      return slot == null ? OptionalLong.empty() : OptionalLong.of(slot.first());
    }

    @Override
    public @Nullable E get(long position) {
      byte[] stored = key.get().state().get(slot(position));
      return stored == null ? null : StandardFormats.decoded(format, stored);
    }

    @Override
    public void put(long position, @Nullable E value) {
      key.get().put(slot(position), value == null ? null : format.encode(value));
    }

    @Override
    public List<E> values(long from, long to) {
      List<E> values = new ArrayList<>();
      if (from <= to) {
        key.get()
            .state()
            .between(slot(from), slot(to))
            .values()
            .forEach(it -> values.add(StandardFormats.decoded(format, it)));
      }
      return values;
    }

    @Override
    public OptionalLong floor(long position) {
      return position(key.get().state().floor(slot(position)));
    }

    @Override
    public OptionalLong ceiling(long position) {
      return position(key.get().state().ceiling(slot(position)));
    }
  }
}
