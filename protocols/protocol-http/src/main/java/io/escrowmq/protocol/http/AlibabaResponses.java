package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.ProblemResponses.Problem;
import io.escrowmq.protocol.http.alibaba.AlibabaError;
import io.escrowmq.protocol.http.alibaba.AlibabaPropertyCodec;
import io.escrowmq.protocol.http.alibaba.AlibabaSendRequest;
import io.escrowmq.protocol.http.alibaba.HalfMessagePoller;
import io.escrowmq.protocol.http.alibaba.ReceiptFault;
import io.escrowmq.protocol.http.alibaba.ReceivedMessage;
import io.escrowmq.protocol.http.alibaba.XmlMessageBody;
import io.escrowmq.protocol.http.shard.LeasedBatch;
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

/** Builds the XML responses for Alibaba's SDKs. Thread-safe. */
final class AlibabaResponses implements ReceiveRoutes.ResponseFormat {

  private static final int OK = 200;
  private static final int CREATED = 201;
  private static final int NO_CONTENT = 204;
  private static final int NOT_FOUND = 404;

  private final TimeSource time;

  AlibabaResponses(TimeSource time) {
    this.time = time;
  }

  /** Returns the error response for a failed request. */
  static RouteResponse refusal(Problem problem, long nowMs) {
    String message =
        problem.hint().isEmpty() ? problem.detail() : problem.detail() + ". " + problem.hint();
    return of(AlibabaError.of(problem.status(), problem.code(), message), nowMs);
  }

  private static RouteResponse of(AlibabaError error, long nowMs) {
    return of(error.status(), error.xml(requestId(nowMs)), nowMs);
  }

  private static RouteResponse of(int status, byte[] xml, long nowMs) {
    return RouteResponse.written(
        status, "text/xml;charset=UTF-8", xml, Map.of("x-mq-request-id", requestId(nowMs)));
  }

  /**
   * Returns the current time as the request id. The SDKs show the id to their users, and an
   * operator can then find the log lines of that time.
   */
  private static String requestId(long nowMs) {
    return Instant.ofEpochMilli(nowMs).toString();
  }

  /** Returns the response for a stored message. */
  RouteResponse sent(AlibabaSendRequest message, SendReceipt receipt) {
    return of(CREATED, message.answer(receipt), time.nowMs());
  }

  /**
   * Returns the response to an acknowledgement or decision, which lists the receipts that could not
   * be processed.
   */
  RouteResponse settled(List<ReceiptFault> faults) {
    return faults.isEmpty()
        ? of(NO_CONTENT, new byte[0], time.nowMs())
        : of(NOT_FOUND, ReceiptFault.answer(faults), time.nowMs());
  }

  @Override
  public RouteResponse nothing() {
    return of(AlibabaError.NOTHING, time.nowMs());
  }

  @Override
  public RouteResponse found(List<LeasedBatch> batches) {
    BodyDecompressor bodyDecompressor = new BodyDecompressor();
    return messages(
        batches.stream()
            .flatMap(batch ->
                batch.answer().messages().stream()
                    .map(message ->
                        received(
                            message, batch.answer().lease(), batch.broker(), bodyDecompressor)))
            .toList());
  }

  /** Returns the response with the half messages that their producer must commit or roll back. */
  RouteResponse half(List<HalfMessagePoller.DueHalfMessage> found, String broker) {
    PopLease lease = new PopLease(time.nowMs(), HalfMessagePoller.LEASE_DURATION.toMillis(), 0);
    BodyDecompressor bodyDecompressor = new BodyDecompressor();
    return found.isEmpty()
        ? nothing()
        : messages(
            found.stream()
                .map(it ->
                    received(it.message(), lease, broker, bodyDecompressor)
                        .asHalf(it.handle(), it.firstMs(), it.times()))
                .toList());
  }

  private RouteResponse messages(List<ReceivedMessage> messages) {
    return of(OK, ReceivedMessage.answer(messages), time.nowMs());
  }

  private static ReceivedMessage received(
      Message stored, PopLease lease, String broker, BodyDecompressor bodyDecompressor) {
    DeliveredMessageJson message = DeliveredMessageJson.of(stored, lease, broker, bodyDecompressor);
    Map<String, String> properties = new LinkedHashMap<>(message.properties());
    properties.put(AlibabaPropertyCodec.KEYS, String.join(" ", message.keys()));
    properties.put(AlibabaPropertyCodec.ORDERING_KEY, message.orderingKey());
    properties.put(
        AlibabaPropertyCodec.DELIVER_AT,
        stored.property(MessageProperties.DELIVER_AT_MS).orElse(""));
    String text = message.body();
    return new ReceivedMessage(
        message.uniqueId(),
        message.receipt(),
        message.tag(),
        properties,
        text == null
            ? new XmlMessageBody(Objects.requireNonNullElse(message.bodyBase64(), ""), true)
            : XmlMessageBody.of(text),
        new ReceivedMessage.DeliveryTimes(
            stored.bornTimeMs(),
            firstMs(stored, lease),
            lease.popTimeMs() + lease.invisibleMs(),
            message.attempt()));
  }

  /** Returns the time of the group's first failed attempt, or else the time of this delivery. */
  private static long firstMs(Message stored, PopLease lease) {
    return AttemptHistory.of(stored.propertiesText()).stream()
        .findFirst()
        .map(AttemptHistory.Attempt::atMs)
        .orElse(lease.popTimeMs());
  }
}
