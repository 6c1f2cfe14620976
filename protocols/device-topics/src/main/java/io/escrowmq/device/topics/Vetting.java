package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import io.escrowmq.spi.protocol.security.Caller;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Validates a client's filters before they reach the session event loop. Thread-safe.
 * @param others present if the cluster has other brokers
 */
record Vetting(World world, Optional<DeviceCluster> others) {

  /**
   * Returns for each request the reason for its rejection, if any. Never blocks.
   */
  CompletionStage<List<Optional<BrokerException>>> refusals(Peer peer, List<Wish> wishes) {
    Executor where = others.isPresent() ? world.blocking() : Runnable::run;
    return CompletableFuture.supplyAsync(
        () -> wishes.stream().map(wish -> refusal(peer, wish.filter())).toList(), where);
  }

  private Optional<BrokerException> refusal(Peer peer, Filter filter) {
    try {
      filter.check();
      requireRights(peer.caller(), filter);
      others.ifPresent(cluster -> requireWhole(cluster, filter.paths()));
      return Optional.empty();
    } catch (BrokerException e) {
      if (!Refusals.isFinal(e)) {
        throw e;
      }
      return Optional.of(e);
    }
  }

  private void requireRights(Caller caller, Filter filter) {
    if (filter.isShared()) {
      world.rights().requireToShare(caller, filter.paths(), filter.group());
    } else {
      world.rights().requireToSubscribe(caller, filter.text());
    }
  }

  /**
   * Rejects a filter whose topics are not all on this broker, because devices read from only one broker. Blocks.
   */
  private void requireWhole(DeviceCluster cluster, String filter) {
    if (DevicePaths.isAboutAllTopics(filter)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "the filter '" + filter + "' covers all topics, and other brokers have some of them",
          "Name the first level, with one subscription for each.");
    }
    String topic = DevicePaths.topicOf(filter);
    if (cluster.isElsewhere(topic)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "other brokers have topic " + topic + " too, and devices would miss that part of it",
          "Create topics for devices on the first broker only.");
    }
    // Otherwise the first producer could create the topic on any broker.
    world.services().log().createIfAllowed(topic);
  }

  /**
   * Reports topics that appeared on other brokers after devices had subscribed. Blocks.
   */
  void watch(List<String> topics) {
    others.ifPresent(cluster ->
        topics.stream().filter(cluster::isElsewhere).forEach(world.troubles()::elsewhere));
  }
}
