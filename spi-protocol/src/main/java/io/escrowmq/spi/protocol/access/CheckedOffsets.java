package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.protocol.positions.PositionServices;
import io.escrowmq.spi.protocol.positions.StoreIdentity;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

record CheckedOffsets(OffsetServices offsets, PermissionChecker permissionChecker)
    implements OffsetServices {

  /** A step's service may only send to the topic of sagas. */
  private static final Set<Action> DESCRIBE_OR_REPLY =
      Set.of(Action.SUB, Action.GET, Action.UPDATE, Action.PUB);

  @Override
  public OptionalLong committed(String consumerGroup, QueueId queue, boolean zeroIfUntrimmed) {
    permissionChecker.requireTopicAndGroup(
        queue.topic(), consumerGroup, PermissionChecker.DESCRIBE);
    return offsets.committed(consumerGroup, queue, zeroIfUntrimmed);
  }

  @Override
  public void commitProgress(String consumerGroup, QueueId queue, long offset) {
    requireCommit(consumerGroup, queue, offset);
    offsets.commitProgress(consumerGroup, queue, offset);
  }

  @Override
  public void commit(String consumerGroup, QueueId queue, long offset) {
    requireCommit(consumerGroup, queue, offset);
    offsets.commit(consumerGroup, queue, offset);
  }

  @Override
  public void commit(String consumerGroup, QueueId queue, long offset, String clientId) {
    requireCommit(consumerGroup, queue, offset);
    offsets.commit(consumerGroup, queue, offset, clientId);
  }

  private void requireCommit(String consumerGroup, QueueId queue, long offset) {
    permissionChecker.requireTopicAndGroup(
        queue.topic(), consumerGroup, PermissionChecker.SUB_OR_UPDATE);
    new RetryOffsetGuard(offsets, permissionChecker).require(consumerGroup, queue, offset);
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    permissionChecker.requireDescribe(Resource.topic(queue.topic()));
    return offsets.bounds(queue);
  }

  @Override
  public long offsetAt(QueueId queue, long timeMs, boolean upper) {
    permissionChecker.requireDescribe(Resource.topic(queue.topic()));
    return offsets.offsetAt(queue, timeMs, upper);
  }

  @Override
  public List<Message> look(QueueId queue, long fromOffset, int limit) {
    return shown(readable(queue, fromOffset, limit));
  }

  @Override
  public HeaderReader headers() {
    // The unauthenticated caller sees no bodies, and is not audited.
    BodyAccess none = permissionChecker.forCaller(Caller.NOBODY).bodies();
    return (queue, fromOffset, limit) ->
        readable(queue, fromOffset, limit).stream().map(none::show).toList();
  }

  private List<Message> shown(List<Message> messages) {
    return messages.stream().map(permissionChecker.bodies()::show).toList();
  }

  private List<Message> readable(QueueId queue, long fromOffset, int limit) {
    permissionChecker.requireMessages(queue.topic(), PermissionChecker.READ);
    List<Message> found = offsets.look(queue, fromOffset, limit);
    if (!MessageOrigin.isRetryOrDeadLetter(queue.topic())) {
      return found;
    }
    List<Message> shown = permissionChecker.messages(PermissionChecker.READ).redact(found);
    shown.stream()
        .flatMap(message -> Withheld.reason(message).stream())
        .findFirst()
        .ifPresent(permissionChecker::reportOmission);
    return shown;
  }

  /**
   * Checks the permission on the topic of the message found. If there is no message, only
   * authentication is required.
   */
  @Override
  public Optional<Message> at(long position) {
    Principal _ = permissionChecker.user();
    Optional<Message> found = offsets.at(position);
    found.ifPresent(message -> requireToRead(permissionChecker, message));
    return found.map(permissionChecker.bodies()::show);
  }

  static void requireToRead(PermissionChecker permissionChecker, Message message) {
    permissionChecker.requireWithoutNamingTopic(
        message, PermissionChecker.READ, "read the message at this address");
  }

  /**
   * Omits the messages that the caller may not see. If all results are omitted, throws with the
   * reason.
   */
  @Override
  public MessageIndex.Answer find(MessageIndex.Query query) {
    permissionChecker.requireMessages(query.topic(), PermissionChecker.READ);
    MessageIndex.Answer answer = offsets.find(query);
    MessagePermissions permissions = permissionChecker.messages(PermissionChecker.READ);
    List<Message> allowed =
        permissionChecker.filterAllowed(answer.messages(), permissions::refusal);
    if (allowed.isEmpty() && !answer.messages().isEmpty() && answer.continuation().isEmpty()) {
      permissionChecker.requireMessage(answer.messages().getFirst(), PermissionChecker.READ);
    }
    return new MessageIndex.Answer(shown(allowed), answer.continuation());
  }

  @Override
  public Duration oldestDeliverableAge(String consumerGroup, Set<String> topics) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    topics.forEach(topic ->
        permissionChecker.requireTopic(
            topic, topic.equals(SagaDesk.TOPIC) ? DESCRIBE_OR_REPLY : PermissionChecker.DESCRIBE));
    return offsets.oldestDeliverableAge(consumerGroup, topics);
  }

  @Override
  public PositionServices positions() {
    PositionServices positions = offsets.positions();
    return new PositionServices() {
      @Override
      public StoreIdentity identity() {
        Principal _ = permissionChecker.user();
        return positions.identity();
      }

      @Override
      public String incarnation() {
        Principal _ = permissionChecker.user();
        return positions.incarnation();
      }

      @Override
      public OptionalLong correction(ConsumerPosition position) {
        permissionChecker.requireTopicAndGroup(
            position.queue().topic(), position.consumerGroup(), PermissionChecker.SUB_OR_UPDATE);
        return positions.correction(position);
      }
    };
  }

  @Override
  public CheckpointResponse checkpoint(CheckpointRequest request) {
    permissionChecker.requireGroup(request.group(), PermissionChecker.SUB_OR_UPDATE);
    request
        .topics()
        .forEach(topic ->
            permissionChecker.requireTopicAndGroup(
                topic, request.group(), PermissionChecker.SUB_OR_UPDATE));
    return offsets.checkpoint(request);
  }

  @Override
  public VerificationServices verification() {
    return new VerificationServices() {
      @Override
      public void expect(String group, List<CommittedRow> rows) {
        permissionChecker.requireGroup(group, PermissionChecker.SUB_OR_UPDATE);
        offsets.verification().expect(group, rows);
      }

      @Override
      public Optional<Check> verify(String group, String database, List<Result> results) {
        permissionChecker.requireGroup(group, PermissionChecker.SUB_OR_UPDATE);
        return offsets.verification().verify(group, database, results);
      }
    };
  }
}
