package io.escrowmq.server.testing;

import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records the clients' operations on messages, and keeps the newest thousand lines. Thread-safe.
 */
final class EventTimeline {

  private static final int MAX_LINES = 1_000;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final TimeSource time;
  private final Deque<String> lines = new ArrayDeque<>();

  EventTimeline(TimeSource time) {
    this.time = time;
  }

  /** Adds a line if the call concerned messages or a transaction. */
  void add(String call, Object request, @Nullable Object response, @Nullable Throwable failure) {
    Optional<String> description =
        response instanceof PullAnswer || response instanceof PopAnswer
            ? delivery(request, response)
            : text(call, request);
    description.ifPresent(
        line -> add(failure == null ? line : line + ": refused, " + reason(failure)));
  }

  synchronized void add(String line) {
    if (lines.size() == MAX_LINES) {
      lines.removeFirst();
    }
    lines.addLast(TIME.format(Instant.ofEpochMilli(time.nowMs())) + "  " + line);
  }

  synchronized List<String> lines() {
    return List.copyOf(lines);
  }

  private static String reason(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause == null ? failure.toString() : String.valueOf(cause.getMessage());
  }

  private static Optional<String> text(String call, Object request) {
    return switch (request) {
      case SendRequest one -> Optional.of((call.equals("reply") ? "reply " : "") + sent(one));
      case BatchSendRequest many ->
          Optional.of(many.entries().size() + " messages sent to " + many.envelope().topic());
      case SendBackRequest back ->
          Optional.of(back.consumerGroup() + " gives " + back.messageId() + " back for a retry");
      case TransactionServices.EndRequest end ->
          Optional.of(
              (end.fromCheck() ? "asked again, " : "")
                  + (end.producerGroup() + " says " + end.decision() + " of ")
                  + end.transactionId());
      case JointServices.OpenRequest open ->
          Optional.of(open.producerGroup() + " opens the transaction " + open.key());
      case JointServices.AddRequest add ->
          Optional.of(add.transactionId() + " holds: " + sent(add.message()));
      case JointServices.EndRequest end ->
          Optional.of(
              (end.fromCheck() ? "asked again, " : "")
                  + (end.producerGroup() + " says " + end.decision() + " of ")
                  + end.transactionId());
      default -> Optional.empty();
    };
  }

  private static String sent(SendRequest request) {
    String properties = request.propertiesText();
    boolean half =
        MessageProperties.find(properties, MessageProperties.TRANSACTION)
            .map(Boolean::parseBoolean)
            .orElse(false);
    String keys =
        MessageProperties.find(properties, MessageProperties.KEYS)
            .map(text -> " with key " + text)
            .orElse("");
    String id = MessageProperties.find(properties, MessageProperties.UNIQUE_KEY).orElse("");
    return (half ? "half message " : "message ") + id + " sent to " + request.topic() + keys;
  }

  private static Optional<String> delivery(Object request, Object response) {
    List<Message> messages =
        response instanceof PullAnswer pull ? pull.messages() : ((PopAnswer) response).messages();
    if (messages.isEmpty()) {
      return Optional.empty();
    }
    String group =
        switch (request) {
          case PullRequest pull -> pull.consumerGroup();
          case PopRequest pop -> pop.consumerGroup();
          default -> "somebody";
        };
    return Optional.of(
        messages.stream()
            .map(message ->
                message.topic() + " " + message.uniqueKey().orElse("@" + message.queueOffset()))
            .collect(Collectors.joining(", ", group + " gets ", "")));
  }
}
