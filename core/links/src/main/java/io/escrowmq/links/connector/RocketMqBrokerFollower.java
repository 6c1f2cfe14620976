package io.escrowmq.links.connector;

import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.links.MigratedQueue;
import io.escrowmq.links.MigrationReceiver;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a connection to one RocketMQ master, and copies that broker's queues and consumer offsets.
 * Thread-safe.
 */
final class RocketMqBrokerFollower {

  private static final int GET_CLUSTER_INFO = 106;
  private static final long OFFSET_INTERVAL_MS = 1_000;

  private final LinkContext link;
  private final MigrationReceiver receiver;
  private final GroupServices groups;
  private final String broker;
  private final List<RocketMqQueueFollower> queues;
  private volatile @Nullable RocketMqClient client;
  private volatile long lastContactMs;
  private volatile String error = "";
  private volatile boolean refused;

  RocketMqBrokerFollower(
      LinkContext link,
      MigrationReceiver receiver,
      BrokerServices local,
      List<MigratedQueue> positions) {
    this.link = link;
    this.receiver = receiver;
    this.groups = local.groups();
    this.broker = positions.getFirst().sourceBroker();
    this.queues =
        positions.stream()
            .map(it ->
                new RocketMqQueueFollower(
                    link.threads(), link.time(), receiver, local.identity().address(), it))
            .toList();
  }

  /** Runs until the link is closed. */
  void run() {
    RetryBackoff backoff = new RetryBackoff();
    for (int attempt = 0; link.threads().isOpen(); attempt++) {
      try (LinkConnection connection =
          new LinkConnection(masterAddress(attempt), link.settings().remote(), attempt)) {
        RocketMqClient source = new RocketMqClient(connection, broker);
        copyOffsets(source);
        client = source;
        error = "";
        refused = false;
        backoff.reset();
        queues.forEach(queue -> link.threads().start("queue", () -> queue.run(source)));
        for (link.threads().pause(OFFSET_INTERVAL_MS);
            link.threads().isOpen();
            link.threads().pause(OFFSET_INTERVAL_MS)) {
          copyOffsets(source);
        }
      } catch (RuntimeException e) {
        error = link.threads().report(e, error);
        refused = BrokerChannel.isRefusal(e);
        link.threads().pause(backoff.nextDelayMs());
      }
    }
  }

  private String masterAddress(int attempt) {
    try (LinkConnection nameServer = link.connectToNameServer(attempt)) {
      String address =
          nameServer
              .request(new OutboundRequest(GET_CLUSTER_INFO))
              .jsonElement()
              .get("brokerAddrTable")
              .get(broker)
              .get("brokerAddrs")
              .get("0")
              .text();
      if (address.isEmpty()) {
        throw new BrokerException(
            ErrorCode.NOT_SERVING,
            "the RocketMQ cluster has no master of broker " + broker,
            "Start that broker.");
      }
      return address;
    }
  }

  private void copyOffsets(RocketMqClient source) {
    Map<QueueId, MigratedQueue> positions =
        queues.stream()
            .filter(it -> it.isVerifiedOn(source))
            .map(RocketMqQueueFollower::position)
            .collect(Collectors.toMap(MigratedQueue::source, it -> it));
    source
        .consumerOffsets()
        .forEach((group, offsets) -> {
          if (receiver.followsGroup(group, !groups.members(group).isEmpty())) {
            offsets.forEach((queue, offset) ->
                Optional.ofNullable(positions.get(queue))
                    .ifPresent(it -> receiver.advanceOffset(group, it, offset)));
          }
        });
    lastContactMs = link.time().nowMs();
  }

  /**
   * Returns a condition that becomes true once the topic has been copied up to its current end
   * offsets.
   */
  BooleanSupplier caughtUp(String topic) {
    Map<RocketMqQueueFollower, Long> ends = new HashMap<>();
    for (RocketMqQueueFollower queue : queues) {
      if (queue.position().target().topic().equals(topic)) {
        RocketMqClient source =
            connected()
                .orElseThrow(() ->
                    new BrokerException(
                        ErrorCode.NOT_SERVING,
                        "the RocketMQ broker " + broker + " is not connected",
                        "Start that broker. If it is gone for good, make the topic writable with './mq topic update'."));
        ends.put(queue, source.endOffset(queue.position().source()));
      }
    }
    return () ->
        ends.entrySet().stream().allMatch(it -> it.getKey().position().next() >= it.getValue());
  }

  Optional<RocketMqClient> connected() {
    return Optional.ofNullable(client).filter(it -> it.connection().isOpen());
  }

  List<RocketMqQueueFollower> queues() {
    return queues;
  }

  long lastContactMs() {
    return lastContactMs;
  }

  String error() {
    return error;
  }

  Stream<String> obstacles() {
    return refused
        ? Stream.of("RocketMQ refuses the link: " + error)
        : queues.stream().flatMap(it -> it.obstacle().stream());
  }
}
