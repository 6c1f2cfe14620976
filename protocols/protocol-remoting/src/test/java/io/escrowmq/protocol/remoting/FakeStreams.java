package io.escrowmq.protocol.remoting;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;
import java.util.Optional;

/** Every application reads and writes one topic, and has nothing else. */
final class FakeStreams implements StreamServices {
  static final Plan PLAN =
      new Plan(List.of(EveryRequest.TOPIC), List.of(EveryRequest.TOPIC), List.of(), "", "");

  @Override
  public Open.Answer open(Open request) {
    return new Open.Answer(
        "b", Optional.empty(), 1, 1, Open.StoredSteps.NONE, Open.Answer.FORMAT, 0);
  }

  @Override
  public Take.Answer take(Take request, ClientConnection from) {
    return new Take.Answer(0, false, List.of());
  }

  @Override
  public ReadEvents.Answer events(ReadEvents request) {
    return new ReadEvents.Answer(0, 0, 0, List.of(), List.of());
  }

  @Override
  public ReadState.Answer state(ReadState request) {
    return new ReadState.Answer(List.of());
  }

  @Override
  public Commit.Verdict commit(Commit request, ClientConnection from) {
    return Commit.Verdict.FENCED;
  }

  @Override
  public List<String> inputs(String application) {
    return PLAN.inputs();
  }

  @Override
  public List<String> outputs(String application) {
    return PLAN.outputs();
  }
}
