package io.escrowmq.broker.consuming;

import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.Optional;

/** Validates the queue, the group and the subscription of a pull. Thread-safe. */
final class PullValidator {

  private final ReadChecks checks;
  private final MembershipService.Registry registry;

  PullValidator(ReadChecks checks, MembershipService.Registry registry) {
    this.checks = checks;
    this.registry = registry;
  }

  void checkQueue(PullRequest request) {
    TopicConfig topic = checks.readable(request.queue().topic());
    if (request.queue().queue() >= topic.readQueues()) {
      throw BrokerExceptions.invalidParameter(
          "topic %s has no read queue %s, only 0 to %s"
              .formatted(topic.name(), request.queue().queue(), topic.readQueues() - 1),
          "Fetch the route of the topic again.");
    }
  }

  void checkGroup(PullRequest request) {
    String group = request.consumerGroup();
    checks.requireConsumable(group, request.queue().topic());
    checks.requireNotStreamInput(group, request.queue().topic());
    GroupConfig config = registry.table().stored(group);
    if (config == null) {
      return;
    }
    if (!config.broadcasts() && registry.consumers().broadcasts(request.connection(), group)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "group " + group + " is not allowed to consume in broadcasting mode",
          "Consume in clustering mode, or allow broadcasting for the group (mqadmin"
              + " updateSubGroup -d true).");
    }
    checks.throttle().admit(config);
  }

  Subscription subscriptionOf(PullRequest request) {
    if (request.subscription().isPresent()) {
      return request.subscription().get();
    }
    String topic = request.queue().topic();
    Optional<Subscription> known = registeredSubscription(request);
    if (known.isEmpty()) {
      throw new BrokerException(
          ErrorCode.SUBSCRIPTION_NOT_FOUND,
          "no heartbeat has registered a subscription of group "
              + request.consumerGroup()
              + " to topic "
              + topic,
          "Send a heartbeat with the subscription, then pull again.");
    }
    if (known.get().version() < request.subscriptionVersion()) {
      throw new BrokerException(
          ErrorCode.SUBSCRIPTION_NOT_LATEST,
          "the broker's subscription of group %s to %s is older than the client's"
              .formatted(request.consumerGroup(), topic),
          "Send a heartbeat with the newer subscription, then pull again.");
    }
    return known.get();
  }

  Optional<Subscription> registeredSubscription(PullRequest request) {
    return registry
        .consumers()
        .subscription(
            request.connection(),
            request.consumerGroup(),
            request.queue().topic(),
            request.subscriptionVersion());
  }
}
