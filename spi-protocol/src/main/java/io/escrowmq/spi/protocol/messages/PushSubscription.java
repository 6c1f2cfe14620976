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
 * Messages of a topic pushed to one consumer of a group, on arrival, as far as the consumer has
 * room: it says how many more it can take, and a slow one costs its own credits and no memory. A
 * subscription that waits holds no thread. Thread-safe.
 */
public final class PushSubscription implements AutoCloseable {

  private static final int MOST_AT_ONCE = 32;
  private static final long WAIT_MS = 20_000;
  private static final long PAUSE_MS = 1_000;

  private final PopServices popping;
  private final ClientConnection connection;
  private final Wish wish;
  private final Listener listener;
  private final Executor blocking;
  private long credits;
  private boolean asking;
  private boolean closed;

  /**
   * What a consumer wants.
   *
   * @param filter empty for everything
   * @param ordered messages of a queue only when all before them are acknowledged or given back
   * @param fromEnd a new group begins with what comes from now on, else with the oldest message
   * @param lease for how long the consumer has each message
   */
  public record Wish(
      String consumerGroup,
      String topic,
      Optional<Subscription> filter,
      boolean ordered,
      boolean fromEnd,
      Duration lease) {

    /** Everything, from the oldest message on, a minute for each. */
    public static Wish of(String consumerGroup, String topic) {
      return new Wish(consumerGroup, topic, Optional.empty(), false, false, Duration.ofMinutes(1));
    }
  }

  /** The consumer's side. Called on a virtual thread, once at a time. */
  public interface Listener {

    /** A message, which costs one credit. */
    void deliver(PushedMessage message);

    /** There will be no more messages. Not called for what passes, nor after a close. */
    void failed(BrokerException reason);
  }

  /**
   * A subscription without credits: it begins with the first {@link #request}.
   *
   * @param popping of the caller, see {@link io.escrowmq.spi.protocol.BrokerServices#as}
   * @param blocking starts a virtual thread for each task
   */
  public PushSubscription(
      PopServices popping,
      ClientConnection connection,
      Wish wish,
      Listener listener,
      Executor blocking) {
    this.popping = popping;
    this.connection = connection;
    this.wish = wish;
    this.listener = listener;
    this.blocking = blocking;
  }

  /** The consumer can take so many more. */
  public void request(int more) {
    synchronized (this) {
      credits += more;
    }
    ask();
  }

  /** Delivers nothing more. What was delivered can still be acknowledged. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
  }

  private void ask() {
    int wanted;
    synchronized (this) {
      if (closed || asking || credits <= 0) {
        return;
      }
      asking = true;
      wanted = (int) Math.min(credits, MOST_AT_ONCE);
    }
    blocking.execute(() -> {
      try {
        popping.pop(pop(wanted)).whenCompleteAsync(this::answered, blocking);
      } catch (RuntimeException e) {
        answered(null, e);
      }
    });
  }

  private PopRequest pop(int wanted) {
    return new PopRequest(
        connection,
        wish.consumerGroup(),
        wish.topic(),
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        wanted,
        wish.lease().toMillis(),
        WAIT_MS,
        wish.fromEnd(),
        wish.filter(),
        wish.ordered(),
        "");
  }

  private void answered(@Nullable PopAnswer answer, @Nullable Throwable failure) {
    boolean pause;
    if (answer == null) {
      BrokerException reason = reason(failure);
      pause =
          reason.code().kind() == ErrorCode.Kind.RETRIABLE
              || reason.code() == ErrorCode.TOPIC_NOT_FOUND;
      if (!pause) {
        end(reason);
        return;
      }
    } else {
      pause = answer.status() == PopAnswer.Status.TOO_MANY_WAITING;
      try {
        deliver(answer);
      } catch (RuntimeException e) {
        // The listener's: what it got comes again when its time is over.
        end(reason(e));
        return;
      }
    }
    Executor next =
        pause
            ? CompletableFuture.delayedExecutor(PAUSE_MS, TimeUnit.MILLISECONDS, blocking)
            : Runnable::run;
    next.execute(() -> {
      synchronized (this) {
        asking = false;
      }
      ask();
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
        // Nobody has seen it: others of the group need not wait until its time is over.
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
        wish.consumerGroup(),
        popping,
        PushedMessage.Details.of(message));
  }

  private void end(BrokerException reason) {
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
            ErrorCode.INTERNAL, "messages cannot be read: " + cause, "The server's log says why.");
  }
}
