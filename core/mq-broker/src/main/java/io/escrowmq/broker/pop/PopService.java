package io.escrowmq.broker.pop;

import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.members.ConsumeModeTracker;
import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.offsets.GroupCursor;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.MessageLease;
import io.escrowmq.broker.offsets.PopStateStore;
import io.escrowmq.broker.offsets.SkipRequest;
import io.escrowmq.broker.offsets.StartOffsets;
import io.escrowmq.broker.pop.PendingPop.Kind;
import io.escrowmq.broker.pop.PendingPop.Progress;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.DeliverySpans;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopAnswer.Status;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopLeases;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The entry point of POP consumption. Validates requests, reads the queues one after another, and
 * parks requests that find no messages.
 */
public final class PopService implements PopServices, PopLeases {

  /**
   * A generation that is never assigned, because Apache RocketMQ clients interpret this number as a
   * special marker.
   */
  private static final int RESERVED_GENERATION = 999;

  /** The maximum lease duration. Bounds how long a failed consumer can block an ordered group. */
  static final long MAX_INVISIBLE_MS = Duration.ofHours(12).toMillis();

  private final Storage storage;
  private final GroupCursors cursors;
  private final RedeliveryService redelivery;
  private final BrokerRuntime runtime;
  private final ReadChecks checks;
  private final PopFilters filters;
  private final StartOffsets startOffsets;
  private final BrokerSettings settings;
  private final RequestModes modes;
  private final ConsumerGroups consumers;
  private final PopCounters counters = new PopCounters();
  private final PopWaiters waiters;
  private final AtomicInteger generations;
  private final QueueOrder order;
  private volatile FailureListener failures = (_, _, _, _) -> CompletableFuture.allOf();

  /** Receives the failures that consumers report. Must not block; the response waits for it. */
  public interface FailureListener {
    /** Called with the topic from which the group pops, and with the delivery as stored. */
    CompletionStage<Void> onFailure(
        String group, String topic, Delivery delivery, ConsumerFailure failure);
  }

  /**
   * @param firstGeneration the first lease generation, which must differ at every start of the
   *     broker
   */
  public PopService(
      Storage storage,
      BrokerRuntime runtime,
      GroupCursors cursors,
      ReadChecks checks,
      FilterCompiler filters,
      StartOffsets startOffsets,
      RedeliveryService redelivery,
      BrokerSettings settings,
      RequestModes modes,
      ConsumerGroups consumers,
      int firstGeneration) {
    this.storage = storage;
    this.cursors = cursors;
    this.redelivery = redelivery;
    this.consumers = consumers;
    this.runtime = runtime;
    this.checks = checks;
    this.filters = new PopFilters(filters, consumers.filters());
    this.startOffsets = startOffsets;
    this.settings = settings;
    this.modes = modes;
    this.order = new QueueOrder(checks);
    this.generations = new AtomicInteger(firstGeneration);
    this.waiters = new PopWaiters(runtime, settings.limits().maxWaitingPulls(), this::resume);
  }

  /** Creates the rounds of a cursor, which take a few hundred bytes besides their leases. */
  public GroupCursor.PopRounds newRounds(GroupCursor cursor) {
    int maxBytes = settings.limits().maxPullBytes();
    RedeliveryReader redeliveries =
        new RedeliveryReader(cursor.group(), cursor.queue(), storage, checks, redelivery, maxBytes);
    QueueReader reader =
        new QueueReader(
            cursor.group(),
            cursor.queue(),
            storage,
            runtime.time(),
            checks,
            redeliveries,
            maxBytes);
    PopStateStore store = new PopStateStore(cursors, cursor);
    return new PopQueue(
        cursor,
        store,
        reader,
        redeliveries,
        startOffsets,
        settings,
        storage,
        runtime,
        checks,
        waiters,
        counters);
  }

  PopQueue queueOf(String group, QueueId queue) {
    return (PopQueue) cursors.of(group, queue).popRounds();
  }

  boolean isPaused(String group) {
    return checks.isPaused(group);
  }

  /** Wakes requests that wait for messages in the queue. Does not block. */
  public void appended(QueueId queue) {
    waiters.appended(queue);
  }

