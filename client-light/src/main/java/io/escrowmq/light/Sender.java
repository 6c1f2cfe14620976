package io.escrowmq.light;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Sends messages outside of transactions, with bounded memory and in order. Thread-safe. */
final class Sender {

  /** Room is counted in these; a message takes one at least. */
  private static final int UNIT_BYTES = 4 << 10;

  /** So 8,192 messages or 32 MiB may be unanswered. */
  private static final int UNITS = 8_192;

  private final Session session;
  private final Transport transport;
  private final Semaphore room = new Semaphore(UNITS);
  private final AtomicInteger turn = new AtomicInteger(ThreadLocalRandom.current().nextInt());
  private final Map<Sequence, CompletableFuture<Sent>> newest = new ConcurrentHashMap<>();

  /** Messages that are in order with each other. */
  private record Sequence(String topic, String orderingKey) {}

  Sender(Session session) {
    this.session = session;
    this.transport = session.transport();
  }

  /**
   * Waits for room, and begins.
   *
   * @param writes whether this thread writes the request itself, which is quickest for one message
   */
  CompletableFuture<Sent> send(Outgoing message, long deadlineNanos, boolean writes) {
    try {
      long leftNanos = deadlineNanos - System.nanoTime();
      return room.tryAcquire(unitsOf(message), leftNanos, TimeUnit.NANOSECONDS)
          ? begin(new Send(message, deadlineNanos, writes ? Thread.currentThread() : null))
          : busy(message);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClientException(
          ClientException.Kind.UNAVAILABLE,
          message + " was not sent: the thread is interrupted",
          e);
    }
  }

  /** Begins if there is room; does not block. */
  CompletableFuture<Sent> offer(Outgoing message) {
    return room.tryAcquire(unitsOf(message))
        ? begin(new Send(message, transport.deadline(), null))
        : busy(message);
  }

  private static int unitsOf(Outgoing message) {
    return Math.min(UNITS, 1 + message.sizeBytes() / UNIT_BYTES);
  }

  private CompletableFuture<Sent> busy(Outgoing message) {
    transport.tell(events -> events.sendFailed(message.topic(), ClientException.Kind.BUSY));
    return CompletableFuture.failedFuture(
        new ClientException(
            ClientException.Kind.BUSY,
            "%s was not sent: %s messages or 32 MiB of this client are unanswered. Wait for some of them"
                .formatted(message, UNITS)));
  }

  private CompletableFuture<Sent> begin(Send send) {
    CompletableFuture<Sent> before =
        send.sequence == null ? null : newest.put(send.sequence, send.outcome);
    if (before == null) {
      send.route();
    } else {
      Futures.then(before, (stored, failure) -> send.follow(failure));
    }
    return send.outcome;
  }

  /** Waits until nothing is unanswered, or the deadline. */
  void drain(long deadlineNanos) throws InterruptedException {
    if (room.tryAcquire(UNITS, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
      room.release(UNITS);
    }
  }

  /** One message on its way. All its tries are the same but for the field {@code repeated}. */
  private final class Send implements Exchange.Task {
    private final String id = session.ids().next();
    private final long bornMs = System.currentTimeMillis();
    private final long sinceNanos = System.nanoTime();
    private final CompletableFuture<Sent> outcome = new CompletableFuture<>();
    private final Outgoing message;
    private final long deadlineNanos;
    private final @Nullable Thread writer;
    private final @Nullable Sequence sequence;
    private List<Link> candidates = List.of();
    private int queue = Route.ANY_QUEUE;
    private String broker = "";

    Send(Outgoing message, long deadlineNanos, @Nullable Thread writer) {
      this.message = message;
      this.deadlineNanos = deadlineNanos;
      this.writer = writer;
      this.sequence =
          message
              .find(Properties.ORDERING_KEY)
              .map(key -> new Sequence(message.topic(), key))
              .orElse(null);
    }

    /** The one before it has ended. */
    void follow(@Nullable ClientException failure) {
      if (failure == null) {
        route();
        return;
      }
      ClientException overtakes =
          new ClientException(
              ClientException.Kind.UNAVAILABLE,
              message + " was not sent, because an earlier one with its ordering key failed");
      // Not on this stack: thousands may wait behind each other.
      ForkJoinPool.commonPool().execute(() -> end(null, overtakes));
    }

    void route() {
      Futures.then(
          session
              .routes()
              .forSending(message.topic(), deadlineNanos)
              .thenCompose(this::exchange)
              .thenApply(this::sentOf),
          this::end);
    }

    private CompletableFuture<Frame> exchange(Route route) {
      if (sequence != null) {
        Route.Place place = route.placeOf(sequence.orderingKey());
        candidates = List.of(place.broker());
        queue = place.queue();
      } else {
        candidates =
            message
                .find(Properties.IDEMPOTENCY_KEY)
                .map(key -> List.of(route.brokerOf(key)))
                .orElse(route.senders());
      }
      return Exchange.begin(transport, this, deadlineNanos, Thread.currentThread().equals(writer));
    }

    @Override
    public Link link() {
      Link link =
          candidates.size() == 1
              ? candidates.get(0)
              : Link.choose(candidates, turn.incrementAndGet());
      broker = link.name();
      return link;
    }

    @Override
    public Request request(boolean repeated) {
      if (repeated) {
        transport.tell(events -> events.repeated(message.topic()));
      }
      return message
          .into(new Request(Codes.SEND), session.producerGroup(), queue, bornMs, id)
          .with("repeated", repeated);
    }

    @Override
    public String what() {
      return "sending message " + id + " to topic " + message.topic();
    }

    /** A message with an idempotency key has the id of the first one with that key. */
    private Sent sentOf(Frame answer) {
      String stored = answer.field("transactionId");
      return new Sent(
          stored.isEmpty() ? id : stored,
          message.topic(),
          broker,
          (int) answer.number("queueId"),
          answer.number("queueOffset"));
    }

    private void end(@Nullable Sent sent, @Nullable ClientException failure) {
      if (sequence != null) {
        newest.remove(sequence, outcome);
      }
      if (failure == null) {
        transport.tell(events -> events.sent(message.topic(), System.nanoTime() - sinceNanos));
      } else {
        transport.tell(events -> events.sendFailed(message.topic(), failure.kind()));
        if (failure.kind() == ClientException.Kind.REFUSED && !candidates.isEmpty()) {
          session.routes().refresh(message.topic()); // it may have lost queues
        }
      }
      room.release(unitsOf(message));
      Futures.complete(outcome, sent, failure);
    }
  }
}
