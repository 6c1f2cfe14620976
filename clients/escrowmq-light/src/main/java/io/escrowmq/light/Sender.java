package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends non-transactional messages with bounded memory, preserving the order within each ordering key. Thread-safe.
 */
final class Sender {

  /**
   * The unit in which in-flight capacity is counted. A message takes at least one unit.
   */
  private static final int UNIT_BYTES = 4 << 10;

  /**
   * Allows up to 8,192 messages or 32 MiB in flight.
   */
  private static final int UNITS = 8_192;

  private static final int CALLBACK_THREADS = 4;

  private final Session session;
  private final Transport transport;
  private final Semaphore room = new Semaphore(UNITS);
  private final AtomicInteger turn;
  private final Map<Sequence, CompletableFuture<Sent>> newest = new ConcurrentHashMap<>();
  private final Map<Transaction, CompletableFuture<?>> decisions = new ConcurrentHashMap<>();

  /**
   * Completes the futures returned to the application, whose callbacks may block.
   */
  private final ThreadPoolExecutor callbacks =
      new ThreadPoolExecutor(
          CALLBACK_THREADS,
          CALLBACK_THREADS,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(), // bounded by sendAsync
          Transport.daemons("callback"),
          (task, closed) -> task.run());

  /**
   * Identifies the messages that are ordered relative to each other.
   */
  private record Sequence(String topic, String orderingKey) {
    static @Nullable Sequence of(Outgoing message) {
      return message
          .find(Properties.ORDERING_KEY)
          .map(key -> new Sequence(message.topic(), key))
          .orElse(null);
    }
  }

  Sender(Session session) {
    this.session = session;
    this.transport = session.transport();
    this.turn = new AtomicInteger(transport.clock().random().nextInt());
    callbacks.allowCoreThreadTimeOut(true);
  }

  /**
   * Waits for capacity and writes the request on the calling thread, which has the lowest latency for a single message.
   */
  CompletableFuture<Sent> send(Outgoing message, long deadlineNanos) {
    return whenThereIsRoom(new Send(message, deadlineNanos, Thread.currentThread()), Futures.DONE);
  }

  /**
   * Like {@link #send}, but not ordered relative to other in-flight messages.
   */
  CompletableFuture<Sent> sendAlone(Outgoing message) {
    return whenThereIsRoom(
        new Send(message, null, transport.deadline(), Thread.currentThread()), Futures.DONE);
  }

  /**
   * Waits for capacity for each message. No message overtakes an earlier one with its ordering key, even if the earlier one fails immediately.
   */
  List<CompletableFuture<Sent>> sendEach(List<Outgoing> messages) {
    List<CompletableFuture<Sent>> all = new ArrayList<>();
    Map<Sequence, CompletableFuture<?>> previous = new HashMap<>();
    for (Outgoing message : messages) {
      Send send = new Send(message, transport.deadline(), null);
      CompletableFuture<Sent> outcome =
          whenThereIsRoom(send, previous.getOrDefault(send.sequence, Futures.DONE));
      if (send.sequence != null) {
        previous.put(send.sequence, outcome);
      }
      all.add(outcome);
    }
    return all;
  }

  private CompletableFuture<Sent> whenThereIsRoom(Send send, CompletableFuture<?> previous) {
    try {
      long leftNanos = send.deadlineNanos - transport.clock().nanos();
      return room.tryAcquire(unitsOf(send.message), leftNanos, TimeUnit.NANOSECONDS)
          ? send.begin(previous)
          : busy(send.message);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return notSent(send.message, ClientException.Kind.UNAVAILABLE, "the thread is interrupted");
    }
  }

  /**
   * Starts a send, or fails with {@code BUSY} if there is no capacity. Does not block.
   */
  CompletableFuture<Sent> sendAsync(Outgoing message) {
    if (callbacks.getQueue().size() >= UNITS || !room.tryAcquire(unitsOf(message))) {
      return busy(message);
    }
    return told(new Send(message, transport.deadline(), null).begin(Futures.DONE));
  }

