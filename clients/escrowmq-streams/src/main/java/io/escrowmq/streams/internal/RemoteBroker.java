package io.escrowmq.streams.internal;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Accesses a broker through the light client, which retries a request that gets no response. */
public record RemoteBroker(Wire wire, String name) implements StreamRequests {
  /**
   * The commit timeout. A large commit on a busy database is slow, and a retry would add to the
   * load.
   */
  private static final long COMMIT_TIMEOUT_MS = 10_000;

  /** Returns a {@code RemoteBroker} for each broker name that a name server knows. Blocks. */
  public static List<StreamRequests> all(Wire wire) {
    return wire.brokers(ProtocolCodes.TRANSACTION_TOPIC).stream()
        .<StreamRequests>map(name -> new RemoteBroker(wire, name))
        .toList();
  }

  @Override
  public CompletionStage<Open.Answer> open(Open request) {
    return send(
        new OutboundRequest(OPEN_STREAMS).withBody(request.bytes()),
        "opening " + request.application(),
        Open.Answer::read);
  }

  @Override
  public CompletionStage<Take.Answer> take(Take request) {
    return send(
        new OutboundRequest(TAKE_TASKS).withBody(request.bytes()),
        "taking tasks",
        Take.Answer::read);
  }

  @Override
  public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
    return send(
        new OutboundRequest(READ_EVENTS).withBody(request.bytes()),
        "reading events",
        ReadEvents.Answer::read);
  }

  @Override
  public CompletionStage<ReadState.Answer> state(ReadState request) {
    return send(
        new OutboundRequest(READ_STATE).withBody(request.bytes()),
        "reading state",
        ReadState.Answer::read);
  }

  @Override
  public CompletionStage<Commit.Verdict> commit(Commit request) {
    return send(
        new OutboundRequest(COMMIT_TASKS).withBody(request.bytes()).withTimeout(COMMIT_TIMEOUT_MS),
        "committing",
        Commit.Verdict::read);
  }

  private <T> CompletionStage<T> send(
      OutboundRequest request, String operation, Function<ByteReader, T> answer) {
    return wire.askRepeatable(name, request, operation)
        .thenApply(frame -> answer.apply(new ByteReader(frame.body())));
  }
}
