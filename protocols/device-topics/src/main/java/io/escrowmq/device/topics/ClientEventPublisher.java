package io.escrowmq.device.topics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.JsonStrings;
import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.device.topics.messages.SystemPaths;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.SendRequest;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes an event for each connect and disconnect, in order, if the operator has enabled events.
 * An event that cannot be stored is counted and dropped. Confined to the session event loop.
 */
final class ClientEventPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(ClientEventPublisher.class);
  private static final int MAX_PENDING = 20_000;

  private final SessionContext sessionContext;
  private final Deque<SendRequest> waiting = new ArrayDeque<>();
  private int inFlight;
  private boolean creating;
  private boolean failing;

  ClientEventPublisher(SessionContext sessionContext) {
    this.sessionContext = sessionContext;
  }

  void connected(ConnectedSession session, boolean resumed) {
    publish(session.identity.clientIdentity(), "connected", "\"sessionPresent\":" + resumed);
  }

  /**
   * Publishes a disconnect.
   *
   * @param abnormal false if the client has sent a normal DISCONNECT
   */
  void disconnected(ConnectedSession session, boolean abnormal) {
    String reason =
        switch (session.disconnectReason) {
          case null -> abnormal ? "abnormal" : "normal";
          case TAKEN_OVER -> "taken-over";
          case BY_OPERATOR -> "ended-by-operator";
          case NOT_AUTHORIZED -> "not-authorized";
          case LIMIT_EXCEEDED, FAILED -> "abnormal";
        };
    publish(session.identity.clientIdentity(), "disconnected", "\"reason\":\"" + reason + "\"");
  }

  private void publish(ClientIdentity client, String event, String lastField) {
    if (!sessionContext.settings().clientEvents()) {
      return;
    }
    if (waiting.size() + inFlight >= MAX_PENDING) {
      dropped("the store does not keep up");
      return;
    }
    long nowMs = sessionContext.time().nowMs();
    StringBuilder json =
        new StringBuilder("{\"event\":\"").append(event).append("\",\"clientId\":");
    JsonStrings.quote(json, client.clientId());
    JsonStrings.quote(json.append(",\"user\":"), client.key().user());
    JsonStrings.quote(json.append(",\"address\":"), client.address().getAddress().getHostAddress());
    json.append(",\"time\":\"")
        .append(Instant.ofEpochMilli(nowMs))
        .append("\",")
        .append(lastField)
        .append('}');
    String level = levelOf(client.clientId());
    DeviceMessage message =
        new DeviceMessage(
            SystemPaths.CLIENTS + level + "/" + event,
            ByteBuffer.wrap(json.toString().getBytes(UTF_8)),
            1,
            false,
            new PublishProperties(
                PublishProperties.NO_EXPIRY,
                true,
                "application/json",
                null,
                null,
                List.of(new PublishProperties.Property("mq-order", level))));
    DeviceMessageCodec.Sender sender =
        new DeviceMessageCodec.Sender(0, client.address(), client.clientId(), client.key().user());
    waiting.add(
        DeviceMessageCodec.request(
            message, sender, sessionContext.messageClock().stamp(message), nowMs));
    sendWaiting();
  }

  /** Percent-encodes the characters of a client id that are not allowed in a level of a path. */
  private static String levelOf(String clientId) {
    StringBuilder level = new StringBuilder();
    clientId
        .codePoints()
        .forEach(it -> {
          String character = Character.toString(it);
          level.append(
              DevicePaths.isPrintable(it) && "/+#%".indexOf(it) < 0
                  ? character
                  : DevicePaths.name(character));
        });
    return level.toString();
  }

  /**
   * Sends the waiting events. Until the topic exists, only one event is in flight, because later
   * events would overtake an event that waits for the topic's creation.
   */
  private void sendWaiting() {
    while (!waiting.isEmpty() && (inFlight == 0 || !creating)) {
      SendRequest request = waiting.removeFirst();
      creating = sessionContext.services().log().queues(request.topic()) == 0;
      inFlight++;
      var _ =
          sessionContext
              .services()
              .publishEvent(request)
              .whenCompleteAsync(
                  (_, failure) -> onSent(failure), sessionContext.sessionTaskQueue());
    }
  }

  private void onSent(@Nullable Throwable failure) {
    inFlight--;
    if (failure == null) {
      failing = false;
    } else {
      dropped(BrokerFailures.of(failure).describe());
    }
    sendWaiting();
  }

  private void dropped(String reason) {
    sessionContext.counters().count(SessionContext.Event.CLIENT_EVENTS_DROPPED_TOTAL);
    if (!failing) {
      LOG.warn("Connect and disconnect events are being dropped: {}", reason);
    }
    failing = true;
  }
}
