package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.JsonWriter;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Forwards admin requests to a consumer and relays the consumer's response.
 */
final class ClientTools {
  /**
   * How long to wait for the consumer. Admin tools wait only a few seconds themselves.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /**
   * The result by which a consumer reports success (source: Apache RocketMQ 5.x, {@code CMResult}). Admin tools also use direct consumption to have a consumer process a dead letter.
   */
  private static final String CONSUMED = "\"CR_SUCCESS\"";

  private static final int HEX = 16;
  private static final int POSITION_DIGITS = 16;

  private final BrokerServices services;

  ClientTools(BrokerServices services) {
    this.services = services;
  }

  /**
   * Returns the response, or null if this is not a request that the broker forwards.
   */
  @Nullable Answer answer(Fields ask) {
    return switch (ask.code()) {
      case RequestCodes.GET_CONSUMER_RUNNING_INFO -> {
        String group = ask.text("consumerGroup");
        String clientId = ask.text("clientId");
        require(group, Action.GET);
        yield passOn(group, clientId, ask.code(), ask.all(), List.of());
      }
      case RequestCodes.CONSUME_MESSAGE_DIRECTLY ->
          consume(ask, ask.text("consumerGroup"), ask.text("clientId"), ask.text("msgId"));
      case RequestCodes.INVOKE_BROKER_TO_GET_CONSUMER_STATUS ->
          status(ask.text("group"), ask.text("topic"), ask.textOr("clientAddr", ""));
      default -> null;
    };
  }

  /**
   * Checks the permission here, because forwarded requests bypass the broker's own checks.
   */
  private void require(String group, Action action) {
    services.authority().require(new Need(Resource.group(group), action));
  }

  private Answer consume(Fields ask, String group, String clientId, String messageId) {
    require(group, Action.SUB);
    Optional<Message> message = position(messageId).flatMap(services.offsets()::at);
    if (message.isEmpty()) {
      return Answer.refusal(
          ResponseCodes.SYSTEM_ERROR,
          ("there is no message with the id %s; use the id that a send response or a query" + " by key")
                  .formatted(messageId)
              + " shows as the offset id");
    }
    Map<String, String> fields = new HashMap<>(ask.all());
    fields.put("brokerName", services.identity().name());
    Answer answer = passOn(group, clientId, ask.code(), fields, List.of(message.get().bytes()));
    if (message.get().topic().equals("%DLQ%" + group)
        && answer.code() == ResponseCodes.SUCCESS
        && text(answer.body()).contains(CONSUMED)) {
      Letter letter = new Letter(message.get().queue(), message.get().queueOffset());
      services.operations().messageDesk().deadLetters().consumed(group, letter, "a tool");
    }
    return answer;
  }

  /**
   * Extracts the store position from an offset message id: the last 16 hexadecimal digits.
   */
  static Optional<Long> position(String messageId) {
    try {
      int from = Math.max(0, messageId.length() - POSITION_DIGITS);
      return Optional.of(Long.parseUnsignedLong(messageId.substring(from), HEX));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /**
   * Collects the offsets that the consumers themselves report.
   */
  private Answer status(String group, String topic, String onlyClient) {
    require(group, Action.GET);
    Map<String, String> fields = Map.of("group", group, "topic", topic);
    Map<String, Object> table = new LinkedHashMap<>();
    for (GroupDirectory.Consumer member : services.operations().groups().consumers(group)) {
      String clientId = member.clientId();
      if (onlyClient.isEmpty() || onlyClient.equals(clientId)) {
        Answer reply =
            passOn(
                group, clientId, RequestCodes.GET_CONSUMER_STATUS_FROM_CLIENT, fields, List.of());
        if (reply.code() != ResponseCodes.SUCCESS) {
          return reply;
        }
        table.put(clientId, ObjectKeyed.member(text(reply.body()), "messageQueueTable"));
      }
    }
    return table.isEmpty()
        ? Answer.refusal(
            ResponseCodes.SYSTEM_ERROR,
            "No Any Consumer online in the consumer group: [%s]%s"
                .formatted(group, onlyClient.isEmpty() ? "" : " with the client id " + onlyClient))
        : Answer.json(JsonWriter.object("consumerTable", table));
  }

  private static String text(List<ByteBuffer> body) {
    StringBuilder text = new StringBuilder();
    body.forEach(part -> text.append(StandardCharsets.UTF_8.decode(part.duplicate())));
    return text.toString();
  }

  private Answer passOn(
      String group, String clientId, int code, Map<String, String> asked, List<ByteBuffer> body) {
    Map<String, String> fields = new HashMap<>(asked);
    // Otherwise the consumer could replay the admin tool's signed request.
    fields.keySet().removeAll(Signatures.FIELDS);
    Optional<RemotingConnection> client =
        services.operations().groups().consumers(group).stream()
            .filter(member -> member.clientId().equals(clientId))
            .map(GroupDirectory.Consumer::connection)
            .filter(RemotingConnection.class::isInstance)
            .map(RemotingConnection.class::cast)
            .findFirst();
    if (client.isEmpty()) {
      return Answer.refusal(
          ResponseCodes.SYSTEM_ERROR, "The Consumer <" + group + "> <" + clientId + "> not online");
    }
    try {
      Questions.Reply reply = client.get().ask(code, fields, body, PATIENCE).join();
      return new Answer(
          reply.command().code(),
          reply.command().remark(),
          reply.command().extFields(),
          List.of(reply.body()),
          Answer::nothing);
    } catch (CompletionException e) {
      String why =
          e.getCause() instanceof TimeoutException
              ? "did not respond within " + PATIENCE.toSeconds() + " s"
              : "could not be reached: " + String.valueOf(e.getCause());
      return Answer.refusal(
          ResponseCodes.CONSUME_MESSAGE_TIMEOUT,
          "consumer <" + group + "> <" + clientId + "> " + why + "; try again");
    }
  }
}
