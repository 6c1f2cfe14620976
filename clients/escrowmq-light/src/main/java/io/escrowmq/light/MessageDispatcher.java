package io.escrowmq.light;

import io.escrowmq.light.internal.AsyncFailureLog;
import io.escrowmq.light.internal.CallbackPool;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.SendAccumulator;
import io.escrowmq.light.internal.SendGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends non-transactional messages with bounded memory. A {@link SendAccumulator} for each topic
 * gathers the messages and preserves the order within each ordering key. Thread-safe.
 */
final class MessageDispatcher {

  private static final long SWEEP_INTERVAL_MS = InFlightLimit.INTERVAL_MS;

  private final ClientContext clientContext;
  private final ClientTransport transport;
  private final InFlightLimit limit;
  private final boolean compress;
  private final Semaphore capacity;
  private final SendRouter router;
  private final Map<String, SendAccumulator<PendingSend>> accumulators = new ConcurrentHashMap<>();
  private final Map<Transaction, CompletableFuture<?>> decisions = new ConcurrentHashMap<>();
  private final CallbackPool callbacks;
  private final AsyncFailureLog asyncFailures;

  /** Read-locked from the release of a send's capacity until its callback is submitted. */
  private final ReadWriteLock finishing = new StampedLock().asReadWriteLock();

  /** Identifies the messages that are ordered relative to each other. */
  private record OrderingScope(String topic, String orderingKey) {}

  MessageDispatcher(ClientContext clientContext, InFlightLimit limit, boolean compress) {
    this.clientContext = clientContext;
    this.transport = clientContext.transport();
    this.limit = limit;
    this.compress = compress;
    this.capacity = new Semaphore(limit.slots());
    this.router = new SendRouter(transport.clock());
    this.asyncFailures = new AsyncFailureLog(transport.clock());
    this.callbacks =
        new CallbackPool(
            DaemonThreads.factory("callback"),
            check -> clientContext.schedule(CallbackPool.CHECK_INTERVAL_MS, check));
  }

  void start() {
    Future<?> unused = transport.scheduleRepeating(SWEEP_INTERVAL_MS, this::sweep);
  }

  private void sweep() {
    limit.adapt();
    long nowNanos = transport.clock().nanos();
    accumulators.forEach((topic, accumulator) -> {
      if (accumulator.sweep(nowNanos)) {
        accumulators.remove(topic, accumulator);
      }
      dispatchReady(accumulator, null);
    });
  }

  /**
   * Starts a send, and first waits while too many messages are in flight. If the message can be
   * sent at once, the calling thread writes the request itself, which gives the lowest latency.
   */
  CompletableFuture<Sent> send(Outgoing message, long deadlineNanos) {

    PendingSend send = newSend(message, false);
    send.setDeadline(deadlineNanos);
    if (awaitCapacity(send, deadlineNanos)) {
      enqueue(send, null, Thread.currentThread());
    }
    return send.outcome();
  }

  /**
   * Starts a send for each message, and waits whenever too many messages are in flight. If a
   * message fails, even before it is queued, the later messages with its ordering key fail too.
   */
  List<CompletableFuture<Sent>> sendEach(List<Outgoing> messages) {
    List<CompletableFuture<Sent>> all = new ArrayList<>(messages.size());
    Map<OrderingScope, PendingSend> latest = new HashMap<>();
    for (Outgoing message : messages) {
      PendingSend send = newSend(message, false);
      String key = message.orderingKey();
      PendingSend previous =
          key == null ? null : latest.put(new OrderingScope(message.topic(), key), send);
      if (acquirePaced(send)) {
        enqueue(send, previous, null);
      }
      all.add(send.outcome());
    }
    return all;
  }

  /** Starts a send, and first waits while too many messages are in flight. */
  CompletableFuture<Sent> sendAsync(Outgoing message) {
    PendingSend send = newSend(message, true);
    if (acquirePaced(send)) {
      enqueue(send, null, null);
    }
    return send.outcome();
  }

  void resumeKey(String topic, String orderingKey) {
    accumulatorOf(topic).resume(orderingKey);
  }

