package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;
import java.util.Set;

/**
 * Checks one caller's permissions on streams. State and intermediate events are derived from the
 * inputs, so every call requires permission to consume all inputs as the application's group.
 */
record CheckedStreams(StreamServices streams, PermissionChecker permissionChecker)
    implements StreamServices {

  @Override
  public Open.Answer open(Open request) {
    requireToRead(request.application());
    request
        .definition()
        .map(Open.Definition::plan)
        .ifPresent(plan -> {
          require(plan.inputs(), PermissionChecker.SUB);
          require(plan.outputs(), PermissionChecker.PUB);
        });
    return streams.open(request);
  }

  @Override
  public Take.Answer take(Take request, ClientConnection from) {
    requireToRead(request.application());
    return streams.take(request, from);
  }

  /** Checks the permission again afterwards, because the user may lose it during the wait. */
  @Override
  public ReadEvents.Answer events(ReadEvents request) {
    requireToRead(request.application());
    ReadEvents.Answer answer = streams.events(request);
    requireToRead(request.application());
    return answer;
  }

  @Override
  public ReadState.Answer state(ReadState request) {
    requireToRead(request.application());
    return streams.state(request);
  }

  @Override
  public Commit.Verdict commit(Commit request, ClientConnection from) {
    requireToRead(request.application());
    require(
        request.outputs().stream()
            .filter(it -> !it.handedOver())
            .map(Commit.Output::name)
            .distinct()
            .toList(),
        PermissionChecker.PUB);
    return streams.commit(request, from);
  }

  @Override
  public List<String> inputs(String application) {
    requireToRead(application);
    return streams.inputs(application);
  }

  private void requireToRead(String application) {
    permissionChecker.requireGroup(application, PermissionChecker.SUB);
    require(streams.inputs(application), PermissionChecker.SUB);
  }

  private void require(List<String> topics, Set<Action> anyOf) {
    topics.forEach(topic -> permissionChecker.requireTopic(topic, anyOf));
  }
}
