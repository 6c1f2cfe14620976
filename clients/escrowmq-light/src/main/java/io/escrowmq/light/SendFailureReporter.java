package io.escrowmq.light;

import io.escrowmq.light.internal.ProtocolCodes;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports failed sends to the client's events. Also logs one failed asynchronous send a minute,
 * because an application may ignore the futures. Thread-safe.
 */
final class SendFailureReporter {
  private static final Logger log = LoggerFactory.getLogger(SendFailureReporter.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClientTransport transport;
  private final AtomicLong nextLogNanos;
  private final AtomicLong asyncFailures = new AtomicLong();

  SendFailureReporter(ClientTransport transport) {
    this.transport = transport;
    this.nextLogNanos = new AtomicLong(transport.clock().nanos());
  }

  static ClientException predecessorFailed(PendingSend send) {
    return new ClientException(
        ClientException.Kind.UNAVAILABLE,
        send.message()
            + " was not sent, because an earlier message with the same ordering key failed");
  }

  static ClientException keyPaused(PendingSend send) {
    return new ClientException(
        ClientException.Kind.REFUSED,
        ProtocolCodes.MESSAGE_ILLEGAL,
        ("%s was not sent, because its ordering key is paused since an asynchronous send failed."
                + " Send the key's first failed message again, or call resumeKey to continue"
                + " without that message")
            .formatted(send.message()),
        null);
  }

  void report(PendingSend send, ClientException failure) {
    transport.emit(events -> events.sendFailed(send.message().topic(), failure.kind()));
    if (send.isAsync()) {
      long total = asyncFailures.incrementAndGet();
      long nowNanos = transport.clock().nanos();
      long dueNanos = nextLogNanos.get();
      if (nowNanos - dueNanos >= 0
          && nextLogNanos.compareAndSet(dueNanos, nowNanos + LOG_INTERVAL_NANOS)) {
        log.warn("An asynchronous send failed ({} so far): {}", total, failure.getMessage());
      }
    }
  }
}
