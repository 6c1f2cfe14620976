package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.BatchBodyDecoder;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Send;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.IdempotencyKey;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;

/** Handles send, end-transaction, recall and send-back requests. Never blocks. */
final class SendRequestHandler {
  private static final String DEFAULT_TEMPLATE = "TBW102";
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final BrokerServices services;

  SendRequestHandler(BrokerServices services) {
    this.services = services;
  }

  /** Returns whether the send may share a write with the sends around it. */
  private static boolean isPipelined(Send send) {
    return send.kind() == Send.Kind.SINGLE
        && send.attempt() == Send.Attempt.UNSPECIFIED
        && !send.properties().contains(PropertyNames.IDEMPOTENCY_KEY);
  }

  CompletionStage<RemotingResponse> send(Send send, RemotingConnection from) {
    if (isPipelined(send)) {
      SendRequest request = request(send, send.properties(), send.body(), from);
      return from.sendPipeline().send(services, request).thenApply(this::receipt);
    }
    from.sendPipeline().flush();
    if (send.attempt() != Send.Attempt.UNSPECIFIED
        && (send.kind() == Send.Kind.BATCH || send.kind() == Send.Kind.REPLY)) {
      throw new ProtocolException(
          Fault.BAD_FIELD,
          "retries are deduplicated only for single messages: send a batch or a reply"
              + " without the header field 'repeated'");
    }
    return switch (send.kind()) {
      case SINGLE ->
          sendSingle(request(send, send.properties(), send.body(), from), send.attempt());
      case RECORD_BATCHES ->
          respond(
              services
                  .sending()
                  .repeatable()
                  .sendRecordBatches(
                      request(send, send.properties(), send.body(), from),
                      send.attempt() == Send.Attempt.RETRY),
              send.attempt());
      case REPLY ->
          services
              .sending()
              .reply(request(send, send.properties(), send.body(), from))
              .thenApply(this::receipt);
      case BATCH -> {
        List<BatchSendRequest.Entry> entries =
            BatchBodyDecoder.decode(send.body()).stream()
                .map(entry ->
                    new BatchSendRequest.Entry(entry.flag(), entry.properties(), entry.body()))
                .toList();
        SendRequest envelope = request(send, send.properties(), EMPTY, from);
        yield services
            .sending()
            .sendBatch(new BatchSendRequest(envelope, entries))
            .thenApply(this::receipt);
      }
    };
  }

  private CompletionStage<RemotingResponse> sendSingle(SendRequest request, Send.Attempt attempt) {
    SendServices sending = services.sending();
    CompletionStage<SendReceipt> stored =
        IdempotencyKey.sendOnce(sending, request)
            .orElseGet(() ->
                attempt == Send.Attempt.UNSPECIFIED
                    ? sending.send(request)
                    : sending.repeatable().send(request, attempt == Send.Attempt.RETRY));
    return respond(stored, attempt);
  }

  private CompletionStage<RemotingResponse> respond(
      CompletionStage<SendReceipt> stored, Send.Attempt attempt) {
    CompletionStage<RemotingResponse> response = stored.thenApply(this::receipt);
    return attempt == Send.Attempt.FIRST
        ? response.exceptionallyCompose(RemotingErrorMapper::notStoredOrFail)
        : response;
  }

  static SendRequest request(
      Send send, String properties, ByteBuffer body, RemotingConnection from) {
    return new SendRequestBuilder(send.topic())
        .sender(send.producerGroup(), from.clientId(), from.remoteAddress(), send.bornTimeMs())
        .newTopic(
            routesKeysWithoutLayout(send) ? SendRequest.ONE_BROKER_TEMPLATE : send.defaultTopic(),
            send.defaultTopicQueues())
        .queue(send.queue())
        .layoutVersion(send.layoutVersion())
        .oneWay(send.oneWay())
        .flags(send.flag(), send.systemFlag())
        .contents(properties, body)
        .reconsumed(send.reconsumeTimes(), limit(send.maxReconsumeTimes()))
        .build();
  }

