package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.StoredMessage;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a subscription's listener on a thread pool and tracks the in-flight messages. Thread-safe.
 */
final class Workers {

  private static final Logger log = LoggerFactory.getLogger(Workers.class);

  /**
   * The interval between checks whether all messages are settled.
   */
  private static final long LOOK_MS = 5;

  private final Session session;
  private final Listening listening;
  private final Calling calling;
  private final Workload workload;
  private final ThreadPoolExecutor threads;
  private final Set<Delivery> deliveries = ConcurrentHashMap.newKeySet();
  private final Queue<Job> pausing = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unsettled = new AtomicInteger();
  private final Runnable room;
  private volatile boolean closing;
  private volatile boolean abandoned;

  /**
   * The application's listener and its maximum batch size.
   */
  record Calling(Listener<List<Received>> listener, int batch) {}

  /**
   * A thread that calls listeners. Not a daemon, so that an open subscription keeps the JVM running.
   */
  static final class Worker extends Thread {
    private Worker(Runnable task, String group) {
      super(task, "escrowmq-listener-" + group);
      setDaemon(false);
    }
  }

  /**
   * Creates the pool without starting a thread.
   * @param room called when the pool may accept more messages
   */
  Workers(Session session, Listening listening, Calling calling, Runnable room) {
    this.session = session;
    this.listening = listening;
    this.calling = calling;
    this.room = room;
    this.workload = new Workload(listening, calling.batch());
    ClassLoader application = Thread.currentThread().getContextClassLoader();
    this.threads =
        new ThreadPoolExecutor(
            listening.threads(),
            listening.threads(),
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(), // bounded by the prefetch limit
            task -> {
              Thread worker = new Worker(task, listening.group().name());
              worker.setContextClassLoader(application);
              return worker;
            },
            (task, closed) -> task.run()); // after shutdown, a job only returns its messages
  }

  /**
   * Starts one thread. The others start when messages arrive.
   */
  void start() {
    threads.prestartCoreThread();
  }

  ClientClock clock() {
    return session.clock();
  }

  Listening listening() {
    return listening;
  }

  int batch() {
    return calling.batch();
  }

  int wanted() {
    return workload.wanted();
  }

  /**
   * Returns the counter of unsettled messages and in-flight pops.
   */
  AtomicInteger unsettled() {
    return unsettled;
  }

  boolean isClosing() {
    return closing;
  }

  /**
   * Whether no further listener call may start.
   */
  boolean isAbandoned() {
    return abandoned;
  }

  /**
   * Submits the messages of one response for processing. Does not block.
   */
  void take(List<Held> leases, int bytes) {
    Delivery delivery = new Delivery(leases, session.clock().nanos());
    unsettled.addAndGet(leases.size());
    deliveries.add(delivery);
    workload.popped(leases.size(), bytes);
    int batch = calling.batch();
    if (listening.isOrdered()) {
      leases.stream()
          .collect(Collectors.groupingBy(lease -> lease.message().queue()))
          .values()
          .forEach(queue -> submit(new Job(this, delivery, queue, batch)));
      return;
    }
    for (int from = 0; from < leases.size(); from += batch) {
      submit(
          new Job(
              this, delivery, leases.subList(from, Math.min(leases.size(), from + batch)), batch));
    }
  }

  private void submit(Job job) {
    int count = job.remaining();
    workload.queued(count);
    threads.execute(() -> {
      job.run();
      workload.left(count);
      if (job.remaining() > 0) {
        pausing.add(job);
      }
      room.run();
    });
  }

  Received received(Held held, int failuresHere) {
    StoredMessage message = held.message();
    boolean isCopy =
        message.topic().startsWith("%") && message.topic().equals(listening.group().retryTopic());
    String topic =
        isCopy ? message.property(Properties.RETRY_TOPIC).orElse(message.topic()) : message.topic();
    return new Received(
        message,
        topic,
        1 + message.earlierAttempts() + failuresHere,
        new Received.Origin(session, held.broker()));
  }

