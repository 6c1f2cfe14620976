package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Pops from retry and dead-letter topics. The caller also needs permission on each message's origin
 * topic. Messages are peeked and checked before they are leased, because a message that is leased
 * and then withheld would use up a delivery attempt.
 */
record FailedMessagePopper(PopServices popping, PermissionChecker permissionChecker) {

  CompletionStage<PopAnswer> pop(PopRequest request) {
    return popping
        .hasMessages(request)
        .thenComposeAsync(_ -> popping.peek(request), CheckedSending.BLOCKING_EXECUTOR)
        .thenComposeAsync(
            peeked -> popping.pop(withoutWait(request, countAllowed(peeked))),
            CheckedSending.BLOCKING_EXECUTOR)
        .thenApply(this::allowed);
  }

  private int countAllowed(PopAnswer peeked) {
    try (PopAnswer allowed = allowed(peeked)) {
      return allowed.messages().size();
    }
  }

  /**
   * Truncates the response before the first message that the caller may not consume, and throws if
   * that is the first message. Omitted messages that were leased are redelivered automatically.
   */
  PopAnswer allowed(PopAnswer answer) {
    List<Message> allowed = permissionChecker.consumablePrefix(answer.messages(), answer::close);
    return new PopAnswer(answer.status(), allowed, answer.lease(), answer.rest(), answer.sources());
  }

  private static PopRequest withoutWait(PopRequest request, int messages) {
    return new PopRequest(
        request.connection(),
        request.consumerGroup(),
        request.topic(),
        request.queue(),
        request.stride(),
        Math.max(1, messages),
        request.invisibleMs(),
        // The connection recognizes a dropping consumer by its wait.
        request.connection().mayDropAtRetryLimit(request) ? 1 : 0,
        request.subscription(),
        request.ordered(),
        request.attemptId(),
        request.batching(),
        request.reader());
  }
}
