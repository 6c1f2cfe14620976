package io.escrowmq.receiver.internal;

import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.CheckpointSession.State;
import io.escrowmq.inbox.checkpoint.Checkpointer;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.tables.TableSchema;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Lets a group subscribe only while the brokers accept its database, so that a copy gets no queues,
 * and makes the group subscribe again after the database has gone back in time. Thread-safe.
 */
public final class CheckpointSupervisor {

  /** The remedy for a missing table. */
  public static final String CREATE_TABLE =
      "Create the table with the script of './mq ddl recovery --vendor VENDOR'.";

  static final String UNSUPPORTED =
      "the server stores no checkpoints: for Apache RocketMQ, set escrowmq.client.recovery.checkpoints=false, or in plain Java use Inbox.withoutCheckpoints()";

  private static final String COPY =
      "its database is a copy, and the original still consumes from these servers. Connect the copy to its own servers; or, to replace the original, stop the original's instances and restart this one. If this is another service, rename its step or group. To move a step to this service, move the escrow_ tables of its database too";
  private static final Logger log = LoggerFactory.getLogger(CheckpointSupervisor.class);
  private static final long POLL_INTERVAL_MS = 1_000;
  private static final long REBUILD_POLL_INTERVAL_MS = 200;
  private static final long LEAVE_TIMEOUT_MS = 2_000;

  /** Owns the subscription. Called on the supervisor's thread. */
  public interface Subscriber {

    void subscribe(GroupSession session);

    /** Closes the subscription, if any, and waits for its messages in progress. */
    void unsubscribe();
  }

  private record Broker(RemoteCheckpointBroker remote, Checkpointer checkpointer) {}

  private final Supplier<EscrowClient> client;
  private final String group;
  private final TableSchema schema;
  private final @Nullable RebuildAction onRebuild;
  private final Function<String, Broker> brokerFactory;
  private final Map<String, Broker> brokers = new ConcurrentHashMap<>();
  private final Semaphore wakeUps = new Semaphore(0);
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile boolean stopped;
  private volatile Optional<String> problem = Optional.empty();
  private boolean everAccepted;

  /**
   * Creates a supervisor that has not started.
   *
   * @param onRebuild null if the group cannot be rebuilt
   */
  public CheckpointSupervisor(
      CheckpointedGroup checkpointed,
      CheckpointDatabase tables,
      @Nullable RebuildAction onRebuild) {
    this.schema = tables.schema();
    this.onRebuild = onRebuild;
    this.client = checkpointed.client();
    this.group = checkpointed.name();
    String member = UUID.randomUUID().toString();
    this.brokerFactory =
        name -> {
          RemoteCheckpointBroker remote =
              new RemoteCheckpointBroker(checkpointed, name, member, onRebuild != null);
          return new Broker(
              remote,
              new Checkpointer(
                  group, name, member, tables, remote, remote::cluster, System::nanoTime));
        };
  }

  String group() {
    return group;
  }

  CheckpointWorker startWorker(String broker) {
    return CheckpointWorker.start(
        "group " + group + " at " + broker,
        brokers.computeIfAbsent(broker, brokerFactory).checkpointer().newSession(),
        wakeUps::release);
  }

  long returnedAtMs(String broker) {
    return brokers.computeIfAbsent(broker, brokerFactory).remote().returnedAtMs();
  }

  /**
   * Starts the supervisor's thread, which keeps the JVM running between subscriptions. Further
   * calls have no effect.
   */
  public void start(Subscriber subscriber) {
    if (running.compareAndSet(false, true)) {
      Thread thread = ListenerOptions.PLATFORM_THREADS.newThread(() -> run(subscriber));
      thread.setName("escrowmq-checkpoints-" + group);
      thread.start();
    }
  }

