package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.SessionHandle;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.protocol.mqtt.wire.MqttException;
import io.escrowmq.protocol.mqtt.wire.MqttPacket;
import io.escrowmq.protocol.mqtt.wire.MqttVersion;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.mqtt.wire.ReasonCode;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Stores the messages that one client publishes. Responses are sent in order, and a message is
 * acknowledged as successful only after it is stored. Confined to the event loop.
 */
final class PublishHandler {

  /** The maximum number of pending responses; beyond it, reading is suspended. */
  static final int RECEIVE_MAXIMUM = 100;

  /** The highest topic alias that a client may use. */
  static final int TOPIC_ALIAS_MAXIMUM = 32;

  private static final byte[] NO_RESPONSE = {};

  private final MqttContext mqttContext;
  private final MqttConnection connection;
  private final MqttWriteQueue mqttWriteQueue;
  private final SessionHandle session;
  private final PublishLingerPolicy.Client linger;
  private final PublishThrottle throttle;
  private final Deque<CompletableFuture<byte[]>> pendingResponses = new ArrayDeque<>(0);
  private final Map<Integer, String> aliases = new HashMap<>(0);

  /**
   * The topics of pending messages that must wait for their topic to be created. Later messages to
   * these topics are held back, so that they cannot overtake.
   */
  private final Set<String> missingTopics = new HashSet<>(0);

  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile boolean failed;

  PublishHandler(
      MqttContext mqttContext,
      MqttConnection connection,
      MqttWriteQueue mqttWriteQueue,
      SessionHandle session) {
    this.mqttContext = mqttContext;
    this.connection = connection;
    this.mqttWriteQueue = mqttWriteQueue;
    this.session = session;
    this.throttle = new PublishThrottle(connection, session);
    this.linger = mqttContext.linger().new Client();
  }

  /**
   * Returns whether a packet can be processed now, without overtaking a message that is not stored
   * yet.
   */
  boolean admits(MqttPacket packet) {
    return switch (packet) {
      case MqttPacket.Publish it ->
          hasRoom()
              && missingTopics.size() < RECEIVE_MAXIMUM
              && !waitsForTopic(it.message().path())
              && isWithinQuota(it);
      case MqttPacket.PubRel _ -> hasRoom();
      case MqttPacket.Subscribe _, MqttPacket.Unsubscribe _ -> pendingResponses.isEmpty();
      case MqttPacket.PubAck _, MqttPacket.PubRec _, MqttPacket.PubComp _, MqttPacket.PingReq _ ->
          true;
      // These packets end the connection, which may publish the client's will message. They wait
      // for pending messages to missing topics, so that the will does not overtake those messages.
      case MqttPacket.Connect _,
          MqttPacket.Disconnect _,
          MqttPacket.Malformed _,
          MqttPacket.Closed _ ->
          missingTopics.isEmpty();
    };
  }

  private boolean isWithinQuota(MqttPacket.Publish packet) {
    DeviceMessage message = packet.message();
    String path =
        message.path().isEmpty() ? aliases.getOrDefault(packet.alias(), "") : message.path();
    return throttle.tryAcquire(DevicePaths.topicOf(path), message.sizeBytes());
  }

  /**
   * Returns whether a publish must wait for a pending message whose topic did not exist. A publish
   * that has a topic alias instead of a path waits for all such messages.
   */
  private boolean waitsForTopic(String path) {
    return !missingTopics.isEmpty()
        && (path.isEmpty() || missingTopics.contains(DevicePaths.topicOf(path)));
  }

  private boolean hasRoom() {
    return pendingResponses.size() < RECEIVE_MAXIMUM
        && !mqttContext.traffic().requests().isClosed();
  }

  /**
   * Returns whether a publish has failed. If so, the connection closes as soon as the earlier
   * messages are acknowledged.
   */
  boolean hasFailed() {
    return failed;
  }

