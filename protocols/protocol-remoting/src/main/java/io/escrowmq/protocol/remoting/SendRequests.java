package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.BatchBody;
import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Send;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerIdentity;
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
import io.escrowmq.spi.protocol.messages.IdempotencyKey;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Handles send, end-transaction, recall and send-back requests. Never blocks.
 */
final class SendRequests {
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final BrokerServices services;

  SendRequests(BrokerServices services) {
    this.services = services;
  }

  CompletionStage<Answer> send(Send send, RemotingConnection from) {
    if (send.which() != Send.Try.UNTOLD && send.kind() != Send.Kind.SINGLE) {
      throw new ProtocolException(
          Fault.BAD_FIELD,
          "retries are deduplicated only for single messages: send a batch or a reply" + " without the header field 'repeated'");
    }
    return switch (send.kind()) {
      case SINGLE -> single(request(send, send.properties(), send.body(), from), send.which());
      case REPLY ->
          services
              .sending()
              .reply(request(send, send.properties(), send.body(), from))
              .thenApply(this::receipt);
      case BATCH -> {
        List<BatchSendRequest.Entry> entries =
            BatchBody.decode(send.body()).stream()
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

  private CompletionStage<Answer> single(SendRequest request, Send.Try which) {
    SendServices sending = services.sending();
    CompletionStage<SendReceipt> stored =
        IdempotencyKey.sendOnce(sending, request)
            .orElseGet(() ->
                which == Send.Try.UNTOLD
                    ? sending.send(request)
                    : sending.repeatable().send(request, which == Send.Try.LATER));
    CompletionStage<Answer> answer = stored.thenApply(this::receipt);
    return which == Send.Try.FIRST ? answer.exceptionallyCompose(Refusals::unlessStored) : answer;
  }

  static SendRequest request(
      Send send, String properties, ByteBuffer body, RemotingConnection from) {
    return new SendRequestBuilder(send.topic())
        .sender(send.producerGroup(), from.clientId(), from.remoteAddress(), send.bornTimeMs())
        .newTopic(send.defaultTopic(), send.defaultTopicQueues())
        .queue(send.queue())
        .flags(send.flag(), send.systemFlag())
        .contents(properties, body)
        .reconsumed(send.reconsumeTimes(), limit(send.maxReconsumeTimes()))
        .build();
  }

  private static OptionalInt limit(int maxReconsumeTimes) {
    return maxReconsumeTimes < 0 ? OptionalInt.empty() : OptionalInt.of(maxReconsumeTimes);
  }

  private Answer receipt(SendReceipt receipt) {
    BrokerIdentity self = services.identity();
    Map<String, String> fields = HashMap.newHashMap(8);
    fields.put("msgId", messageIds(self, receipt.positions()));
    fields.put("queueId", Integer.toString(receipt.queue()));
    fields.put("queueOffset", Long.toString(receipt.queueOffset()));
    fields.put("transactionId", receipt.uniqueKey());
    receipt.recallHandle().ifPresent(handle -> fields.put("recallHandle", handle));
    // Clients read both fields without checking that they are present.
    fields.put("MSG_REGION", self.region());
    fields.put("TRACE_ON", "true");
    return Answer.success(fields);
  }

  private static String messageIds(BrokerIdentity self, List<Long> positions) {
    if (positions.size() == 1) {
      return OffsetId.of(self.address(), positions.getFirst());
    }
    return positions.stream()
        .map(position -> OffsetId.of(self.address(), position))
        .collect(Collectors.joining(","));
  }

  /**
   * Handles a request about a previously sent message: a transaction decision, a recall, or a consumer's send-back.
   */
  CompletionStage<Answer> later(Fields ask, RemotingConnection from) {
    return switch (ask.code()) {
      case RequestCodes.END_TRANSACTION -> end(ask, from);
      case RequestCodes.RECALL_MESSAGE ->
          services
              .sending()
              .recall(ask.text("topic"), ask.text("recallHandle"))
              .thenApply(uniqueKey -> Answer.success(Map.of("msgId", uniqueKey)));
      default ->
          services
              .sending()
              .sendBack(
                  new SendBackRequest(
                      ask.text("group"),
                      ask.longNumber("offset"),
                      ask.textOr("originMsgId", ""),
                      ask.number("delayLevel"),
                      limit(ask.numberOr("maxReconsumeTimes", -1))))
              .thenApply(_ -> Answer.success());
    };
  }

  private CompletionStage<Answer> end(Fields ask, RemotingConnection from) {
    int decision = ask.number("commitOrRollback");
    String group = ask.text("producerGroup");
    String messageId = ask.textOr("msgId", "");
    EndRequest request =
        new EndRequest(
            new TransactionHandle(
                ask.longNumber("tranStateTableOffset"), ask.longNumber("commitLogOffset")),
            group,
            from.decider(),
            ask.textOr("transactionId", messageId),
            switch (decision) {
              case 0 -> Decision.UNKNOWN;
              case 8 -> Decision.COMMIT;
              case 12 -> Decision.ROLLBACK;
              default ->
                  throw new ProtocolException(
                      Fault.BAD_FIELD,
                      "request 37 refused: the header field 'commitOrRollback' is "
                          + decision
                          + ", but only 0 (unknown), 8 (commit) and 12 (rollback) exist");
            },
            ask.flag("fromTransactionCheck", false),
            !ask.oneWay());
    return services
        .sending()
        .transactions()
        .end(request)
        .thenApply(ended -> ended("transaction of message " + messageId, group, ended));
  }

  private static Answer ended(String transaction, String group, Ended ended) {
    return switch (ended) {
      case Ended.Decided decided -> Answer.success();
      case Ended.StillOpen open -> Answer.success();
      case Ended.Conflict conflict ->
          Answer.refusal(
              ResponseCodes.ILLEGAL_OPERATION,
              "the %s was already decided as %s; a decision is final, nothing was changed"
                  .formatted(transaction, conflict.recorded()));
      case Ended.NotFound none ->
          Answer.refusal(
              ResponseCodes.SYSTEM_ERROR,
              "there is no %s, or its decision is older than the time for which decisions".formatted(transaction)
                  + " are retained; nothing was changed");
      case Ended.WrongGroup other ->
          Answer.refusal(
              ResponseCodes.SYSTEM_ERROR,
              ("the %s was started by a producer group other than %s; nothing was changed." + " End the transaction from the group that sent the message")
                  .formatted(transaction, group));
    };
  }
}