  public Set<QueueId> watchedQueues() {
    Set<QueueId> all = new HashSet<>();
    waiters.watchedTopics().forEach(it -> all.addAll(checks.topics().readQueues(it)));
    return all;
  }

  /** Drops the group's leases and acknowledgements, and continues at the offsets. Blocks. */
  public void reset(String group, Map<QueueId, Long> offsets) {
    offsets.entrySet().stream()
        .map(it -> queueOf(group, it.getKey()).submit(round -> round.reset(it.getValue())))
        .toList()
        .forEach(reset -> reset.toCompletableFuture().join());
  }

  /** Returns false if the message is no longer the first unfinished one. Blocks. */
  public boolean skip(String group, QueueId queue, SkipRequest request) {
    return BrokerExceptions.await(queueOf(group, queue).submit(round -> round.skip(request)));
  }

  /** Wakes all waiting requests of the group. Does not block. */
  public void wake(String group) {
    waiters.wakeAll(group);
  }

  public void addTo(Map<String, Long> statistics) {
    counters.addTo(statistics);
    statistics.put("pop-possible-drops-total", consumers.popDrops().deliveries());
    statistics.put("waiting-pops", (long) waiters.count());
  }

  /** Completes all waiting requests and stops new requests from waiting. */
  public void close() {
    waiters.close();
  }

  @Override
  public CompletionStage<PopAnswer> pop(PopRequest request) {
    return translated(() -> {
      checks.throttle().admit(request.consumerGroup(), checks.groups());
      var answer = consumers.popDrops().track(request, start(request, Kind.POP));
      return consumers.modes().track(request, answer);
    });
  }

  @Override
  public CompletionStage<PopAnswer> peek(PopRequest request) {
    return translated(() -> start(request, Kind.PEEK));
  }

  @Override
  public CompletionStage<Boolean> hasMessages(PopRequest request) {
    consumers.modes().recordActivity(request.consumerGroup(), request.topic());
    return translated(() ->
        start(request, Kind.CHECK_AVAILABLE)
            .thenApply(answer -> {
              answer.close();
              return answer.status() == Status.FOUND;
            }));
  }

  @Override
  public int waiting(String consumerGroup, String topic, int queue) {
    return waiters.count(consumerGroup, topic, queue);
  }

  @Override
  public RequestModes modes() {
    return modes;
  }

  @Override
  public CompletionStage<List<Delivery.Outcome>> ack(
      String consumerGroup, List<Delivery> deliveries) {
    return perQueue(consumerGroup, deliveries, LeaseChanges::ack);
  }

  /**
   * Applies the operation to each queue's deliveries. The outcomes are in the order of the given
   * deliveries.
   */
  private CompletionStage<List<Delivery.Outcome>> perQueue(
      String consumerGroup,
      List<Delivery> seen,
      BiFunction<LeaseChanges, List<Delivery>, List<Delivery.Outcome>> operation) {
    return translated(() -> {
      List<Delivery> deliveries = seen.stream().map(it -> asStored(consumerGroup, it)).toList();
      Map<QueueId, List<Delivery>> byQueue = new LinkedHashMap<>();
      for (Delivery delivery : deliveries) {
        if (isKnownQueue(consumerGroup, delivery)) {
          byQueue.computeIfAbsent(delivery.queue(), _ -> new ArrayList<>()).add(delivery);
        }
      }
      byQueue.keySet().forEach(it -> consumers.modes().recordActivity(consumerGroup, it.topic()));
      Map<Delivery, Delivery.Outcome> outcomes = new ConcurrentHashMap<>();
      CompletableFuture<?>[] done =
          byQueue.entrySet().stream()
              .map(some ->
                  queueOf(consumerGroup, some.getKey())
                      .changeLeases(leases -> operation.apply(leases, some.getValue()))
                      .thenAccept(results -> {
                        for (int i = 0; i < results.size(); i++) {
                          outcomes.put(some.getValue().get(i), results.get(i));
                        }
                      })
                      .toCompletableFuture())
              .toArray(CompletableFuture[]::new);
      return CompletableFuture.allOf(done)
          .thenApply(_ ->
              deliveries.stream()
                  .map(it -> outcomes.getOrDefault(it, Delivery.Outcome.UNKNOWN))
                  .toList());
    });
  }