  void publish(MqttPacket.Publish packet) {
    DeviceMessage message = resolveAlias(packet);
    int id = packet.packetId();
    String topic = DevicePaths.topicOf(message.path());
    if (!session.exists(topic)) {
      missingTopics.add(topic);
    }
    await(
        store(message, id)
            .thenApply(
                _ -> message.qos() == 0 ? NO_RESPONSE : PacketWriter.publishAck(message.qos(), id))
            .exceptionallyCompose(failure ->
                onRejected(message.path(), message.qos(), id, BrokerFailures.of(failure))));
  }

  private CompletionStage<Boolean> store(DeviceMessage message, int packetId) {
    if (message.qos() == 2 || message.retain() || !linger.mayWait()) {
      return session.publish(message, packetId);
    }
    CompletionStage<Boolean> stored = session.publishBuffered(message);
    mqttContext.linger().scheduleFlush(connection.eventLoop());
    return stored;
  }

  private DeviceMessage resolveAlias(MqttPacket.Publish packet) {
    DeviceMessage message = packet.message();
    if (packet.alias() == 0) {
      return message;
    }
    if (packet.alias() > TOPIC_ALIAS_MAXIMUM) {
      throw new MqttException(
          ReasonCode.ALIAS_INVALID,
          "the topic alias exceeds the maximum of " + TOPIC_ALIAS_MAXIMUM);
    }
    String path = message.path();
    if (!path.isEmpty()) {
      // Truncation bounds the memory of an alias. A truncated path still exceeds the maximum
      // length, so it remains invalid.
      aliases.put(
          packet.alias(), path.substring(0, Math.min(path.length(), DevicePaths.MAX_BYTES + 1)));
      return message;
    }
    String known = aliases.get(packet.alias());
    if (known == null) {
      throw MqttException.protocol("the topic alias " + packet.alias() + " has not been defined");
    }
    return new DeviceMessage(
        known, message.payload(), message.qos(), message.retain(), message.publishProperties());
  }

  /**
   * Handles a rejected message. A negative acknowledgement is final, so it is sent only for a
   * message that can never be stored. Any other failure closes the connection, and the client
   * resends the message. Thread-safe.
   */
  private CompletionStage<byte[]> onRejected(
      String path, int qos, int id, BrokerException refusal) {
    mqttContext.traffic().count(TrafficMetric.MESSAGES_REFUSED_TOTAL);
    if (!BrokerFailures.isPermanent(refusal)) {
      return CompletableFuture.failedFuture(refusal);
    }
    ReasonCode reasonCode = ReasonCodeMapper.ofMessage(refusal, path);
    PacketWriter writer = mqttWriteQueue.writer();
    if (qos == 0 || writer.version() == MqttVersion.V3_1_1) {
      return CompletableFuture.failedFuture(new MqttException(reasonCode, refusal.describe()));
    }
    connection.report(refusal);
    byte[] response = writer.publishNack(qos, id, reasonCode, refusal.describe());
    // For QoS 2, release the packet id first. The client treats the id as free after a negative
    // acknowledgement, even if an earlier copy of the message was stored.
    return qos == 2
        ? session.release(id).thenApply(_ -> response)
        : CompletableFuture.completedFuture(response);
  }

  void release(int packetId) {
    await(session.release(packetId).thenApply(_ -> PacketWriter.pubComp(packetId)));
  }

  private void await(CompletionStage<byte[]> response) {
    CompletableFuture<byte[]> future = response.toCompletableFuture();
    pendingResponses.add(future);
    mqttContext.traffic().requests().began();
    var _ =
        future.whenComplete((_, failure) -> {
          if (failure != null) {
            failed = true;
          }
          if (!scheduled.getAndSet(true)) {
            connection.runOnEventLoop(this::sendResponses);
          }
          mqttContext.traffic().requests().ended();
        });
  }

  private void sendResponses() {
    scheduled.set(false);
    while (!pendingResponses.isEmpty() && pendingResponses.getFirst().isDone()) {
      CompletableFuture<byte[]> next = pendingResponses.removeFirst();
      if (next.isCompletedExceptionally()) {
        connection.failed(next.exceptionNow());
      } else if (next.resultNow().length > 0) {
        mqttWriteQueue.respond(next.resultNow());
      }
    }
    if (pendingResponses.isEmpty()) {
      missingTopics.clear();
    }
    connection.processBacklog();
  }
}
