package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import io.escrowmq.spi.protocol.security.Caller;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Validates a client's filters before they reach the session event loop, and starts the groups of
 * shared subscriptions. Thread-safe.
 *
 * @param deviceCluster absent on a single server
 */
record SubscriptionValidator(SessionContext sessionContext, Optional<DeviceCluster> deviceCluster) {

  /** Returns the cluster if it has other brokers, which can be added at any time. */
  private Optional<DeviceCluster> others() {
    return deviceCluster.filter(DeviceCluster::hasOtherBrokers);
  }

  /**
   * Returns for each request the reason for its rejection, if any. Never blocks.
   *
   * @param limits takes the rejections so far, and also rejects the filters that exceed a limit on
   *     number or memory. Called before anything is written for a filter
   */
  CompletionStage<List<Optional<BrokerException>>> validate(
      ClientIdentity clientIdentity,
      List<SubscribeRequest> requests,
      Function<List<Optional<BrokerException>>, CompletionStage<List<Optional<BrokerException>>>>
          limits) {
    Supplier<List<Optional<BrokerException>>> checks =
        () ->
            requests.stream()
                .map(it -> refusalOf(() -> check(clientIdentity, it.filter())))
                .toList();
    if (others().isEmpty() && requests.stream().noneMatch(it -> it.filter().isShared())) {
      return CompletableFuture.supplyAsync(checks, Runnable::run);
    }
    return CompletableFuture.supplyAsync(checks, sessionContext.blocking())
        .thenCompose(limits)
        .thenApplyAsync(
            refusals ->
                IntStream.range(0, requests.size())
                    .mapToObj(i ->
                        refusals
                            .get(i)
                            .or(() -> refusalOf(() -> prepare(requests.get(i).filter()))))
                    .toList(),
            sessionContext.blocking());
  }

  private static Optional<BrokerException> refusalOf(Runnable step) {
    try {
      step.run();
      return Optional.empty();
    } catch (BrokerException e) {
      if (!BrokerFailures.isPermanent(e)) {
        throw e;
      }
      return Optional.of(e);
    }
  }

  private void check(ClientIdentity clientIdentity, TopicFilter filter) {
    filter.check();
    requirePermission(clientIdentity.caller(), filter);
    others().ifPresent(cluster -> requireSingleBroker(cluster, filter.paths()));
    if (filter.isShared()) {
      sessionContext.services().groups().requireUsable(filter.group());
    }
  }

  /**
   * Creates the topic and starts the consumer group of an accepted filter, where needed. Blocks.
   */
  private void prepare(TopicFilter filter) {
    if (others().isPresent()) {
      // Creates the topic on this broker, because the first producer could otherwise create it on a
      // broker from which devices do not read.
      sessionContext.services().log().createIfAllowed(DevicePaths.topicOf(filter.paths()));
    }
    if (filter.isShared()) {
      new SharedGroupStarter(sessionContext).start(filter);
    }
  }

  private void requirePermission(Caller caller, TopicFilter filter) {
    if (filter.isShared() && DevicePaths.startsWithWildcard(filter.paths())) {
      // The permissions on each topic are checked when the subscription finds the topic.
      sessionContext.rights().requireToSubscribe(caller, filter.paths());
      sessionContext.rights().requireGroup(caller, filter.group());
    } else if (filter.isShared()) {
      sessionContext.rights().requireToShare(caller, filter.paths(), filter.group());
    } else {
      sessionContext.rights().requireToSubscribe(caller, filter.text());
    }
  }

  /**
   * Rejects a filter whose topics are not all on this broker, because devices read from only one
   * broker. Blocks.
   */
  private void requireSingleBroker(DeviceCluster cluster, String filter) {
    if (DevicePaths.startsWithWildcard(filter)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "the filter '" + filter + "' covers all topics, and other brokers have some of them",
          "Subscribe to each topic separately, with the topic as the first level of the"
              + " filter.");
    }
    String topic = DevicePaths.topicOf(filter);
    if (cluster.isElsewhere(topic)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "other brokers have topic "
              + topic
              + " too, so devices would miss the messages stored there",
          "Create topics for devices on the first broker only.");
    }
  }

  /** Reports topics that appeared on other brokers after devices had subscribed. Blocks. */
  void watch(List<String> topics) {
    others()
        .ifPresent(cluster ->
            topics.stream()
                .filter(cluster::isElsewhere)
                .forEach(sessionContext.deviceProblemTracker()::recordSplitTopic));
  }
}