  @Override
  public CompletionStage<Changed> changeInvisible(
      String consumerGroup, Delivery delivery, long invisibleMs) {
    // A positive time can also come from a consumer that extends its lease.
    MessageLease.State result =
        invisibleMs == 0 ? MessageLease.State.FAILED : MessageLease.State.DELIVERED;
    return changeLease(consumerGroup, delivery, invisibleMs, result, Optional.empty());
  }

  @Override
  public CompletionStage<Changed> suspend(
      String consumerGroup, Delivery delivery, long invisibleMs) {
    return changeLease(
        consumerGroup, delivery, invisibleMs, MessageLease.State.SUSPENDED, Optional.empty());
  }

  @Override
  public CompletionStage<Changed> reportFailure(
      String consumerGroup, Delivery delivery, long invisibleMs, ConsumerFailure failure) {
    String topic = delivery.queue().topic();
    return BrokerExceptions.unwrapped(
        changeLease(
                consumerGroup,
                delivery,
                invisibleMs,
                MessageLease.State.FAILED,
                Optional.of(failure))
            .thenCompose(changed ->
                LeaseChanges.isRetried(delivery, changed)
                    ? failures
                        .onFailure(consumerGroup, topic, asStored(consumerGroup, delivery), failure)
                        .thenApply(_ -> changed)
                    : CompletableFuture.completedFuture(changed)));
  }

  FailureListener failureListener() {
    return failures;
  }

  public void setFailureListener(FailureListener listener) {
    failures = listener;
  }

  private CompletionStage<Changed> changeLease(
      String consumerGroup,
      Delivery seen,
      long invisibleMs,
      MessageLease.State result,
      Optional<ConsumerFailure> failure) {
    Delivery delivery = asStored(consumerGroup, seen);
    return translated(() -> {
      PopLimits.checkInvisibleTime(invisibleMs);
      if (!isKnownQueue(consumerGroup, delivery)) {
        return CompletableFuture.completedFuture(
            new Changed(Delivery.Outcome.UNKNOWN, LeaseChanges.unchanged(delivery)));
      }
      consumers.modes().recordActivity(consumerGroup, seen.queue().topic());
      PopLease lease = newLease(Math.min(invisibleMs, MAX_INVISIBLE_MS));
      return queueOf(consumerGroup, delivery.queue())
          .changeLeases(leases -> leases.change(delivery, lease, result, failure));
    });
  }

  @Override
  public PopLeases leases() {
    return this;
  }

  @Override
  public CompletionStage<List<Delivery.Outcome>> hold(
      String consumerGroup, List<Delivery> deliveries, long invisibleMs) {
    long time = Math.clamp(invisibleMs, 0, MAX_INVISIBLE_MS);
    return perQueue(consumerGroup, deliveries, (leases, some) -> leases.hold(some, time));
  }

  @Override
  public CompletionStage<Delivery.Outcome> giveUp(String consumerGroup, Delivery delivery) {
    return giveUp(consumerGroup, delivery, ConsumerFailure.UNKNOWN);
  }

  @Override
  public CompletionStage<Delivery.Outcome> giveUp(
      String consumerGroup, Delivery seen, ConsumerFailure failure) {
    Delivery delivery = asStored(consumerGroup, seen);
    return translated(() ->
        isKnownQueue(consumerGroup, delivery)
            ? queueOf(consumerGroup, delivery.queue())
                .changeLeases(leases -> leases.giveUp(delivery, failure, false))
            : CompletableFuture.completedFuture(Delivery.Outcome.UNKNOWN));
  }

  private Delivery asStored(String group, Delivery seen) {
    return ResentMessages.asStored(checks.topics(), group, seen);
  }

  private boolean isKnownQueue(String group, Delivery delivery) {
    QueueId queue = delivery.queue();
    return queue.queue() < checks.settleableQueues(group, queue.topic());
  }

