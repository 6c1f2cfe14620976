package io.escrowmq.spring.internal.sending;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Received;
import io.escrowmq.light.Sent;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.messages.MessageDraft;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Sends messages outside transactions. Thread-safe. */
public record PlainSender(SharedClient client) {

  public SendReceipt send(MessageDraft draft) {
    LastDecision.await();
    try {
      return receipt(draft, client.get().send(draft.outgoing()));
    } catch (ClientException | IllegalArgumentException | IllegalStateException e) {
      throw failed(draft, e);
    }
  }

  /**
   * Sends a message without waiting for the response. Blocks only while too many messages are
   * unacknowledged.
   */
  public CompletableFuture<SendReceipt> sendAsync(MessageDraft draft) {
    if (draft.orderingKey() != null) {
      LastDecision.await();
    }
    CompletableFuture<SendReceipt> stored = new CompletableFuture<>();
    try {
      CompletableFuture<?> unused =
          client
              .get()
              .sendAsync(draft.outgoing())
              .handle((sent, failure) ->
                  failure == null
                      ? stored.complete(receipt(draft, sent))
                      : stored.completeExceptionally(failed(draft, failure)));
    } catch (IllegalArgumentException | IllegalStateException e) {
      stored.completeExceptionally(failed(draft, e));
    }
    return stored;
  }

  public Received request(MessageDraft request, Duration timeout) {
    LastDecision.await();
    try {
      Received reply =
          client.wire().request(FailureNotices.acceptNotices(request.outgoing()), timeout);
      FailureNotices.check(reply);
      return reply;
    } catch (ClientException e) {
      throw e.kind() == ClientException.Kind.NO_REPLY
          ? new SendFailedException(request + " received no reply within " + timeout, e)
          : failed(request, e);
    } catch (IllegalArgumentException | IllegalStateException e) {
      throw failed(request, e);
    }
  }

  private SendFailedException failed(MessageDraft draft, Throwable cause) {
    return new SendFailedException(
        draft + " is not known to be stored (" + client.address() + "): " + cause.getMessage(),
        cause);
  }

  private static SendReceipt receipt(MessageDraft message, Sent sent) {
    return new SendReceipt(
        sent.id(),
        message.deliverAt() == null
            ? Optional.of(new SendReceipt.Place(sent.broker(), sent.queue(), sent.offset()))
            : Optional.empty());
  }
}