  /**
   * Acquires the capacity for a send, waiting at most for the client's timeout. An asynchronous
   * send also waits while too many callbacks are pending. Fails the send and returns false on
   * timeout. For speed, the clock is read only if the send has to wait.
   */
  private boolean acquirePaced(PendingSend send) {
    if ((send.isAsync() || !Thread.currentThread().isInterrupted())
        && !waitsForCallbacks(send)
        && capacity.tryAcquire(send.slots())) {
      return true;
    }
    // An I/O thread would wait for responses that only this thread can process.
    long deadline = DaemonThreads.isIoThread() ? transport.clock().nanos() : transport.deadline();
    // An ordered send gets no deadline yet, because it may wait behind thousands of sends with the
    // same key. Its timeout starts when it joins a request.
    if (send.message().orderingKey() == null) {
      send.setDeadline(deadline);
    }
    while (waitsForCallbacks(send)) {
      if (deadline - transport.clock().nanos() <= 0 || Thread.currentThread().isInterrupted()) {
        rejectAsBusy(send);
        return false;
      }
      transport.clock().trySleep(1);
    }
    return awaitCapacity(send, deadline);
  }

  private boolean waitsForCallbacks(PendingSend send) {
    return send.isAsync()
        && callbacks.backlog() >= limit.messages()
        && !CallbackPool.isPoolThread();
  }

  /** Acquires the capacity for a send, or fails the send and returns false. */
  private boolean awaitCapacity(PendingSend send, long deadlineNanos) {
    try {
      long leftNanos = deadlineNanos - transport.clock().nanos();
      if (capacity.tryAcquire(send.slots(), leftNanos, TimeUnit.NANOSECONDS)) {
        return true;
      }
      rejectAsBusy(send);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      reject(send, ClientException.Kind.UNAVAILABLE, "the thread was interrupted");
    }
    return false;
  }

  private PendingSend newSend(Outgoing message, boolean async) {
    return new PendingSend(message, async, limit.slotsFor(message.sizeBytes()), transport);
  }

  private void rejectAsBusy(PendingSend send) {
    reject(
        send,
        ClientException.Kind.BUSY,
        limit.messages()
            + " messages or 32 MiB are already in flight on this client. Wait for some sends"
            + " to complete");
  }

  private void reject(PendingSend send, ClientException.Kind kind, String why) {
    String topic = send.message().topic();
    for (var one = accumulatorOf(topic); !one.onRejected(send); one = accumulatorOf(topic)) {
      accumulators.remove(topic, one);
    }
    ClientException failure = new ClientException(kind, send.message() + " was not sent: " + why);
    report(send, failure);
    send.outcome().completeExceptionally(failure);
  }

  private void report(PendingSend send, ClientException failure) {
    transport.emit(events -> events.sendFailed(send.message().topic(), failure.kind()));
    if (send.isAsync()) {
      asyncFailures.add(failure);
    }
  }

  private SendAccumulator<PendingSend> accumulatorOf(String topic) {
    SendAccumulator<PendingSend> known = accumulators.get(topic);
    return known != null
        ? known
        : accumulators.computeIfAbsent(
            topic, _ -> new SendAccumulator<>(transport.clock(), transport.timeout().toNanos()));
  }

  /**
   * Passes a send, whose capacity is already acquired, to the accumulator of its topic.
   *
   * @param writer the calling thread if it may write to the socket itself, which can block; else
   *     null
   */
  private void enqueue(PendingSend send, @Nullable PendingSend previous, @Nullable Thread writer) {
    String topic = send.message().topic();
    SendAccumulator<PendingSend> accumulator = accumulatorOf(topic);
    switch (accumulator.add(send, previous)) {
      case QUEUED -> {}
      case READY -> dispatchReady(accumulator, writer);
      case PREDECESSOR_FAILED -> fail(List.of(send), PendingSend::predecessorFailed);
      case PAUSED -> fail(List.of(send), PendingSend::keyPaused);
      case RETIRED -> {
        accumulators.remove(topic, accumulator);
        enqueue(send, previous, writer);
      }
    }
  }