  private CompletionStage<PopAnswer> start(PopRequest request, Kind kind) {
    int readQueues = checks.readQueues(request.consumerGroup(), request.topic());
    PopLimits.check(request, readQueues);
    if (kind == Kind.POP) {
      consumers
          .modes()
          .record(request.consumerGroup(), request.topic(), ConsumeModeTracker.Mode.POP);
    }
    if (checks.isPaused(request.consumerGroup())) {
      // A new group must not miss the messages that arrive during its pause.
      startOffsets.start(request.consumerGroup(), request.topic());
    }
    long maxWaitMs = kind == Kind.PEEK ? 0 : settings.timings().maxSuspend().toMillis();
    long waitMs = Math.clamp(request.waitMs(), 0, maxWaitMs);
    long deadline = runtime.time().nanos() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    PendingPop pop = new PendingPop(request, filters.of(request, kind, waitMs), kind, deadline);
    scanQueues(pop);
    return pop.answer();
  }

  /** Continues a request that was woken or has timed out. */
  private void resume(PendingPop pop, int queue) {
    try {
      if (!pop.request.connection().isOpen() || waiters.closed()) {
        pop.end(Status.NOTHING_NEW);
        wakeNext(pop, queue);
      } else if (queue == PopRequest.ANY_QUEUE || order.hasPriorities(pop.request)) {
        scanQueues(pop);
      } else {
        // Read only the queue that woke the request, and count that one event as seen. If more
        // events have occurred, parking fails and all queues are scanned.
        scan(pop, pop.eventsWhenParked + 1, Stream.of(new QueueId(pop.request.topic(), queue)));
      }
    } catch (RuntimeException e) {
      pop.failed(e);
    }
  }

  private void wakeNext(PendingPop pop, int queue) {
    if (queue != PopRequest.ANY_QUEUE) {
      waiters.wake(pop.request.consumerGroup(), new QueueId(pop.request.topic(), queue));
    }
  }

  private void scanQueues(PendingPop pop) {
    PopRequest request = pop.request;
    long seen = waiters.events(request.topic());
    int readQueues = checks.readQueues(request.consumerGroup(), request.topic());
    Stream<QueueId> ofTopic =
        order.of(request, readQueues).mapToObj(it -> new QueueId(request.topic(), it));
    scan(
        pop,
        seen,
        ResentMessages.addQueues(checks.topics(), request, ofTopic, order.hasPriorities(request)));
  }

  private void scan(PendingPop pop, long seenEvents, Stream<QueueId> toRead) {
    PopRequest request = pop.request;
    new QueueScan(
            pop,
            newLease(Math.min(request.invisibleMs(), MAX_INVISIBLE_MS)),
            this,
            toRead.iterator(),
            PopLimits.maxMessages(
                request, settings.limits(), checks.maxRetries(request.consumerGroup())),
            pop.kind == Kind.POP && order.hasPriorities(request),
            scan -> finish(pop, scan, seenEvents))
        .next();
  }

  private void finish(PendingPop pop, QueueScan queueScan, long seenEvents) {
    Progress progress = queueScan.progress();
    if (queueScan.hasFound()) {
      if (pop.kind == Kind.POP) {
        DeliverySpans.record(runtime, pop.request.consumerGroup(), progress.messages, 0);
        filters.onDelivered(pop.request);
      }
      pop.end(Status.FOUND);
      // A pop by priority may not have reached the queue that woke it.
      if (progress.remaining > 0 || order.hasPriorities(pop.request)) {
        wakeNext(pop, queueScan.lastQueue());
      }
      return;
    }
    if (pop.remainingNanos(runtime.time()) <= 0) {
      pop.end(Status.NOTHING_NEW);
    } else if (progress.unfinished) {
      runtime.workers().execute(() -> resume(pop, PopRequest.ANY_QUEUE));
    } else {
      switch (waiters.park(pop, seenEvents)) {
        case PARKED -> {}
        case RESCAN -> runtime.workers().execute(() -> resume(pop, PopRequest.ANY_QUEUE));
        case FULL -> pop.end(Status.TOO_MANY_WAITING);
      }
    }
  }

  PopLease newLease(long invisibleMs) {
    int generation = generations.getAndIncrement() & Integer.MAX_VALUE;
    if (generation == RESERVED_GENERATION) {
      generation = generations.getAndIncrement() & Integer.MAX_VALUE;
    }
    return new PopLease(runtime.time().nowMs(), invisibleMs, generation);
  }

  private static <T> CompletionStage<T> translated(Supplier<CompletionStage<T>> call) {
    return BrokerExceptions.translateStage(() -> BrokerExceptions.unwrapped(call.get()));
  }
}
