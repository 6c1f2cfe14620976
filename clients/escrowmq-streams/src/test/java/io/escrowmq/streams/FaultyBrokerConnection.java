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
 * A connection to a broker that randomly delays, duplicates and loses requests. A delayed request
 * is delivered when its caller waits for it, or by {@link Faults#deliverOne}.
 */
class FaultyBrokerConnection implements StreamRequests {
  private final StreamRequests broker;
  private final Faults faults;
  private long takenRevision;

  /** The source of randomness and the delayed requests, shared by all connections of a test run. */
  static final class Faults {
    private final Random random;
    private final List<Runnable> inFlight = new ArrayList<>();
    boolean enabled = true;

    Faults(Random random) {
      this.random = random;
    }

    static Faults none() {
      Faults faults = new Faults(new Random(0));
      faults.enabled = false;
      return faults;
    }

    private boolean chance(int percent) {
      return enabled && random.nextInt(100) < percent;
    }

    /** Delays a request until its caller waits for it, or {@link #deliverOne} selects it. */
    <T> CompletionStage<T> later(Supplier<CompletionStage<T>> call) {
      Later<T> later = new Later<>(call);
      inFlight.add(later::arrive);
      return later;
    }

    /** Delivers one delayed request, chosen at random. Returns false if there is none. */
    boolean deliverOne() {
      if (inFlight.isEmpty()) {
        return false;
      }
      inFlight.remove(random.nextInt(inFlight.size())).run();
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

  FaultyBrokerConnection(StreamRequests broker, Faults faults) {
    this.broker = broker;
    this.faults = faults;
  }

  private <T> CompletionStage<T> withFaults(Supplier<CompletionStage<T>> call) {
    if (faults.chance(10)) {
      faults.inFlight.add(new Later<>(call)::arrive); // a duplicate, delivered later
    }
    if (faults.chance(3)) {
      if (faults.chance(50)) {
        new Later<>(call).arrive();
      }
      return CompletableFuture.failedFuture(new StreamRejectedException("no answer", "Ask again."));
    }
    if (!faults.chance(60)) {
      return call.get();
    }
    // Either the request is slow, or its answer.
    CompletionStage<T> early = faults.chance(50) ? call.get() : null;
    return faults.later(early == null ? call : () -> early);
  }

  @Override
  public CompletionStage<Open.Answer> open(Open request) {
    return broker.open(Open.read(new ByteReader(request.bytes())));
  }

  @Override
  public CompletionStage<Take.Answer> take(Take request) {
    return broker
        .take(Take.read(new ByteReader(request.bytes())))
        .thenApply(it -> {
          takenRevision = it.revision();
          return Take.Answer.read(new ByteReader(it.bytes()));
        });
  }

  @Override
  public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
    if (!request.options().reports().isEmpty()) {
      assertThat(request.revision()).as("the revision of reported tasks").isEqualTo(takenRevision);
    }
    return withFaults(() -> broker.events(request));
  }

  @Override
  public CompletionStage<ReadState.Answer> state(ReadState request) {
    // Sometimes return fewer ranges and rows than requested, as a broker does when its response is
    // full.
    List<ReadState.Range> few =
        request.ranges().stream()
            .limit(faults.chance(30) ? 1 : Integer.MAX_VALUE)
            .map(it ->
                new ReadState.Range(
                    it.prefix(),
                    it.after(),
                    faults.chance(30) ? Math.min(it.most(), 2) : it.most()))
            .toList();
    return broker.state(new ReadState(request.application(), request.id(), request.owned(), few));
  }

  @Override
  public CompletionStage<Commit.Verdict> commit(Commit request) {
    // No commit may park a task, not even a commit that will be fenced, because the instance would
    // log a failure that does not exist.
    assertThat(request.tasks()).as("parked tasks").noneMatch(it -> it.row().stop().isPresent());
    byte[] bytes = request.bytes();
    return withFaults(() -> broker.commit(Commit.read(new ByteReader(bytes))));
  }
}