  /**
   * Sends the groups of messages that are ready. All groups are taken from the accumulator at once,
   * because each request that fails immediately would otherwise dispatch the next group
   * recursively.
   */
  private void dispatchReady(SendAccumulator<PendingSend> accumulator, @Nullable Thread writer) {
    for (SendGroup<PendingSend> group : accumulator.takeReady()) {
      new GroupDispatch(accumulator, group, writer).begin();
    }
  }

  /**
   * Releases the capacity of sends and completes their futures: on a callback thread for
   * asynchronous sends, and on the calling thread for the others.
   *
   * @param completion must hold no reference to the sends, because their memory no longer counts
   *     against the in-flight limit
   */
  private void finish(List<PendingSend> sends, ObjIntConsumer<CompletableFuture<Sent>> completion) {
    List<CompletableFuture<Sent>> futures = new ArrayList<>(sends.size());
    int slots = 0;
    int async = 0;
    for (PendingSend send : sends) {
      futures.add(send.outcome());
      slots += send.slots();
      async += send.isAsync() ? 1 : 0;
    }
    finishing.readLock().lock();
    try {
      capacity.release(slots);
      if (async == sends.size()) {
        callbacks.execute(async, i -> completion.accept(futures.get(i), i));
        return;
      }
      int[] asyncIndexes = new int[async];
      for (int i = 0, found = 0; i < sends.size(); i++) {
        if (sends.get(i).isAsync()) {
          asyncIndexes[found++] = i;
        } else {
          completion.accept(futures.get(i), i);
        }
      }
      if (async > 0) {
        callbacks.execute(
            async, i -> completion.accept(futures.get(asyncIndexes[i]), asyncIndexes[i]));
      }
    } finally {
      finishing.readLock().unlock();
    }
  }