  /**
   * Like {@link #sendAsync}, but waits for capacity.
   */
  CompletableFuture<Sent> sendPaced(Outgoing message) {
    long deadline = transport.deadline();
    while (callbacks.getQueue().size() >= UNITS) {
      if (deadline - transport.clock().nanos() <= 0 || Thread.currentThread().isInterrupted()) {
        return busy(message);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
    return told(whenThereIsRoom(new Send(message, deadline, null), Futures.DONE));
  }

  /**
   * Returns a future with the same outcome that completes on a callback thread, which the application may block.
   */
  <T> CompletableFuture<T> told(CompletableFuture<T> outcome) {
    CompletableFuture<T> told = new CompletableFuture<>();
    Futures.then(
        outcome,
        (value, failure) -> callbacks.execute(() -> Futures.complete(told, value, failure)));
    return told;
  }

  /**
   * Tracks an asynchronous commit or rollback, so that closing waits briefly for it.
   */
  void deciding(Transaction transaction, CompletableFuture<?> decision) {
    decisions.put(transaction, decision);
    Futures.then(decision, (answer, failure) -> decisions.remove(transaction, decision));
  }

  private static int unitsOf(Outgoing message) {
    return Math.min(UNITS, 1 + message.sizeBytes() / UNIT_BYTES);
  }

  private CompletableFuture<Sent> busy(Outgoing message) {
    return notSent(
        message,
        ClientException.Kind.BUSY,
        UNITS + " messages or 32 MiB of this client are in flight. Wait for some sends to complete");
  }

  private CompletableFuture<Sent> notSent(Outgoing message, ClientException.Kind kind, String why) {
    transport.tell(events -> events.sendFailed(message.topic(), kind));
    return CompletableFuture.failedFuture(
        new ClientException(kind, message + " was not sent: " + why));
  }

  /**
   * Waits until the deadline for in-flight sends, then briefly for pending decisions and application callbacks.
   */
  void drain(long deadlineNanos) throws InterruptedException {
    if (room.tryAcquire(UNITS, deadlineNanos - transport.clock().nanos(), TimeUnit.NANOSECONDS)) {
      room.release(UNITS);
    }
    Futures.endsInTime(Futures.allEnded(decisions.values()), TimeUnit.SECONDS.toNanos(1));
    callbacks.shutdown();
    // Wait only briefly, because the client may be closed from a callback.
    callbacks.awaitTermination(1, TimeUnit.SECONDS);
  }

  void close() {
    callbacks.shutdown();
  }

  /**
   * The send of one message. All attempts are identical except for the {@code repeated} field.
   */
  private final class Send implements Exchange.Task {
    private final String id;
    private final long bornMs = transport.clock().nowMs();
    private final long sinceNanos = transport.clock().nanos();
    private final Outgoing message;
    private long deadlineNanos;
    private final @Nullable Thread writer;
    private final @Nullable Sequence sequence;
    private @Nullable CompletableFuture<Sent> outcome;
    private List<Link> candidates = List.of();
    private int queue = Request.ANY_QUEUE;
    private String broker = "";

    Send(Outgoing message, long deadlineNanos, @Nullable Thread writer) {
      this(message, Sequence.of(message), deadlineNanos, writer);
    }

    Send(
        Outgoing message,
        @Nullable Sequence sequence,
        long deadlineNanos,
        @Nullable Thread writer) {
      this.message = message;
      this.id = message.id(session.ids());
      this.deadlineNanos = deadlineNanos;
      this.writer = writer;
      this.sequence = sequence;
    }

    /**
     * Starts the send after its predecessors. Thousands of sends may be chained, so the chain uses dependent futures: they propagate a failure iteratively, whereas callbacks would overflow the stack.
     * @param previous the previous send with the same ordering key, which may already have failed
     */
    CompletableFuture<Sent> begin(CompletableFuture<?> previous) {
      if (sequence == null) {
        return dispatch().handle(this::end);
      }
      CompletableFuture<CompletableFuture<?>> earlier = new CompletableFuture<>();
      CompletableFuture<Sent> mine =
          earlier
              .thenCompose(all -> all.handle((stored, failure) -> failure == null))
              .thenCompose(allStored -> allStored ? inTurn() : overtaken())
              .handle(this::end);
      outcome = mine;
      CompletableFuture<?> before = newest.put(sequence, mine);
      earlier.complete(before == null ? previous : CompletableFuture.allOf(before, previous));
      return mine;
    }

    /**
     * If no thread is waiting for this send, the timeout restarts here, because thousands of successful predecessors may have used it up.
     */
    private CompletableFuture<Sent> inTurn() {
      deadlineNanos = writer == null ? transport.deadline() : deadlineNanos;
      return dispatch();
    }

    private CompletableFuture<Sent> overtaken() {
      return CompletableFuture.failedFuture(
          new ClientException(
              ClientException.Kind.UNAVAILABLE,
              message + " was not sent, because an earlier one with its ordering key failed"));
    }

    private CompletableFuture<Sent> dispatch() {
      return session
          .routes()
          .forSending(message.topic(), deadlineNanos)
          .thenCompose(this::exchange)
          .thenApply(this::sentOf);
    }

    private CompletableFuture<Frame> exchange(Route route) {
      Route.Place place = message.placeIn(route).orElse(null);
      if (place != null) {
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

    /**
     * A message with an idempotency key gets the id of the first message stored with that key.
     */
    private Sent sentOf(Frame answer) {
      String stored = answer.field("transactionId");
      return new Sent(
          stored.isEmpty() ? id : stored,
          message.topic(),
          broker,
          (int) answer.number("queueId"),
          answer.number("queueOffset"));
    }

    /**
     * Releases the capacity, then returns the result or throws the failure that the application receives.
     */
    private Sent end(@Nullable Sent sent, @Nullable Throwable failure) {
      if (sequence != null) {
        newest.remove(sequence, outcome);
      }
      room.release(unitsOf(message));
      if (failure == null) {
        transport.tell(
            events -> events.sent(message.topic(), transport.clock().nanos() - sinceNanos));
        return Objects.requireNonNull(sent);
      }
      ClientException why = Futures.failureOf(failure);
      transport.tell(events -> events.sendFailed(message.topic(), why.kind()));
      if (why.kind() == ClientException.Kind.REFUSED && !candidates.isEmpty()) {
        session.routes().refresh(message.topic()); // the topic may have fewer queues than the cached route
      }
      throw why;
    }
  }
}
