package io.escrowmq.links.connector;

import io.escrowmq.links.MigratedQueue;
import io.escrowmq.links.MigrationReceiver;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Copies one queue of a RocketMQ broker with long polls. Thread-safe. */
final class RocketMqQueueFollower {

  private static final long IDLE_PAUSE_MS = 50;

  private final LinkThreads threads;
  private final TimeSource time;
  private final MigrationReceiver receiver;
  private final InetSocketAddress storeHost;
  private volatile MigratedQueue position;
  private volatile long sourceEnd;
  private volatile String error = "";
  private volatile boolean stopped;
  private volatile long copiedUntilMs;

  /** The connection on which the source has proved to continue the copied messages. */
  private volatile @Nullable RocketMqClient verified;

  RocketMqQueueFollower(
      LinkThreads threads,
      TimeSource time,
      MigrationReceiver receiver,
      InetSocketAddress storeHost,
      MigratedQueue position) {
    this.threads = threads;
    this.time = time;
    this.receiver = receiver;
    this.storeHost = storeHost;
    this.position = position;
  }

  MigratedQueue position() {
    return position;
  }

  /** Returns the time before which all messages are copied; 0 if it is unknown. */
  long copiedUntilMs() {
    return copiedUntilMs;
  }

  /** Whether the offsets of this connection mean the same messages as the copied offsets. */
  boolean isVerifiedOn(RocketMqClient source) {
    return source.equals(verified);
  }

  /** Runs until the connection closes. */
  void run(RocketMqClient source) {
    RetryBackoff backoff = new RetryBackoff();
    while (source.connection().isOpen()) {
      try {
        copyPage(source);
        error = "";
        stopped = false;
        backoff.reset();
      } catch (RuntimeException e) {
        if (source.connection().isOpen()) {
          verified = null;
          stopped = !error.isEmpty();
          error = threads.report(e, error);
          threads.pause(backoff.nextDelayMs());
        }
      }
    }
  }

  private void copyPage(RocketMqClient source) {
    MigratedQueue from = receiver.reload(position);
    if (from.next() != position.next() || from.alignedUntil() > position.alignedUntil()) {
      position = from;
    }
    if (!isVerifiedOn(source)) {
      source.requireContinuation(from.source(), from.next(), receiver.lastCopied(from));
      verified = source;
    }
    RocketMqClient.PulledPage page = source.pull(from.source(), from.next());
    sourceEnd = page.end();
    if (page.next() > from.next()) {
      receiver.store(from, page.messages(), page.next(), storeHost);
    } else {
      threads.pause(IDLE_PAUSE_MS);
    }
    if (page.next() >= page.end()) {
      copiedUntilMs = time.nowMs();
    } else if (!page.messages().isEmpty()) {
      copiedUntilMs = page.messages().getLast().storeTimeMs();
    }
  }

  Optional<String> obstacle() {
    return stopped
        ? Optional.of(
            "Queue %s of broker %s is not being copied: %s"
                .formatted(position.source(), position.sourceBroker(), error))
        : Optional.empty();
  }

  LinkStatus.QueueStatus status() {
    MigratedQueue now = position;
    return new LinkStatus.QueueStatus(
        LinkStatus.Direction.INBOUND,
        now.sourceBroker(),
        now.source(),
        now.next(),
        Math.max(0, sourceEnd - now.next()),
        0,
        now.missed(),
        "",
        false);
  }
}
