package io.escrowmq.streams;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.streams.runtime.Instance;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.RemoteBroker;
import io.escrowmq.streams.runtime.Settings;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running instance with its threads: one for each broker, one that discovers brokers, and one that renews leases.
 */
final class RunningStreams implements Streams {
  private static final Logger log = LoggerFactory.getLogger(Streams.class);
  private static final long SEARCH_MS = 500;
  private static final long NEW_BROKERS_MS = 5_000;
  private static final long CLOSING_MS = 20_000;

  private final Graph graph;
  private final EscrowClient client;
  private final boolean ownsClient;
  private final Instance instance;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile String trouble = "";

  RunningStreams(
      Graph graph,
      Builder builder,
      Supplier<EscrowClient> clients,
      boolean ownsClient,
      UnaryOperator<StreamRequests> network) {
    Program program = graph.compile(builder.poison());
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
    Settings settings = builder.settings(member, Layout.PARTITIONS, InstantSource.system());
    this.instance =
        new Instance(
            program,
            settings,
            () -> RemoteBroker.all(wire).stream().map(network).toList(),
            () -> System.nanoTime() / 1_000_000);
    wire.prepare();
    try {
      Optional<ClientException> outage = wire.outage();
      if (outage.isPresent()) {
        throw outage.get();
      }
      meet();
    } catch (RuntimeException e) {
      if (Instance.isRefusal(e)) {
        close();
        throw StreamsException.of(e);
      }
      complain(e);
    }
    MissingInputs inputs =
        new MissingInputs(program.sources().keySet(), topic -> !wire.brokers(topic).isEmpty());
    run("brokers", () -> search(inputs));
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
                trouble = "this instance has stopped: " + e;
                log.error("{} stops in this instance after an unexpected failure", graph.application(), e);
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

  private void meet() {
    instance.meet().forEach(worker -> run(worker.broker(), () -> work(worker)));
    trouble = "";
  }

  private void complain(RuntimeException failure) {
    if (trouble.isEmpty() && isOpen()) {
      log.warn(
          "{} has not reached all brokers and will retry: {}",
          graph.application(),
          Instance.describe(failure));
    }
    trouble = Instance.describe(failure);
  }

  private void search(MissingInputs inputs) throws InterruptedException {
    while (!closing.await(trouble.isEmpty() ? NEW_BROKERS_MS : SEARCH_MS, TimeUnit.MILLISECONDS)) {
      try {
        meet();
      } catch (RuntimeException e) {
        complain(e);
      }
      try {
        inputs.look().forEach(this::lacks);
      } catch (ClientException e) {
        log.debug("{} could not check whether its input topics exist and will retry", graph.application(), e);
      }
    }
  }

  private void lacks(String topic) {
    log.warn(
        "{} reads topic {}, which does not exist, and waits for it. Check its name, or create it:"
            + " ./mq topic create {}",
        graph.application(),
        topic,
        topic);
  }

  private void renew(long everyMs) throws InterruptedException {
    while (!closing.await(everyMs, TimeUnit.MILLISECONDS)) {
      instance.workers().forEach(Instance.Worker::stay);
    }
  }

  private void work(Instance.Worker worker) throws InterruptedException {
    while (isOpen()) {
      if (!worker.step()) {
        worker.await();
      }
    }
    try {
      worker.leave();
    } catch (RuntimeException e) {
      log.info(
          "{} could not notify {} that it is leaving, so its tasks move when its lease" + " expires: {}",
          graph.application(),
          worker.broker(),
          Instance.describe(e));
    }
  }

  @Override
  public <K, V> Optional<V> get(Table<K, V> table, K key) {
    return read(table, it -> it.get(instance, key));
  }

  @Override
  public <K, V> Map<K, V> scan(Table<K, V> table, int limit) {
    return read(table, it -> it.scan(instance, limit));
  }

  private <K, V, T> T read(Table<K, V> table, Function<TableNode<K, V>, T> read) {
    TableNode<K, V> own = (TableNode<K, V>) table;
    graph.requireOwn(own.graph());
    try {
      return read.apply(own);
    } catch (ClientException e) {
      throw StreamsException.of(e);
    } catch (IllegalStateException e) {
      String why = trouble;
      throw StreamsException.of(
          why.isEmpty() ? e : new IllegalStateException(e.getMessage() + ": " + why, e));
    }
  }

  @Override
  public List<Task> tasks() {
    return instance.tasks().stream().map(Task::of).toList();
  }

  @Override
  public Optional<String> trouble() {
    return trouble.isEmpty() ? instance.trouble() : Optional.of(trouble);
  }

  @Override
  public void close() {
    closing.countDown();
    instance.workers().forEach(Instance.Worker::wake);
    // Do not wait for unreachable brokers; nothing is lost by skipping them.
    long untilNanos =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(new Wire(client).isCutOff() ? SEARCH_MS : CLOSING_MS);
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
      if (ownsClient) {
        client.close();
      }
    }
  }
}