  /**
   * Sends a failed message back to the broker for a retry or as a dead letter, and waits. Returns false if the broker did not take the message.
   */
  boolean sendBack(Held held, int delayLevel, int attempt) {
    if (listening.broadcasts()) {
      return false;
    }
    StoredMessage message = held.message();
    OptionalInt most = listening.failures().attempts();
    boolean isLast = attempt >= most.orElse(Integer.MAX_VALUE);
    Request back = listening.group().sendBack(message, delayLevel);
    most.ifPresent(limit -> back.with("maxReconsumeTimes", limit - 1));
    try {
      // The broker does not count local attempts of ordered consumption, and may already have
      // deleted the message.
      if ((isLast && attempt > message.earlierAttempts() + 1)
          || ask(held, back, Set.of(Codes.SYSTEM_ERROR)).code() != Codes.SUCCESS) {
        ask(held, listening.group().copy(message, delayLevel, attempt, most), Set.of());
      }
      return true;
    } catch (ClientException e) {
      log.warn("{}; retrying the message locally", e.getMessage());
      return false;
    }
  }

  private Frame ask(Held held, Request request, Set<Integer> others) {
    String what = "giving back message " + held.message().id();
    return Futures.await(
        Exchange.begin(
            session.transport(),
            new Exchange.Ask(held.broker(), request, what, others, () -> true)),
        () -> what);
  }

  /**
   * Calls the listener. Returns the exception that the listener threw, or null.
   */
  @Nullable Throwable call(List<Received> messages, Delivery delivery) {
    long before = session.clock().nanos();
    Throwable failure = failureOf(messages);
    long after = session.clock().nanos();
    delivery.progressed(after);
    workload.handled(messages.size(), after - before);
    session
        .transport()
        .tell(events ->
            events.handled(
                messages.get(0).topic(),
                listening.group().name(),
                messages.size(),
                after - before,
                failure != null));
    return failure;
  }

  private @Nullable Throwable failureOf(List<Received> messages) {
    try {
      calling.listener().handle(Collections.unmodifiableList(messages));
      return null;
    } catch (Throwable e) { // for application code, this is the top of the thread
      return e;
    }
  }

  /**
   * Records that one message of the batch needs no further renewal.
   */
  void ended(Delivery delivery) {
    if (delivery.endsWithOne()) {
      deliveries.remove(delivery);
    }
  }

  /**
   * Renews leases and resubmits the jobs whose backoff has elapsed. Called on the timer thread.
   */
  void care() {
    long now = session.clock().nanos();
    deliveries.forEach(delivery -> delivery.renewIfDue(listening.leaseTime(), now));
    for (Job job : List.copyOf(pausing)) {
      if ((closing || job.isDue(now)) && pausing.remove(job)) {
        submit(job);
      }
    }
  }

  /**
   * Whether the listener has made no progress for so long that its leases are no longer renewed.
   */
  boolean hangs() {
    long now = session.clock().nanos();
    return deliveries.stream().anyMatch(delivery -> delivery.hangs(now));
  }

  /**
   * Stops fetching messages.
   */
  void beginToClose() {
    closing = true;
  }

  /**
   * Waits until all messages are settled. Returns false if the deadline passes first.
   */
  boolean awaitSettled(long deadlineNanos) throws InterruptedException {
    while (unsettled.get() > 0 && deadlineNanos - session.clock().nanos() > 0) {
      TimeUnit.MILLISECONDS.sleep(LOOK_MS);
    }
    return unsettled.get() == 0;
  }

  /**
   * Interrupts the listeners and returns the messages that no listener has started.
   */
  void abandon() {
    abandoned = true;
    threads.shutdownNow().forEach(Runnable::run);
    for (Job job = pausing.poll(); job != null; job = pausing.poll()) {
      job.run();
    }
  }

  @Override
  public String toString() {
    return "The listener of " + listening;
  }
}
