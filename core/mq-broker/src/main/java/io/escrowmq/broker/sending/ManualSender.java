package io.escrowmq.broker.sending;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ManualSends.Result;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Stores the messages that an operator sends through the console or the command line. The writes
 * are submitted without waiting for each other, so that they share syncs. The audit record is
 * durable before the first write, so no message is stored unaudited.
 */
final class ManualSender {

  /** The errors after which a write may have taken effect. */
  private static final Set<ErrorCode> UNKNOWN_OUTCOMES =
      Set.of(ErrorCode.STORE_UNAVAILABLE, ErrorCode.NOT_SERVING, ErrorCode.INTERNAL);

  private final SendServices sending;
  private final AuditLog audit;

  ManualSender(SendServices sending, AuditLog audit) {
    this.sending = sending;
    this.audit = audit;
  }

  Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
    SendKey firstKey = keys.getFirst();
    long bytes = requests.stream().mapToLong(request -> request.body().remaining()).sum();
    Map<String, ?> details =
        Map.of(
            "idempotencyKey", firstKey.text(),
            "first", firstKey.number(),
            "messages", requests.size(),
            "bytes", bytes);
    BrokerExceptions.run(() -> audit.note("message.send", requests.getFirst().topic(), details));
    List<CompletableFuture<SentOnce>> writes = new ArrayList<>();
    for (SendRequest request : requests) {
      SendKey key = keys.get(writes.size());
      CompletableFuture<SentOnce> write = sending.sendOnce(request, key).toCompletableFuture();
      writes.add(write);
      // The refusal of an unchecked send concerns only its own key, and is not immediate.
      if (request.layoutVersion() > TopicLayout.UNCHECKED_OFFSET
          && write.handle((_, failure) -> failure != null).join()) {
        break;
      }
      // Stop at the first refused message. A refusal by admission fails the future immediately, so
      // no later message can overtake the refused one.
      // An outdated layout refuses all new messages, but later ones may be repetitions.
      if (write.isCompletedExceptionally()
          && !(write.exceptionNow() instanceof BrokerException e
              && e.code() == ErrorCode.STALE_LAYOUT)) {
        break;
      }
    }
    return result(writes);
  }

  private static Result result(List<CompletableFuture<SentOnce>> writes) {
    int stored = 0;
    int repeated = 0;
    int uncertain = 0;
    Optional<BrokerException> failure = Optional.empty();
    for (int index = 0; index < writes.size(); index++) {
      try {
        SentOnce sent = BrokerExceptions.await(writes.get(index));
        // A message that compaction or retention has removed was stored by an earlier request.
        if (sent instanceof SentOnce.OtherMessage) {
          SendReceipt _ = sent.receiptOrRefusal();
        }
        if (failure.isPresent()) {
          uncertain = index + 1 - stored;
        } else {
          stored++;
          repeated += sent instanceof SentOnce.Stored it && !it.repeated() ? 0 : 1;
        }
      } catch (BrokerException e) {
        failure = failure.or(() -> Optional.of(e));
        uncertain = UNKNOWN_OUTCOMES.contains(e.code()) ? index + 1 - stored : uncertain;
      }
    }
    return new Result(stored, repeated, uncertain, failure);
  }
}
