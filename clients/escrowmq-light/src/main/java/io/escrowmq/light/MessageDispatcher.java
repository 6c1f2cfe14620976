package io.escrowmq.light;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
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
 * Sends non-transactional messages with bounded memory, preserving the order within each ordering
 * key. Thread-safe.
 */
final class MessageDispatcher {

  /** The unit in which in-flight capacity is counted. A message takes at least one unit. */
  private static final int UNIT_BYTES = 4 << 10;

  /** Allows up to 8,192 messages or 32 MiB in flight. */
  private static final int MAX_IN_FLIGHT_UNITS = 8_192;

  private static final int CALLBACK_THREADS = 4;

  private final ClientContext clientContext;
  private final ClientTransport transport;
  private final Semaphore capacity = new Semaphore(MAX_IN_FLIGHT_UNITS);
  private final AtomicInteger roundRobin;
  private final Map<OrderingScope, CompletableFuture<Sent>> lastSends = new ConcurrentHashMap<>();
  private final Map<Transaction, CompletableFuture<?>> decisions = new ConcurrentHashMap<>();

  /** Completes the futures returned to the application, whose callbacks may block. */
  private final ThreadPoolExecutor callbacks =
      new ThreadPoolExecutor(
          CALLBACK_THREADS,
          CALLBACK_THREADS,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(), // bounded by sendAsync
          ClientTransport.daemonThreadFactory("callback"),
          (task, closed) -> task.run());

  /** Identifies the messages that are ordered relative to each other. */
  private record OrderingScope(String topic, String orderingKey) {
    static @Nullable OrderingScope of(Outgoing message) {
      return message
          .find(PropertyCodec.ORDERING_KEY)
          .map(key -> new OrderingScope(message.topic(), key))
          .orElse(null);
    }
  }

  MessageDispatcher(ClientContext clientContext) {
    this.clientContext = clientContext;
    this.transport = clientContext.transport();
    this.roundRobin = new AtomicInteger(transport.clock().random().nextInt());
    callbacks.allowCoreThreadTimeOut(true);
  }

  /**
   * Waits for capacity and writes the request on the calling thread, which has the lowest latency
   * for a single message.
   */
  CompletableFuture<Sent> send(Outgoing message, long deadlineNanos) {
    return sendWhenPermitted(
        new SendOperation(message, deadlineNanos, Thread.currentThread()), ClientFutures.DONE);
  }

  /** Like {@link #send}, but not ordered relative to other in-flight messages. */
  CompletableFuture<Sent> sendUnordered(Outgoing message) {
    return sendWhenPermitted(
        new SendOperation(message, null, transport.deadline(), Thread.currentThread()),
        ClientFutures.DONE);
  }

  /**
   * Waits for capacity for each message. No message overtakes an earlier one with its ordering key,
   * even if the earlier one fails immediately.
   */
  List<CompletableFuture<Sent>> sendEach(List<Outgoing> messages) {
    List<CompletableFuture<Sent>> all = new ArrayList<>();
    Map<OrderingScope, CompletableFuture<?>> previous = new HashMap<>();
    for (Outgoing message : messages) {
      SendOperation sendOperation = new SendOperation(message, transport.deadline(), null);
      CompletableFuture<Sent> outcome =
          sendWhenPermitted(
              sendOperation,
              previous.getOrDefault(sendOperation.orderingScope, ClientFutures.DONE));
      if (sendOperation.orderingScope != null) {
        previous.put(sendOperation.orderingScope, outcome);
      }
      all.add(outcome);
    }
    return all;
  }

  private CompletableFuture<Sent> sendWhenPermitted(
      SendOperation sendOperation, CompletableFuture<?> previous) {
    try {
      long leftNanos = sendOperation.deadlineNanos - transport.clock().nanos();
      return capacity.tryAcquire(unitsOf(sendOperation.message), leftNanos, TimeUnit.NANOSECONDS)
          ? sendOperation.begin(previous)
          : busy(sendOperation.message);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return notSent(
          sendOperation.message, ClientException.Kind.UNAVAILABLE, "the thread was interrupted");
    }
  }

