package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import io.escrowmq.streams.runtime.Work;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Processor}. One slot holds the key's state, and there is one slot for each timer.
 */
final class Processing<K, V, S, R> {
  private static final int WAKE = 1;
  private static final byte[] NOTHING = {};

  private final Format<S> states;
  private final Store store;
  private final StreamNode<R> results;

  Processing(
      KeyedNode<K, V> keyed,
      String name,
      Format<S> states,
      Processor<K, V, S, R> processor,
      Format<R> values) {
    Graph graph = keyed.graph;
    graph.name(name, "processor by " + keyed.step.name(), false);
    this.states = states;
    this.store = Store.ofSlots(name, state -> Slots.due(state, WAKE, 0));
    this.results =
        new StreamNode<>(
            graph, graph.node("process " + name, keyed.node), values, Timing.behind(name, 0));
    Function<Work, K> key = work -> Formats.decoded(keyed.keys, work.key().bytes());
    keyed.step.follow(
        store,
        (value, work) ->
            call(work, false, context -> processor.event(key.apply(work), value, context)));
    Program.Sink<KeyState> drop =
        (state, work) -> work.put(store, state, requireNonNull(state.first(WAKE)), null);
    Program.Sink<KeyState> fire =
        (state, work) -> {
          drop.accept(state, work);
          call(work, true, context -> processor.timer(key.apply(work), context.time(), context));
        };
    graph.add(new Program.Timed(store, List.of(keyed.step.name()), fire, drop));
  }

  Stream<R> results() {
    return results;
  }

  /**
   * Calls the processor. Results are forwarded only after it returns, so that it cannot catch the exceptions of later steps.
   */
  private void call(Work work, boolean isTimer, Consumer<Context<S, R>> processor) {
    Call call = new Call(new Slots(store, work), isTimer);
    try {
      processor.accept(call);
    } finally {
      call.over = true;
    }
    call.changes.forEach((slot, value) -> call.key.put(slot, value.orElse(null)));
    call.emitted.forEach(result -> results.accept(result, work));
  }

  private final class Call implements Context<S, R> {
    private final Slots key;
    private final boolean isTimer;
    private final Map<Slot, Optional<byte[]>> changes = new TreeMap<>();
    private final List<R> emitted = new ArrayList<>();
    private volatile boolean over;

    private Call(Slots key, boolean isTimer) {
      this.key = key;
      this.isTimer = isTimer;
    }

    private void requireRunning() {
      if (over) {
        throw new IllegalStateException("a context can be used only during the call that received it");
      }
    }

    @Override
    public @Nullable S state() {
      requireRunning();
      return changes
          .getOrDefault(Slot.ONLY, Optional.ofNullable(key.state().get(Slot.ONLY)))
          .map(it -> Formats.decoded(states, it))
          .orElse(null);
    }

    @Override
    public void state(@Nullable S next) {
      requireRunning();
      changes.put(Slot.ONLY, Optional.ofNullable(next).map(states::encode));
    }

    @Override
    public Instant time() {
      requireRunning();
      return Instant.ofEpochMilli(key.work().timeMs());
    }

    @Override
    public void wake(Instant due) {
      long dueMs = due.toEpochMilli();
      if (Math.abs(dueMs) > Work.MOST_MS || (isTimer && dueMs <= time().toEpochMilli())) {
        throw new IllegalArgumentException(
            "a timer cannot be set for "
                + due
                + " at "
                + time()
                + ": it would never fire, or would fire endlessly");
      }
      requireRunning();
      changes.put(new Slot(WAKE, dueMs, 0), Optional.of(NOTHING));
    }

    @Override
    public void emit(R result) {
      requireRunning();
      emitted.add(result);
    }
  }
}