  private void fail(List<PendingSend> sends, Function<PendingSend, ClientException> failures) {
    List<RuntimeException> each = new ArrayList<>(sends.size());
    for (PendingSend send : sends) {
      ClientException failure = send.withEarlierDoubt(failures.apply(send));
      each.add(send.exceptionFor(failure));
      report(send, failure);
    }
    finish(sends, (future, index) -> future.completeExceptionally(each.get(index)));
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
            callbacks.execute(1, unused -> ClientFutures.complete(result, value, failure)));
    return result;
  }

  /** Tracks an asynchronous commit or rollback, so that closing waits briefly for it. */
  void trackDecision(Transaction transaction, CompletableFuture<?> decision) {
    decisions.put(transaction, decision);
    ClientFutures.whenComplete(
        decision, (response, failure) -> decisions.remove(transaction, decision));
  }

  /**
   * Waits until the deadline for in-flight sends, then briefly for pending decisions and
   * application callbacks.
   */
  void drain(long deadlineNanos) throws InterruptedException {
    if (capacity.tryAcquire(
        limit.slots(), deadlineNanos - transport.clock().nanos(), TimeUnit.NANOSECONDS)) {
      capacity.release(limit.slots());
    }
    if (finishing.writeLock().tryLock(1, TimeUnit.SECONDS)) {
      finishing.writeLock().unlock();
    }
    ClientFutures.awaitCompletion(
        ClientFutures.allCompleted(decisions.values()), TimeUnit.SECONDS.toNanos(1));
    callbacks.shutdown();
    // Wait only briefly for the callbacks, because the calling thread may be one of them.
    callbacks.awaitTermination(TimeUnit.SECONDS.toNanos(1));
  }

  void close() {
    callbacks.shutdown();
  }

  /**
   * Routes the messages of one {@code SendGroup}, sends their requests, and reports their outcomes.
   */
  private final class GroupDispatch {
    private final SendAccumulator<PendingSend> accumulator;
    private final SendGroup<PendingSend> group;
    private final @Nullable Thread writer;
    private final Outgoing first;

    GroupDispatch(
        SendAccumulator<PendingSend> accumulator,
        SendGroup<PendingSend> group,
        @Nullable Thread writer) {
      this.accumulator = accumulator;
      this.group = group;
      this.writer = writer;
      this.first = group.sends().get(0).message();
    }

    void begin() {
      route(
          group.sends(),
          clientContext.topicRouteCache().forSending(first.topic(), group.deadlineNanos()));
    }

    private void route(List<PendingSend> sends, CompletableFuture<PublishedRoute> lookup) {
      ClientFutures.whenComplete(
          lookup,
          (route, failure) -> {
            if (route == null) {
              onFailed(sends, Objects.requireNonNull(failure));
            } else {
              for (List<PendingSend> ofQueue : SendRouter.byQueue(sends, route)) {
                group.requestsOf(ofQueue).forEach(some -> request(some, route));
              }
            }
          });
    }

    private void request(List<PendingSend> sends, PublishedRoute route) {
      try {
        request(sends, route, router.destinationsOf(sends.get(0), route).iterator());
      } catch (RuntimeException | Error e) { // includes a failure of an application's selector
        onFailed(sends, ClientFutures.failureOf(e));
      }
    }

    /** The later messages of a key wait in the accumulator, so a new route keeps their order. */
    private void request(
        List<PendingSend> sends,
        PublishedRoute route,
        Iterator<SendOperation.Destination> destinations) {
      SendOperation operation =
          new SendOperation(
              clientContext, sends, destinations.next(), compress, this::onBatchSupport);
      CompletableFuture<InboundFrame> response =
          RetryingRequest.begin(
              transport, operation, group.deadlineNanos(), Thread.currentThread().equals(writer));
      ClientFutures.whenComplete(
          response.thenAccept(frame -> {
            if (!operation.needsNewRoute(frame)) {
              onResponse(sends, operation, frame);
              return;
            }
            sends.forEach(send -> send.setBrokerInDoubt(null));
            if (destinations.hasNext()) {
              request(sends, route, destinations);
            } else {
              route(
                  sends,
                  clientContext
                      .topicRouteCache()
                      .afterRefusal(first.topic(), route, frame.remark(), group.deadlineNanos()));
            }
          }),
          (none, failure) -> {
            if (failure != null) {
              onRequestFailed(sends, route, failure);
            }
          });
    }

    /**
     * Fails the sends, unless a broker has refused a message because the cached route lists a queue
     * that the topic no longer has. That message is not stored, and is sent again with the current
     * route. The messages of a refused record batch are first resent singly, so only single
     * messages need this check.
     */
    private void onRequestFailed(
        List<PendingSend> sends, PublishedRoute route, ClientException failure) {
      if (failure.kind() != ClientException.Kind.REFUSED) {
        onFailed(sends, failure);
      } else if (failure.code() != ProtocolCodes.INVALID_PARAMETER || sends.size() > 1) {
        clientContext.topicRouteCache().refresh(first.topic()); // the topic may have been deleted
        onFailed(sends, failure);
      } else {
        ClientFutures.whenComplete(
            clientContext.topicRouteCache().queryForSending(first.topic(), group.deadlineNanos()),
            (current, lookupFailure) -> {
              if (current != null && current.layout().queueCount() < route.layout().queueCount()) {
                request(sends, current);
              } else {
                onFailed(sends, failure);
              }
            });
      }
    }

    private void onBatchSupport(boolean supported) {
      if (accumulator.setBatching(supported)) {
        dispatchReady(accumulator, null);
      }
    }

    private void onResponse(List<PendingSend> sends, SendOperation operation, InboundFrame frame) {
      if (frame.code() != ProtocolCodes.SUCCESS) {
        operation.passDoubtToMessages();
        accumulator.onRefusedAsBatch(group, sends);
        dispatchReady(accumulator, null);
        return;
      }
      IntFunction<Sent> results = operation.results(frame);
      accumulator.onStored(group, sends);
      if (transport.hasEvents()) {
        long nowNanos = transport.clock().nanos();
        for (PendingSend send : sends) {
          transport.emit(events -> events.sent(first.topic(), nowNanos - send.sinceNanos()));
        }
      }
      limit.acknowledged(sends.size());
      finish(sends, (future, index) -> future.complete(results.apply(index)));
      dispatchReady(accumulator, null);
    }

    private void onFailed(List<PendingSend> sends, ClientException failure) {
      List<PendingSend> successors = accumulator.onFailed(group, sends);
      fail(sends, _ -> failure);
      if (!successors.isEmpty()) {
        fail(successors, PendingSend::predecessorFailed);
      }
      dispatchReady(accumulator, null);
    }
  }
}
