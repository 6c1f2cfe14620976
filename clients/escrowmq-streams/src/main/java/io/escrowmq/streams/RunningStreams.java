package io.escrowmq.streams;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.streams.internal.MissingTopicDetector;
import io.escrowmq.streams.internal.RemoteBroker;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.InstanceSettings;
import io.escrowmq.streams.runtime.StateQueries;
import io.escrowmq.streams.runtime.StreamsInstance;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running instance with its threads: one for each broker, one that discovers brokers, and one
 * that renews leases.
 */
final class RunningStreams implements Streams {
  private static final Logger log = LoggerFactory.getLogger(Streams.class);
  private static final long DISCOVERY_RETRY_MS = 500;
  private static final long DISCOVERY_INTERVAL_MS = 5_000;
  private static final long CLOSE_TIMEOUT_MS = 20_000;

  private final TopologyGraph graph;
  private final EscrowClient client;
  private final boolean ownsClient;
  private final StreamsInstance instance;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile String instanceError = "";

  RunningStreams(
      TopologyGraph graph,
      Builder builder,
      Supplier<EscrowClient> clients,
      boolean ownsClient,
      UnaryOperator<StreamRequests> network) {
    CompiledTopology compiledTopology = graph.compile(builder.poison());
    this.graph = graph;
    this.client = clients.get();
    this.ownsClient = ownsClient;
    Wire wire = new Wire(client);
    String member =
        graph.application()
            + "-"
            + ProcessHandle.current().pid()
            + "-"
            + wire.newId().substring(24);
    InstanceSettings settings = builder.settings(member, Layout.PARTITIONS, InstantSource.system());
    this.instance =
        new StreamsInstance(
            compiledTopology,
            settings,
            () -> RemoteBroker.all(wire).stream().map(network).toList(),
            () -> System.nanoTime() / 1_000_000);
    wire.prepare();
    try {
      Optional<ClientException> outage = wire.outage();
      if (outage.isPresent()) {
        throw outage.get();
      }
      connectNewBrokers();
    } catch (RuntimeException e) {
      if (ResponseFutures.isRefusal(e)) {
        close();
        throw StreamsException.of(e);
      }
      reportFailure(e);
    }
    MissingTopicDetector inputs =
        new MissingTopicDetector(
            compiledTopology.sources().keySet(), topic -> !wire.brokers(topic).isEmpty());
    run("brokers", () -> discoveryLoop(inputs));
    run("leases", () -> renew(settings.lease().toMillis() / 3));
  }

  /** The body of a thread. */
  private interface Loop {
    void run() throws InterruptedException;
  }

  private void run(String name, Loop loop) {
    Thread thread =
        new Thread(
            () -> {
              try {
                loop.run();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              } catch (RuntimeException | Error e) {
                // An instance that has lost a thread must not keep its tasks. Other instances take
                // them over.
                instanceError = "this instance has stopped: " + e;
                log.error(
                    "{} is stopping on this instance after an unexpected failure",
                    graph.application(),
                    e);
                closing.countDown();
              }
            },
            "streams-" + graph.application() + "-" + name);
    thread.setDaemon(false);
    threads.add(thread);
    thread.start();
  }

  private boolean isOpen() {
    return closing.getCount() > 0;
  }

  private void connectNewBrokers() {
    instance.connectNewBrokers().forEach(worker -> run(worker.broker(), () -> work(worker)));
    instanceError = "";
  }

  private void reportFailure(RuntimeException failure) {
    if (instanceError.isEmpty() && isOpen()) {
      log.warn(
          "{} has not reached all brokers and will retry: {}",
          graph.application(),
          ResponseFutures.describe(failure));
    }
    instanceError = ResponseFutures.describe(failure);
  }

  private void discoveryLoop(MissingTopicDetector inputs) throws InterruptedException {
    while (!closing.await(
        instanceError.isEmpty() ? DISCOVERY_INTERVAL_MS : DISCOVERY_RETRY_MS,
        TimeUnit.MILLISECONDS)) {
      try {
        connectNewBrokers();
      } catch (RuntimeException e) {
        reportFailure(e);
      }
      try {
        inputs.findNewlyMissing().forEach(this::warnMissingTopic);
      } catch (ClientException e) {
        log.debug(
            "{} could not check whether its input topics exist and will retry",
            graph.application(),
            e);
      }
    }
  }

  private void warnMissingTopic(String topic) {
    log.warn(
        "{} reads topic {}, which does not exist; waiting for the topic to be created."
            + " Check its name, or create it: ./mq topic create {}",
        graph.application(),
        topic,
        topic);
  }

  private void renew(long everyMs) throws InterruptedException {
    while (!closing.await(everyMs, TimeUnit.MILLISECONDS)) {
      instance.workers().forEach(StreamsInstance.Worker::renewLease);
    }
  }

  private void work(StreamsInstance.Worker worker) throws InterruptedException {
    while (isOpen()) {
      if (!worker.step()) {
        worker.await();
      }
    }
    try {
      worker.leave();
    } catch (RuntimeException e) {
      log.info(
          "{} could not notify {} that it is leaving, so its tasks move when its lease"
              + " expires: {}",
          graph.application(),
          worker.broker(),
          ResponseFutures.describe(e));
    }
  }

  @Override
  public <K, V> Optional<V> get(Table<K, V> table, K key) {
    return query(table).get(key);
  }

  @Override
  public <K, V> Map<K, V> scan(Table<K, V> table, int limit) {
    return new LinkedHashMap<>(query(table).page(limit).rows());
  }

  @Override
  public <K, V> TableQuery<K, V> query(Table<K, V> table) {
    return graph.own(table).query(this::queries);
  }

  private StateQueries queries() {
    try {
      return instance.queries();
    } catch (IllegalStateException e) {
      String why = instanceError;
      throw why.isEmpty() ? e : new IllegalStateException(e.getMessage() + ": " + why, e);
    }
  }

  @Override
  public List<Task> tasks() {
    return instance.tasks().stream().map(Task::of).toList();
  }

  @Override
  public Optional<String> warning() {
    return instance.warning();
  }

  @Override
  public Optional<String> lastError() {
    return instanceError.isEmpty()
        ? instance.lastError().or(instance::warning)
        : Optional.of(instanceError);
  }

  @Override
  public void close() {
    closing.countDown();
    instance.workers().forEach(StreamsInstance.Worker::wake);
    // Wait only briefly for the threads if the brokers are unreachable. Uncommitted events are
    // processed again by the tasks' next owner.
    long untilNanos =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(
                new Wire(client).isCutOff() ? DISCOVERY_RETRY_MS : CLOSE_TIMEOUT_MS);
    try {
      for (Thread thread : threads) {
        if (!thread.equals(Thread.currentThread())) {
          TimeUnit.NANOSECONDS.timedJoin(thread, untilNanos - System.nanoTime());
          thread.interrupt();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      instance.releaseResources();
      if (ownsClient) {
        client.close();
      }
    }
  }
}
