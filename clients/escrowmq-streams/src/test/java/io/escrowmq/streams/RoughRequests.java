package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/**
 * A network that delays, repeats and loses. Its answers come when they are waited for, or pumped.
 */
class RoughRequests implements StreamRequests {
  private final StreamRequests broker;
  private final Weather weather;

  /** What all connections of a run share. */
  static final class Weather {
    private final Random random;
    private final List<Runnable> onTheirWay = new ArrayList<>();
    boolean rough = true;

    Weather(Random random) {
      this.random = random;
    }

    static Weather calm() {
      Weather weather = new Weather(new Random(0));
      weather.rough = false;
      return weather;
    }

    private boolean chance(int percent) {
      return rough && random.nextInt(100) < percent;
    }

    /** A request that arrives when it is waited for, or pumped. */
    <T> CompletionStage<T> later(Supplier<CompletionStage<T>> call) {
      Later<T> later = new Later<>(call);
      onTheirWay.add(later::arrive);
      return later;
    }

    /** Lets one thing arrive, in any order; false if there is none. */
    boolean pump() {
      if (onTheirWay.isEmpty()) {
        return false;
      }
      onTheirWay.remove(random.nextInt(onTheirWay.size())).run();
      return true;
    }
  }

  private static final class Later<T> extends CompletableFuture<T> {
    private final Supplier<CompletionStage<T>> call;

    private Later(Supplier<CompletionStage<T>> call) {
      this.call = call;
    }

    private void arrive() {
      if (!isDone()) {
        call.get()
            .whenComplete((value, failure) -> {
              if (failure == null) {
                complete(value);
              } else {
                completeExceptionally(failure);
              }
            });
      }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
      arrive();
      return super.get();
    }
  }

  RoughRequests(StreamRequests broker, Weather weather) {
    this.broker = broker;
    this.weather = weather;
  }

  private <T> CompletionStage<T> rough(Supplier<CompletionStage<T>> call) {
    if (weather.chance(10)) {
      weather.onTheirWay.add(new Later<>(call)::arrive); // a twin, which may come much later
    }
    if (weather.chance(3)) {
      if (weather.chance(50)) {
        new Later<>(call).arrive();
      }
      return CompletableFuture.failedFuture(new StreamRejectedException("no answer", "Ask again."));
    }
    if (!weather.chance(60)) {
      return call.get();
    }
    // Either the request is slow, or its answer.
    CompletionStage<T> early = weather.chance(50) ? call.get() : null;
    return weather.later(early == null ? call : () -> early);
  }

  @Override
  public CompletionStage<Open.Answer> open(Open request) {
    return broker.open(Open.read(new ByteReader(request.bytes())));
  }

  @Override
  public CompletionStage<Take.Answer> take(Take request) {
    return broker
        .take(Take.read(new ByteReader(request.bytes())))
        .thenApply(it -> Take.Answer.read(new ByteReader(it.bytes())));
  }

  @Override
  public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
    return rough(() -> broker.events(request));
  }

  @Override
  public CompletionStage<ReadState.Answer> state(ReadState request) {
    // As a broker does whose answer is full.
    List<ReadState.Range> few =
        request.ranges().stream()
            .limit(weather.chance(30) ? 1 : Integer.MAX_VALUE)
            .map(it ->
                new ReadState.Range(
                    it.prefix(),
                    it.after(),
                    weather.chance(30) ? Math.min(it.most(), 2) : it.most()))
            .toList();
    return broker.state(new ReadState(request.application(), request.id(), request.owned(), few));
  }

  @Override
  public CompletionStage<Commit.Verdict> commit(Commit request) {
    // Also of an instance that has lost its tasks: it would tell its operator of a fault.
    assertThat(request.tasks()).as("parked tasks").noneMatch(it -> it.row().stop().isPresent());
    byte[] bytes = request.bytes();
    return rough(() -> broker.commit(Commit.read(new ByteReader(bytes))));
  }
}
