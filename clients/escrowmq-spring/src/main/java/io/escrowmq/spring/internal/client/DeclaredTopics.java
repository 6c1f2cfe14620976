package io.escrowmq.spring.internal.client;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.spring.EscrowTopic;
import io.escrowmq.spring.SetupException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Creates the application's {@link EscrowTopic}s, and reports those that differ from their
 * declarations. A send to a missing declared topic waits for its creation, because automatic
 * creation would use other settings. Thread-safe.
 */
public final class DeclaredTopics implements SmartInitializingSingleton, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DeclaredTopics.class);
  private static final long STARTUP_WAIT_MS = 2_000;
  private static final long RETRY_INTERVAL_MS = 1_000;
  private static final long RECHECK_INTERVAL_MS = 30_000;

  /** Paces a send that repeats its lookup until the new topic appears in the routes. */
  private static final long SEND_DELAY_MS = 50;

  private final Map<String, TopicCreator> creators = new TreeMap<>();
  private final Map<String, String> problems = new ConcurrentSkipListMap<>();

  /** The creations for which sends are waiting, at most one for each topic. */
  private final Map<String, CompletableFuture<Boolean>> requested = new ConcurrentHashMap<>();

  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("topics"));

  /**
   * Creates the service. Without topics, it neither connects nor starts a thread.
   *
   * @throws SetupException if a topic has two different declarations
   */
  public DeclaredTopics(SharedClient client, List<EscrowTopic> topics) {
    for (EscrowTopic topic : Set.copyOf(topics)) {
      if (creators.put(topic.name(), new TopicCreator(client.wire(), topic)) != null) {
        throw new SetupException(
            "Two EscrowTopic beans declare the topic " + topic.name() + " differently",
            "Remove one of the beans, or make them equal.");
      }
    }
    if (!topics.isEmpty()) {
      client.wire().onMissingTopic(this::createForSend);
    }
  }

  /** Checks all topics. An unavailable server delays the startup only briefly. */
  @Override
  public void afterSingletonsInstantiated() {
    if (creators.isEmpty()) {
      return;
    }
    Future<?> checks = executor.submit(() -> creators.forEach(this::check));
    if (!BoundedWait.await(checks, STARTUP_WAIT_MS)) {
      log.info("The topics {} are checked when a server responds", creators.keySet());
    }
  }

  private CompletableFuture<Boolean> createForSend(String name) {
    TopicCreator creator = creators.get(name);
    if (creator == null) {
      return CompletableFuture.completedFuture(false);
    }
    return requested.compute(
        name,
        (key, running) ->
            running != null && !running.isDone()
                ? running
                : CompletableFuture.supplyAsync(
                    () -> {
                      creator.createIfMissing();
                      return true;
                    },
                    CompletableFuture.delayedExecutor(
                        SEND_DELAY_MS, TimeUnit.MILLISECONDS, executor)));
  }

  /** Checks a topic, and schedules another check unless the topic matches its declaration. */
  private void check(String name, TopicCreator creator) {
    String problem;
    long delayMs = RECHECK_INTERVAL_MS;
    try {
      creator.createIfMissing();
      List<String> differences = creator.differences();
      if (differences.isEmpty()) {
        if (problems.remove(name) != null) {
          log.info("The topic {} matches its declaration", name);
        }
        return;
      }
      problem =
          "does not match its EscrowTopic bean: "
              + String.join("; ", differences)
              + ". An existing topic is never changed: use './mq topic update', or change the bean";
    } catch (RuntimeException e) { // the top of the thread
      if (e instanceof ClientException refusal && refusal.kind() == ClientException.Kind.REFUSED) {
        problem = refusalText(refusal);
      } else {
        problem = "is not checked yet: " + e.getMessage();
        delayMs = RETRY_INTERVAL_MS;
      }
    }
    reportAndReschedule(name, creator, problem, delayMs);
  }

  private void reportAndReschedule(
      String name, TopicCreator creator, String problem, long delayMs) {
    if (executor.isShutdown()) {
      return;
    }
    String line = "The topic " + name + " " + problem;
    String before = problems.put(name, line);
    if (before == null || (delayMs == RECHECK_INTERVAL_MS && !before.equals(line))) {
      log.warn("{}", line);
    }
    Future<?> unused =
        executor.schedule(
            () -> check(name, creator),
            before == null ? RETRY_INTERVAL_MS : delayMs,
            TimeUnit.MILLISECONDS);
  }

  private static String refusalText(ClientException refusal) {
    String remedy =
        Wire.code(refusal) == ProtocolCodes.NO_PERMISSION
            ? "Give the application's user the right Create on the topic, or use './mq topic create'"
            : "Correct its EscrowTopic bean";
    return "was not created (" + refusal.getMessage() + "). " + remedy;
  }

  /** Returns one line for each topic that is not known to match its declaration. */
  public List<String> problems() {
    return List.copyOf(problems.values());
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
