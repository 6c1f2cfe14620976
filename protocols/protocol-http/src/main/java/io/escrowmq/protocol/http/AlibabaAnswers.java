package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.Problems.Problem;
import io.escrowmq.protocol.http.alibaba.BodyText;
import io.escrowmq.protocol.http.alibaba.ErrorAnswer;
import io.escrowmq.protocol.http.alibaba.HalfMessages;
import io.escrowmq.protocol.http.alibaba.PropertyText;
import io.escrowmq.protocol.http.alibaba.ReceiptFault;
import io.escrowmq.protocol.http.alibaba.ReceivedMessage;
import io.escrowmq.protocol.http.alibaba.SentMessage;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Builds the XML responses for Alibaba's SDKs. Thread-safe.
 */
final class AlibabaAnswers implements Receiving.Form {

  private static final int OK = 200;
  private static final int CREATED = 201;
  private static final int NO_CONTENT = 204;
  private static final int NOT_FOUND = 404;

  private final TimeSource time;

  AlibabaAnswers(TimeSource time) {
    this.time = time;
  }

  /**
   * Returns the error response for a failed request.
   */
  static Answer refusal(Problem problem, long nowMs) {
    String message =
        problem.hint().isEmpty() ? problem.detail() : problem.detail() + ". " + problem.hint();
    return of(ErrorAnswer.of(problem.status(), problem.code(), message), nowMs);
  }

  private static Answer of(ErrorAnswer error, long nowMs) {
    return of(error.status(), error.xml(requestId(nowMs)), nowMs);
  }

  private static Answer of(int status, byte[] xml, long nowMs) {
    return Answer.written(
        status, "text/xml;charset=UTF-8", xml, Map.of("x-mq-request-id", requestId(nowMs)));
  }

  /**
   * The SDKs show the request id to their users; a timestamp tells an operator where to look in the log.
   */
  private static String requestId(long nowMs) {
    return Instant.ofEpochMilli(nowMs).toString();
  }

  /**
   * Returns the response for a stored message.
   */
  Answer sent(SentMessage message, SendReceipt receipt) {
    return of(CREATED, message.answer(receipt), time.nowMs());
  }

  /**
   * Returns the response to an acknowledgement or decision, listing the receipts that failed.
   */
  Answer settled(List<ReceiptFault> faults) {
    return faults.isEmpty()
        ? of(NO_CONTENT, new byte[0], time.nowMs())
        : of(NOT_FOUND, ReceiptFault.answer(faults), time.nowMs());
  }

  @Override
  public Answer nothing() {
    return of(ErrorAnswer.NOTHING, time.nowMs());
  }

  @Override
  public Answer found(PopAnswer found, String broker) {
    Unpacking unpacking = new Unpacking();
    return messages(
        found.messages().stream()
            .map(message -> received(message, found.lease(), broker, unpacking))
            .toList());
  }

  /**
   * Returns the response with the half messages that their producer must decide.
   */
  Answer half(List<HalfMessages.Half> found, String broker) {
    PopLease turn = new PopLease(time.nowMs(), HalfMessages.TURN.toMillis(), 0);
    Unpacking unpacking = new Unpacking();
    return found.isEmpty()
        ? nothing()
        : messages(
            found.stream()
                .map(it ->
                    received(it.message(), turn, broker, unpacking)
                        .asHalf(it.handle(), it.firstMs(), it.times()))
                .toList());
  }

  private Answer messages(List<ReceivedMessage> messages) {
    return of(OK, ReceivedMessage.answer(messages), time.nowMs());
  }

  private static ReceivedMessage received(
      Message stored, PopLease lease, String broker, Unpacking unpacking) {
    Delivered message = Delivered.of(stored, lease, broker, unpacking);
    Map<String, String> properties = new LinkedHashMap<>(message.properties());
    properties.put(PropertyText.KEYS, String.join(" ", message.keys()));
    properties.put(PropertyText.ORDERING_KEY, message.orderingKey());
    properties.put(
        PropertyText.DELIVER_AT, stored.property(MessageProperties.DELIVER_AT_MS).orElse(""));
    String text = message.body();
    return new ReceivedMessage(
        message.uniqueId(),
        message.receipt(),
        message.tag(),
        properties,
        text == null
            ? new BodyText(Objects.requireNonNullElse(message.bodyBase64(), ""), true)
            : BodyText.of(text),
        new ReceivedMessage.Turn(
            stored.bornTimeMs(),
            firstMs(stored, lease),
            lease.popTimeMs() + lease.invisibleMs(),
            message.attempt()));
  }

  /**
   * Returns the time of the group's first failed attempt, or else the time of this delivery.
   */
  private static long firstMs(Message stored, PopLease lease) {
    return AttemptHistory.of(stored.propertiesText()).stream()
        .findFirst()
        .map(AttemptHistory.Attempt::atMs)
        .orElse(lease.popTimeMs());
  }
}
