package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.Attachment;
import io.escrowmq.device.topics.Refusals;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.protocol.mqtt.wire.Packet;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.mqtt.wire.Reason;
import io.escrowmq.protocol.mqtt.wire.Version;
import io.escrowmq.protocol.mqtt.wire.Violation;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Stores the messages that one client publishes. Responses are sent in order, and a message is acknowledged as successful only after it is stored. Confined to the event loop.
 */
final class Publishing {

  /**
   * The maximum number of pending responses; beyond it, reading is suspended.
   */
  static final int WINDOW = 100;

  /**
   * The highest topic alias that a client may use.
   */
  static final int ALIASES = 32;

  private static final byte[] NO_ANSWER = {};

  private final MqttNode node;
  private final Connection connection;
  private final Outlet outlet;
  private final Attachment session;
  private final Deque<CompletableFuture<byte[]>> unanswered = new ArrayDeque<>(0);
  private final Map<Integer, String> aliases = new HashMap<>(0);
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile boolean failed;

  Publishing(MqttNode node, Connection connection, Outlet outlet, Attachment session) {
    this.node = node;
    this.connection = connection;
    this.outlet = outlet;
    this.session = session;
  }

  boolean hasRoom() {
    return unanswered.size() < WINDOW && !node.traffic().requests().isClosed();
  }

  /**
   * Returns whether a publish has failed. If so, the connection closes as soon as the earlier messages are acknowledged.
   */
  boolean hasFailed() {
    return failed;
  }

  void publish(Packet.Publish packet) {
    Publication message = named(packet);
    int id = packet.packetId();
    await(
        session
            .publish(message, id)
            .thenApply(_ -> message.qos() == 0 ? NO_ANSWER : PacketWriter.stored(message.qos(), id))
            .exceptionallyCompose(
                failure -> refused(message.path(), message.qos(), id, Refusals.of(failure))));
  }

  private Publication named(Packet.Publish packet) {
    Publication message = packet.message();
    if (packet.alias() == 0) {
      return message;
    }
    if (packet.alias() > ALIASES) {
      throw new Violation(Reason.ALIAS_INVALID, "the highest topic alias is " + ALIASES);
    }
    String path = message.path();
    if (!path.isEmpty()) {
      // A path that is truncated here is too long to be valid anyway.
      aliases.put(
          packet.alias(), path.substring(0, Math.min(path.length(), DevicePaths.MOST_BYTES + 1)));
      return message;
    }
    String known = aliases.get(packet.alias());
    if (known == null) {
      throw Violation.protocol("the topic alias " + packet.alias() + " has not been defined");
    }
    return new Publication(
        known, message.payload(), message.qos(), message.retain(), message.extras());
  }

  /**
   * Handles a rejected message. A negative acknowledgement is final, so it is sent only for a message that can never be stored. Any other failure closes the connection, and the client resends the message. Thread-safe.
   */
  private CompletionStage<byte[]> refused(String path, int qos, int id, BrokerException refusal) {
    node.traffic().count(TrafficMetric.MESSAGES_REFUSED_TOTAL);
    if (!Refusals.isFinal(refusal)) {
      return CompletableFuture.failedFuture(refusal);
    }
    Reason reason = Reasons.ofMessage(refusal, path);
    PacketWriter writer = outlet.writer();
    if (qos == 0 || writer.version() == Version.V3_1_1) {
      return CompletableFuture.failedFuture(new Violation(reason, refusal.describe()));
    }
    connection.report(refusal);
    byte[] answer = writer.notStored(qos, id, reason, refusal.describe());
    // The client treats the packet id as free after this response, even if an earlier copy of the
    // message was stored.
    return qos == 2
        ? session.release(id).thenApply(_ -> answer)
        : CompletableFuture.completedFuture(answer);
  }

  void release(int packetId) {
    await(session.release(packetId).thenApply(_ -> PacketWriter.released(packetId)));
  }

  private void await(CompletionStage<byte[]> answer) {
    CompletableFuture<byte[]> future = answer.toCompletableFuture();
    unanswered.add(future);
    node.traffic().requests().began();
    var _ =
        future.whenComplete((_, failure) -> {
          if (failure != null) {
            failed = true;
          }
          if (!scheduled.getAndSet(true)) {
            connection.soon(this::answer);
          }
          node.traffic().requests().ended();
        });
  }

  private void answer() {
    scheduled.set(false);
    while (!unanswered.isEmpty() && unanswered.getFirst().isDone()) {
      CompletableFuture<byte[]> next = unanswered.removeFirst();
      if (next.isCompletedExceptionally()) {
        connection.failed(next.exceptionNow());
      } else if (next.resultNow().length > 0) {
        outlet.answer(next.resultNow());
      }
    }
    connection.advance();
  }
}
