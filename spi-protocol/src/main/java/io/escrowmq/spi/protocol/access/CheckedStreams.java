package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.LateEvents;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;
import java.util.Set;

/**
 * Checks one caller's permissions on streams. State and intermediate events are derived from the
 * inputs, so every call requires permission to consume all inputs as the application's group.
 * Changing the state changes future output, so a call that changes the application also requires
 * permission to send to all output topics of the stored topology, even if the request names fewer.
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
          requireToChange(request.application());
          requireToPublishResults(request.application(), plan.outputs());
        });
    return streams.open(request);
  }

  @Override
  public Take.Answer take(Take request, ClientConnection from) {
    requireToRead(request.application());
    requireToChange(request.application());
    return streams.take(request, from);
  }

  /**
   * Checks the permission before and after the read, because the user may lose the permission
   * during a long poll.
   */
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
    requireToChange(request.application());
    require(
        withoutOwnTopic(
            request.application(),
            request.outputs().stream()
                .filter(it -> !it.handedOver())
                .map(Commit.Output::name)
                .distinct()
                .toList()),
        PermissionChecker.PUB);
    return streams.commit(request, from);
  }

  @Override
  public List<String> inputs(String application) {
    requireToRead(application);
    return streams.inputs(application);
  }

  @Override
  public List<String> outputs(String application) {
    requireToRead(application);
    return streams.outputs(application);
  }

  @Override
  public boolean ownsLateTopic(String application) {
    requireToRead(application);
    return streams.ownsLateTopic(application);
  }

  private List<String> withoutOwnTopic(String application, List<String> outputs) {
    String lateTopic = LateEvents.topicOf(application);
    return outputs.contains(lateTopic) && streams.ownsLateTopic(application)
        ? outputs.stream().filter(it -> !it.equals(lateTopic)).toList()
        : outputs;
  }

  private void requireToChange(String application) {
    boolean exists = !streams.inputs(application).isEmpty();
    if (exists) {
      requireToPublishResults(application, streams.outputs(application));
    }
  }

  /**
   * Requires the Pub permission on the output topics. A topology without outputs has its state as
   * its only result, and requires the Pub permission on the application's group instead.
   */
  private void requireToPublishResults(String application, List<String> written) {
    List<String> outputs = withoutOwnTopic(application, written);
    require(outputs, PermissionChecker.PUB);
    if (outputs.isEmpty()
        && !permissionChecker.allows(new Need(Resource.group(application), Action.PUB))) {
      throw permissionChecker.rejection(
          ("user %1$s may not change the state of stream application %2$s: a topology without"
                  + " output topics requires the Pub permission on Group:%2$s")
              .formatted(permissionChecker.user().name(), application));
    }
  }

  private void requireToRead(String application) {
    permissionChecker.requireGroup(application, PermissionChecker.SUB);
    require(streams.inputs(application), PermissionChecker.SUB);
  }

  private void require(List<String> topics, Set<Action> anyOf) {
    topics.forEach(topic -> permissionChecker.requireTopic(topic, anyOf));
  }
}