  /** Only light clients mark their attempts, and they name a queue only for a key. */
  private static boolean routesKeysWithoutLayout(Send send) {
    return send.attempt() != Send.Attempt.UNSPECIFIED
        && send.layoutVersion() == TopicLayout.NO_VERSION
        && (send.queue() >= 0 || send.properties().contains(PropertyNames.IDEMPOTENCY_KEY))
        && send.defaultTopic().equals(DEFAULT_TEMPLATE);
  }

  private static OptionalInt limit(int maxReconsumeTimes) {
    return maxReconsumeTimes < 0 ? OptionalInt.empty() : OptionalInt.of(maxReconsumeTimes);
  }

  private RemotingResponse receipt(SendReceipt receipt) {
    return RemotingResponse.success(new SendResponseFields(services.identity(), receipt));
  }

  /**
   * Handles a request about a previously sent message: a transaction decision, a recall, or a
   * consumer's send-back.
   */
  CompletionStage<RemotingResponse> handleFollowUp(RequestFields header, RemotingConnection from) {
    return switch (header.code()) {
      case RequestCodes.END_TRANSACTION -> endTransaction(header, from);
      case RequestCodes.RECALL_MESSAGE ->
          services
              .sending()
              .recall(header.text("topic"), header.text("recallHandle"))
              .thenApply(uniqueKey -> RemotingResponse.success(Map.of("msgId", uniqueKey)));
      default ->
          services
              .sending()
              .sendBack(
                  new SendBackRequest(
                      header.text("group"),
                      header.longNumber("offset"),
                      header.textOr("originMsgId", ""),
                      header.number("delayLevel"),
                      limit(header.numberOr("maxReconsumeTimes", -1)),
                      header.numberOr("attempts", 0),
                      new ConsumerFailure(
                          header.textOr("exceptionClass", ""),
                          header.textOr("exceptionMessage", ""))))
              .thenApply(_ -> RemotingResponse.success());
    };
  }

  private CompletionStage<RemotingResponse> endTransaction(
      RequestFields header, RemotingConnection from) {
    int decision = header.number("commitOrRollback");
    String group = header.text("producerGroup");
    String messageId = header.textOr("msgId", "");
    EndRequest request =
        new EndRequest(
            new TransactionHandle(
                header.longNumber("tranStateTableOffset"), header.longNumber("commitLogOffset")),
            group,
            from.decider(),
            header.textOr("transactionId", messageId),
            switch (decision) {
              case 0 -> Decision.UNKNOWN;
              case 8 -> Decision.COMMIT;
              case 12 -> Decision.ROLLBACK;
              default ->
                  throw new ProtocolException(
                      Fault.BAD_FIELD,
                      "request 37 refused: the header field 'commitOrRollback' is "
                          + decision
                          + "; it must be 0 (unknown), 8 (commit) or 12 (rollback)");
            },
            header.flag("fromTransactionCheck", false),
            !header.oneWay());
    return services
        .sending()
        .transactions()
        .end(request)
        .thenApply(ended -> toResponse("transaction of message " + messageId, group, ended));
  }

  private static RemotingResponse toResponse(String transaction, String group, Ended ended) {
    return switch (ended) {
      case Ended.Decided decided -> RemotingResponse.success();
      case Ended.StillOpen open -> RemotingResponse.success();
      case Ended.Conflict conflict ->
          RemotingResponse.error(
              ResponseCodes.ILLEGAL_OPERATION,
              "the %s was already decided as %s; a decision is final, nothing was changed"
                  .formatted(transaction, conflict.recorded()));
      case Ended.NotFound none ->
          RemotingResponse.error(
              ResponseCodes.SYSTEM_ERROR,
              "there is no %s, or its decision is older than the time for which decisions"
                      .formatted(transaction)
                  + " are retained; nothing was changed");
      case Ended.WrongGroup other ->
          RemotingResponse.error(
              ResponseCodes.SYSTEM_ERROR,
              ("the %s was started by a producer group other than %s; nothing was changed."
                      + " End the transaction from the group that sent the message")
                  .formatted(transaction, group));
    };
  }
}
