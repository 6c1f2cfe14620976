package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Pushes the messages of a topic to one consumer of a group as they arrive, with credit-based flow
 * control. The consumer grants credits, so a slow consumer causes no buffering. A waiting
 * subscription occupies no thread. Thread-safe.
 */
public final class PushSubscription implements AutoCloseable {

  private static final int MAX_BATCH_SIZE = 32;
  private static final long LONG_POLL_MS = 20_000;
  private static final long RETRY_BACKOFF_MS = 1_000;

  private final PopServices popping;
  private final ClientConnection connection;
  private final Wish options;
  private final Listener listener;
  private final Executor blocking;
  private long credits;
  private boolean popInFlight;
  private boolean closed;

  /**
   * The options of a push subscription: consumer group, topic, filter and lease.
   *
   * @param filter empty for all messages
   * @param ordered whether a queue's messages are delivered only after all earlier ones are
   *     acknowledged or returned
   * @param lease the lease duration of each message
   */
  public record Wish(
      String consumerGroup,
      String topic,
      Optional<Subscription> filter,
      boolean ordered,
      Duration lease) {

    /**
     * Returns the default options: all messages, starting at the oldest, with a lease of one
     * minute.
     */
    public static Wish of(String consumerGroup, String topic) {
      return new Wish(consumerGroup, topic, Optional.empty(), false, Duration.ofMinutes(1));
    }
  }

  /** The consumer's callbacks. Called on a virtual thread, one call at a time. */
  public interface Listener {

    /** Delivers a message, which uses one credit. */
    void deliver(PushedMessage message);

    /**
     * Reports that the subscription has ended with an error. Not called for transient errors or
     * after a close.
     */
    void failed(BrokerException reason);

    /**
     * Returns the number of messages for which the consumer's connection has room. A pop leases at
     * most this many messages, even if more credits are available. After returning 0, call {@link
     * #resume} as soon as there is room. Called on any thread, and must not block.
     */
    default int room() {
      return Integer.MAX_VALUE;
    }
  }

  /**
   * Creates a subscription without credits, which starts with the first {@link #request}.
   *
   * @param popping the caller's services; see {@link io.escrowmq.spi.protocol.BrokerServices#as}
   * @param blocking an executor that starts a virtual thread for each task
   */
  public PushSubscription(
      PopServices popping,
      ClientConnection connection,
      Wish options,
      Listener listener,
      Executor blocking) {
    this.popping = popping;
    this.connection = connection;
    this.options = options;
    this.listener = listener;
    this.blocking = blocking;
  }

  /** Grants credits for more messages. */
  public void request(int more) {
    synchronized (this) {
      credits += more;
    }
    fetchIfNeeded();
  }

  /** Continues a subscription whose listener has reported no {@link Listener#room}. */
  public void resume() {
    fetchIfNeeded();
  }

  /** Stops delivering. Messages that were already delivered can still be acknowledged. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
  }

  private void fetchIfNeeded() {
    int wanted;
    synchronized (this) {
      if (closed || popInFlight || credits <= 0) {
        return;
      }
      wanted = (int) Math.min(credits, Math.min(MAX_BATCH_SIZE, listener.room()));
      if (wanted <= 0) {
        return;
      }
      popInFlight = true;
    }
    blocking.execute(() -> {
      try {
        popping.pop(pop(wanted)).whenCompleteAsync(this::onPopComplete, blocking);
      } catch (RuntimeException e) {
        onPopComplete(null, e);
      }
    });
  }

  private PopRequest pop(int wanted) {
    return new PopRequest(
        connection,
        options.consumerGroup(),
        options.topic(),
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        wanted,
        options.lease().toMillis(),
        LONG_POLL_MS,
        options.filter(),
        options.ordered(),
        "");
  }

  private void onPopComplete(@Nullable PopAnswer answer, @Nullable Throwable failure) {
    boolean pause;
    if (answer == null) {
      BrokerException reason = reason(failure);
      pause =
          reason.code().kind() == ErrorCode.Kind.RETRIABLE
              || reason.code() == ErrorCode.TOPIC_NOT_FOUND;
      if (!pause) {
        fail(reason);
        return;
      }
    } else {
      pause = answer.status() == PopAnswer.Status.TOO_MANY_WAITING;
      try {
        deliver(answer);
      } catch (RuntimeException e) {
        // The listener failed. Its messages are redelivered when their leases expire.
        fail(reason(e));
        return;
      }
    }
    Executor next =
        pause
            ? CompletableFuture.delayedExecutor(RETRY_BACKOFF_MS, TimeUnit.MILLISECONDS, blocking)
            : Runnable::run;
    next.execute(() -> {
      synchronized (this) {
        popInFlight = false;
      }
      fetchIfNeeded();
    });
  }

  private void deliver(PopAnswer answer) {
    List<PushedMessage> pushed = new ArrayList<>();
    try (answer) {
      answer.messages().forEach(message -> pushed.add(pushed(answer, message)));
    }
    boolean open;
    synchronized (this) {
      open = !closed;
      credits -= open ? pushed.size() : 0;
    }
    for (PushedMessage message : pushed) {
      if (open) {
        listener.deliver(message);
      } else {
        // The subscription is closed. End the lease of the undelivered message, so that other
        // members need not wait for the lease to expire.
        var _ = message.extend(Duration.ZERO);
      }
    }
  }

  private PushedMessage pushed(PopAnswer answer, Message message) {
    Delivery delivery = Delivery.of(message, answer.lease());
    return new PushedMessage(
        PlainMessage.of(message),
        message.reconsumeTimes() + 1,
        delivery,
        options.consumerGroup(),
        popping,
        PushedMessage.Details.of(message));
  }

  private void fail(BrokerException reason) {
    boolean first;
    synchronized (this) {
      first = !closed;
      closed = true;
    }
    if (first) {
      listener.failed(reason);
    }
  }

  private static BrokerException reason(@Nullable Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof BrokerException refusal
        ? refusal
        : new BrokerException(
            ErrorCode.INTERNAL,
            "could not deliver messages: " + cause,
            "See the server's log for details.");
  }
}