  /** Starts a send, or fails with {@code BUSY} if there is no capacity. Does not block. */
  CompletableFuture<Sent> sendAsync(Outgoing message) {
    if (callbacks.getQueue().size() >= MAX_IN_FLIGHT_UNITS
        || !capacity.tryAcquire(unitsOf(message))) {
      return busy(message);
    }
    return onCallbackThread(
        new SendOperation(message, transport.deadline(), null).begin(ClientFutures.DONE));
  }

  /** Like {@link #sendAsync}, but waits for capacity. */
  CompletableFuture<Sent> sendPaced(Outgoing message) {
    long deadline = transport.deadline();
    while (callbacks.getQueue().size() >= MAX_IN_FLIGHT_UNITS) {
      if (deadline - transport.clock().nanos() <= 0 || Thread.currentThread().isInterrupted()) {
        return busy(message);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
    return onCallbackThread(
        sendWhenPermitted(new SendOperation(message, deadline, null), ClientFutures.DONE));
  }

  /**
   * Returns a future with the same outcome that completes on a callback thread, which the
   * application may block.
   */
  <T> CompletableFuture<T> onCallbackThread(CompletableFuture<T> outcome) {
    CompletableFuture<T> result = new CompletableFuture<>();
    ClientFutures.whenComplete(
        outcome,
        (value, failure) ->
            callbacks.execute(() -> ClientFutures.complete(result, value, failure)));
    return result;
  }

  /** Tracks an asynchronous commit or rollback, so that closing waits briefly for it. */
  void trackDecision(Transaction transaction, CompletableFuture<?> decision) {
    decisions.put(transaction, decision);
    ClientFutures.whenComplete(
        decision, (response, failure) -> decisions.remove(transaction, decision));
  }

  private static int unitsOf(Outgoing message) {
    return Math.min(MAX_IN_FLIGHT_UNITS, 1 + message.sizeBytes() / UNIT_BYTES);
  }

  private CompletableFuture<Sent> busy(Outgoing message) {
    return notSent(
        message,
        ClientException.Kind.BUSY,
        MAX_IN_FLIGHT_UNITS
            + " messages or 32 MiB are already in flight on this client. Wait for some sends"
            + " to complete");
  }

  private CompletableFuture<Sent> notSent(Outgoing message, ClientException.Kind kind, String why) {
    transport.emit(events -> events.sendFailed(message.topic(), kind));
    return CompletableFuture.failedFuture(
        new ClientException(kind, message + " was not sent: " + why));
  }

  /**
   * Waits until the deadline for in-flight sends, then briefly for pending decisions and
   * application callbacks.
   */
  void drain(long deadlineNanos) throws InterruptedException {
    if (capacity.tryAcquire(
        MAX_IN_FLIGHT_UNITS, deadlineNanos - transport.clock().nanos(), TimeUnit.NANOSECONDS)) {
      capacity.release(MAX_IN_FLIGHT_UNITS);
    }
    ClientFutures.awaitCompletion(
        ClientFutures.allCompleted(decisions.values()), TimeUnit.SECONDS.toNanos(1));
    callbacks.shutdown();
    // Wait only briefly, because the client may be closed from a callback.
    callbacks.awaitTermination(1, TimeUnit.SECONDS);
  }

  void close() {
    callbacks.shutdown();
  }

  /** The send of one message. All attempts are identical except for the {@code repeated} field. */
  private final class SendOperation implements RetryingRequest.Operation {
    private final String id;
    private final long bornMs = transport.clock().nowMs();
    private final long sinceNanos = transport.clock().nanos();
    private final Outgoing message;
    private long deadlineNanos;
    private final @Nullable Thread writer;
    private final @Nullable OrderingScope orderingScope;
    private @Nullable CompletableFuture<Sent> outcome;
    private List<ServerChannel> candidates = List.of();
    private int queue = OutboundRequest.ANY_QUEUE;
    private String broker = "";

    SendOperation(Outgoing message, long deadlineNanos, @Nullable Thread writer) {
      this(message, OrderingScope.of(message), deadlineNanos, writer);
    }

    SendOperation(
        Outgoing message,
        @Nullable OrderingScope orderingScope,
        long deadlineNanos,
        @Nullable Thread writer) {
      this.message = message;
      this.id = message.id(clientContext.idGenerator());
      this.deadlineNanos = deadlineNanos;
      this.writer = writer;
      this.orderingScope = orderingScope;
    }

    /**
     * Starts the send after its predecessors. Thousands of sends may be chained, so the chain uses
     * dependent futures: they propagate a failure iteratively, whereas callbacks would overflow the
     * stack.
     *
     * @param previous the previous send with the same ordering key, which may already have failed
     */
    CompletableFuture<Sent> begin(CompletableFuture<?> previous) {
      if (orderingScope == null) {
        return dispatch().handle(this::end);
      }
      CompletableFuture<CompletableFuture<?>> earlier = new CompletableFuture<>();
      CompletableFuture<Sent> mine =
          earlier
              .thenCompose(all -> all.handle((stored, failure) -> failure == null))
              .thenCompose(allStored -> allStored ? dispatchInOrder() : predecessorFailed())
              .handle(this::end);
      outcome = mine;
      CompletableFuture<?> before = lastSends.put(orderingScope, mine);
      earlier.complete(before == null ? previous : CompletableFuture.allOf(before, previous));
      return mine;
    }

    /**
     * Dispatches the send after its predecessors. If no thread is waiting for this send, the
     * timeout restarts here, because thousands of successful predecessors may have used it up.
     */
    private CompletableFuture<Sent> dispatchInOrder() {
      deadlineNanos = writer == null ? transport.deadline() : deadlineNanos;
      return dispatch();
    }

    private CompletableFuture<Sent> predecessorFailed() {
      return CompletableFuture.failedFuture(
          new ClientException(
              ClientException.Kind.UNAVAILABLE,
              message
                  + " was not sent, because an earlier message with the same ordering key failed"));
    }

    private CompletableFuture<Sent> dispatch() {
      return clientContext
          .topicRouteCache()
          .forSending(message.topic(), deadlineNanos)
          .thenCompose(this::sendRequest)
          .thenApply(this::toSendResult);
    }

    private CompletableFuture<InboundFrame> sendRequest(PublishedRoute route) {
      PublishedRoute.TargetQueue targetQueue = message.selectQueue(route).orElse(null);
      if (targetQueue != null) {
        candidates = List.of(targetQueue.broker());
        queue = targetQueue.queue();
      } else {
        candidates =
            message
                .find(PropertyCodec.IDEMPOTENCY_KEY)
                .map(key -> List.of(route.brokerOf(key)))
                .orElse(route.writableBrokers());
      }
      return RetryingRequest.begin(
          transport, this, deadlineNanos, Thread.currentThread().equals(writer));
    }

    @Override
    public ServerChannel channel() {
      ServerChannel serverChannel =
          candidates.size() == 1
              ? candidates.get(0)
              : ServerChannel.choose(candidates, roundRobin.incrementAndGet());
      broker = serverChannel.name();
      return serverChannel;
    }

    @Override
    public OutboundRequest request(boolean repeated) {
      if (repeated) {
        transport.emit(events -> events.repeated(message.topic()));
      }
      return message
          .toRequest(
              new OutboundRequest(ProtocolCodes.SEND),
              clientContext.producerGroup(),
              queue,
              bornMs,
              id)
          .with("repeated", repeated);
    }

    @Override
    public String description() {
      return "sending message " + id + " to topic " + message.topic();
    }

    /**
     * Builds the send result. A message with an idempotency key gets the id of the first message
     * stored with that key.
     */
    private Sent toSendResult(InboundFrame response) {
      String stored = response.field("transactionId");
      return new Sent(
          stored.isEmpty() ? id : stored,
          message.topic(),
          broker,
          (int) response.number("queueId"),
          response.number("queueOffset"));
    }

    /**
     * Releases the capacity, then returns the result or throws the failure that the application
     * receives.
     */
    private Sent end(@Nullable Sent sent, @Nullable Throwable failure) {
      if (orderingScope != null) {
        lastSends.remove(orderingScope, outcome);
      }
      capacity.release(unitsOf(message));
      if (failure == null) {
        transport.emit(
            events -> events.sent(message.topic(), transport.clock().nanos() - sinceNanos));
        return Objects.requireNonNull(sent);
      }
      ClientException why = ClientFutures.failureOf(failure);
      transport.emit(events -> events.sendFailed(message.topic(), why.kind()));
      if (why.kind() == ClientException.Kind.REFUSED && !candidates.isEmpty()) {
        clientContext
            .topicRouteCache()
            .refresh(message.topic()); // the topic may have fewer queues than the cached route
      }
      throw why;
    }
  }
}
