package io.escrowmq.links.connector;

import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps the retries of a large message that cannot be stored from saturating a slow connection.
 * Such a message is retried rarely. If the message repeatedly fails to reach the receiver, its
 * queue is reported as stopped. Not thread-safe.
 */
final class StoppedQueueTracker {

  /**
   * The retry of a large message is delayed by this multiple of the time spent on the message, so
   * that retries use at most a tenth of the connection's time.
   */
  private static final int RETRY_TIME_DIVISOR = 10;

  private static final int MAX_TRANSFER_FAILURES = 3;

  private final TimeSource time;
  private final Map<QueueId, Long> deferredUntilMs = new HashMap<>();
  private final Map<QueueId, TransferFailure> failures = new HashMap<>();

  private record TransferFailure(long offset, int count, long durationMs, String reason) {}

  StoppedQueueTracker(TimeSource time) {
    this.time = time;
  }

  Set<QueueId> deferredQueues() {
    deferredUntilMs.values().removeIf(untilMs -> untilMs <= time.steadyMs());
    return deferredUntilMs.keySet();
  }

  /**
   * Stores a batch at the receiver. The batch was read with the limit {@code maxBytes}, and its
   * transfer began at {@code startMs}.
   */
  void store(LinkSession session, LinkBatch batch, int maxBytes, long startMs) {
    // Look for a message larger than maxBytes. Such a message is always alone in its batch.
    batch.parts().stream()
        .filter(it -> it.records().size() == 1 && it.records().getFirst().size() > maxBytes)
        .findFirst()
        .ifPresentOrElse(
            part -> storeLarge(session, batch, part, startMs), () -> session.store(batch));
  }

  private void storeLarge(
      LinkSession session, LinkBatch batch, LinkBatch.QueuePart part, long startMs) {
    Message message = part.records().getFirst();
    TransferFailure before =
        Optional.ofNullable(failures.remove(part.source()))
            .filter(it -> it.offset() == message.queueOffset())
            .orElse(new TransferFailure(message.queueOffset(), 0, 0, ""));
    if (before.count() >= MAX_TRANSFER_FAILURES) {
      String reason =
          ("the message of %s bytes does not reach the receiver. Raise escrowmq.remoting.frame-timeout or"
                  + " escrowmq.remoting.max-frame-size there. The last error was: %s")
              .formatted(message.size(), before.reason());
      LinkBatch.QueuePart failed =
          new LinkBatch.QueuePart(
              part.source(),
              part.from(),
              before.offset(),
              part.missed(),
              MessageFingerprint.NONE,
              List.of(),
              reason);
      defer(session.store(new LinkBatch(List.of(failed), false)), before.durationMs());
      return;
    }
    try {
      defer(session.store(batch), time.steadyMs() - startMs);
    } catch (BrokerException e) {
      if (e.getCause() instanceof IOException || e.code() == ErrorCode.MESSAGE_ILLEGAL) {
        failures.put(
            part.source(),
            new TransferFailure(
                before.offset(),
                before.count() + 1,
                before.durationMs() + time.steadyMs() - startMs,
                e.describe()));
      }
      throw e;
    }
  }

  private void defer(List<QueueId> queues, long spentMs) {
    queues.forEach(
        queue -> deferredUntilMs.put(queue, time.steadyMs() + spentMs * RETRY_TIME_DIVISOR));
  }
}
