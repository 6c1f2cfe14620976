package io.escrowmq.protocol.http.alibaba;

import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.storage.HoldId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Applies the decisions of producers on their half messages.
 *
 * @param clientId the deciding client, for the audit record
 */
public record HalfMessageDecider(
    TransactionServices transactions,
    HalfMessagePoller poller,
    AlibabaProducer producer,
    String clientId) {

  /**
   * Returns the handle of a newly sent half message, as the text of its {@code HoldId}, which is
   * also how transaction lists show the handle.
   */
  static String handle(SendReceipt receipt) {
    return new HoldId(receipt.positions().getFirst(), receipt.queueOffset()).toString();
  }

  private static Optional<TransactionHandle> parsed(String handle) {
    try {
      HoldId id = HoldId.parse(handle);
      return Optional.of(new TransactionHandle(id.low(), id.high()))
          .filter(it -> it.queueOffset() >= 0 && it.commitLogOffset() >= 0);
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Applies a decision, and completes with a fault if the decision failed. */
  public CompletionStage<Optional<ReceiptFault>> decide(Decision decision, String handle) {
    Optional<TransactionHandle> transaction = parsed(handle);
    if (transaction.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.of(ReceiptFault.unknown(handle)));
    }
    String group = AlibabaSendRequest.producerGroup(producer.topic());
    return transactions
        .end(
            new EndRequest(
                transaction.get(), group, clientId, "", decision, poller.wasPolled(handle), true))
        .thenApply(ended -> {
          if (ended instanceof Ended.Decided) {
            poller.forget(handle);
          }
          // The SDKs throw on a fault, which would end the polling loop of a correct program.
          boolean recorded =
              ended instanceof Ended.StillOpen && poller.recordRollback(handle, producer);
          return recorded ? Optional.empty() : fault(handle, ended);
        });
  }

  private static Optional<ReceiptFault> fault(String handle, Ended ended) {
    return switch (ended) {
      case Ended.Decided _ -> Optional.empty();
      case Ended.Conflict it ->
          Optional.of(
              new ReceiptFault(
                  handle,
                  "TransactionConflict",
                  "The transaction was already decided as "
                      + it.recorded()
                      + "; nothing was changed."));
      case Ended.NotFound _ ->
          Optional.of(
              new ReceiptFault(
                  handle,
                  ReceiptFault.GONE,
                  "There is no such transaction, or it was decided so long ago that the"
                      + " decision is no longer retained."));
      case Ended.WrongGroup _ -> Optional.of(ReceiptFault.unknown(handle));
      case Ended.StillOpen _ ->
          Optional.of(
              new ReceiptFault(
                  handle,
                  "TransactionStillOpen",
                  "The half message may belong to another service, and stays open. "
                      + GrouplessProducer.ROLLBACK_REMEDY));
    };
  }
}