  /** Waits until the group has subscribed, and returns false after a failure or the timeout. */
  public boolean awaitStart(Duration timeout) {
    return started
        .copy()
        .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  /** Returns the reason why the group does not consume, or does not report its progress. */
  public Optional<String> problem() {
    return problem;
  }

  /** The result completes when the subscription is closed. */
  public CompletableFuture<?> stop() {
    stopped = true;
    wakeUps.release();
    if (running.compareAndSet(false, true)) {
      ended.complete(true);
    }
    return ended;
  }

  private void run(Subscriber subscriber) {
    try {
      while (!stopped) {
        State end = runSession(subscriber);
        if (end == State.COPY) {
          onCopy();
        } else if (end == State.REBUILD) {
          rebuild(Objects.requireNonNull(onRebuild));
        } else if (end == State.REWOUND) {
          log.warn(
              "The database of group {} has gone back in time, or its cluster has changed; the group subscribes again",
              group);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      log.atLevel(stopped ? Level.DEBUG : Level.ERROR)
          .setCause(e)
          .log("Group {} cannot subscribe", group);
      problem = Optional.of("it cannot subscribe: " + e.getMessage());
    } finally {
      started.complete(false);
      ended.completeOnTimeout(true, LEAVE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      brokers.values().forEach(this::leave);
      ended.complete(true);
    }
  }

  /**
   * A process that began on a copy stays out, even if the original stops. Any other process may be
   * seeing a failover before the other instances do.
   */
  private void onCopy() throws InterruptedException {
    if (!problem.equals(Optional.of(COPY))) {
      log.error("Group {} receives no messages: {}", group, COPY);
    }
    problem = Optional.of(COPY);
    started.complete(false);
    if (everAccepted) {
      ClientClock.SYSTEM.sleep(POLL_INTERVAL_MS);
    }
    while (!everAccepted && !stopped) {
      wakeUps.acquire();
    }
  }

  /** A failure leaves the rebuild pending, so the next session ends at once, and repeats it. */
  private void rebuild(RebuildAction action) throws InterruptedException {
    long id = brokers.values().stream().mapToLong(it -> it.remote().rebuildId()).max().orElse(0);
    try {
      List<RemoteCheckpointBroker> ready = awaitOtherInstances(id);
      if (!ready.isEmpty()) {
        log.info(
            "Group {} is rebuilt: its data is cleared, and it reads all messages again", group);
        action.run(new RebuildRows(schema, group, id));
        ready.forEach(it -> it.finishRebuild(id));
      }
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) { // any exception of the application
      Optional<String> failure = Optional.of("its rebuild fails, and is retried: " + e);
      if (!failure.equals(problem)) {
        log.error("The rebuild of group {} fails, and is retried", group, e);
      }
      problem = failure;
      ClientClock.SYSTEM.sleep(POLL_INTERVAL_MS);
    }
  }

  /** Returns all brokers once they allow the clearing; none if no broker knows the rebuild. */
  private List<RemoteCheckpointBroker> awaitOtherInstances(long id) throws InterruptedException {
    while (!stopped && id > 0) {
      List<RemoteCheckpointBroker> all =
          Wire.await(new Wire(client.get()).allBrokers()).stream()
              .map(name -> brokers.computeIfAbsent(name, brokerFactory).remote())
              .toList();
      // Each broker must learn that this instance has stopped, so no request is left out.
      List<Boolean> allowed = all.stream().map(it -> it.awaitRebuild(id)).toList();
      if (all.stream().noneMatch(it -> it.rebuildId() == id)) {
        break;
      }
      if (!allowed.contains(false)) {
        return all;
      }
      ClientClock.SYSTEM.sleep(REBUILD_POLL_INTERVAL_MS);
    }
    return List.of();
  }

  private State runSession(Subscriber subscriber) throws InterruptedException {
    GroupSession session = new GroupSession(this);
    boolean subscribed = false;
    try {
      while (!stopped && session.state().compareTo(State.REWOUND) < 0) {
        Optional<String> failure = pollBrokers(session);
        if (!subscribed && session.state() == State.OPEN) {
          subscriber.subscribe(session);
          subscribed = true;
          everAccepted = true;
        }
        if (subscribed || failure.isPresent()) {
          problem = failure;
          started.complete(subscribed);
        }
        if (wakeUps.tryAcquire(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
          wakeUps.drainPermits();
        }
      }
      return session.state();
    } finally {
      subscriber.unsubscribe();
      session.close();
    }
  }

  /** Starts the workers of new brokers, and returns the first problem. */
  private Optional<String> pollBrokers(GroupSession session) {
    try {
      List<CheckpointWorker> workers =
          Wire.await(new Wire(client.get()).allBrokers()).stream().map(session::worker).toList();
      return workers.isEmpty()
          ? Optional.of("no broker is running, or " + UNSUPPORTED)
          : workers.stream().flatMap(it -> it.problem().stream()).findFirst();
    } catch (ClientException e) {
      String servers = String.join(";", ClientLogin.of(client.get()).nameServers());
      return Optional.of("the brokers are unknown (" + servers + "): " + e.getMessage());
    }
  }

  private void leave(Broker broker) {
    try {
      broker.checkpointer().leave();
    } catch (SQLException | ClientException | IllegalStateException e) {
      log.debug("The next instance of group {} waits for this one's timeout", group, e);
    }
  }
}
