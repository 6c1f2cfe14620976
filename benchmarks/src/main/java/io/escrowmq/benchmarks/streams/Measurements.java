package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/**
 * The backlog, latency and kill measurements, which use the same code for both sides. Not thread-safe.
 */
final class Measurements {
  private static final int SENT_TOGETHER = 4_000;

  /**
   * The maximum size of the backlog that warms up the application before its latency is measured.
   */
  private static final int MOST_WARMING_EVENTS = 200_000;

  private static final int SECONDS_BEFORE_KILL = 2;

  /**
   * How long the consumer keeps reading after the application has stopped, to detect surplus results.
   */
  private static final Duration AFTERMATH = Duration.ofMillis(200);

  private static final Duration LOOK = Duration.ofMillis(200);
  private static final int MOST_LOOKS_FOR_CALM = 25;
  private static final String BACKLOG = "backlog";

  private final Contender side;
  private final Sizes sizes;
  private final Path log;
  private boolean hasBacklog;
  private int jobs;

  /**
   * The sizes of the measurements.
   * @param events the number of events in the backlog
   * @param stateKeys the number of keys in the state when the application is killed
   * @param rate the events per second, except in the backlog measurement
   */
  record Sizes(
      Payments payments, int events, int stateKeys, int rate, Duration warming, Duration length) {}

  record Figure(String what, double value) {}

  /**
   * The elapsed time and the CPU time of three processes, in nanoseconds.
   */
  private record Spent(long time, long application, long server, long clients) {
    static final Spent NOTHING = new Spent(0, 0, 0, 0);

    Spent plus(Spent from, Spent to) {
      return new Spent(
          time + to.time - from.time,
          application + to.application - from.application,
          server + to.server - from.server,
          clients + to.clients - from.clients);
    }

    List<Figure> perEvent(long events) {
      return List.of(
          new Figure("processor us/event, application", application / 1e3 / events),
          new Figure("processor us/event, server", server / 1e3 / events),
          new Figure("processor us/event, clients", clients / 1e3 / events));
    }
  }

  /**
   * All application processes write to {@code log}.
   */
  Measurements(Contender side, Sizes sizes, Path log) {
    this.side = side;
    this.sizes = sizes;
    this.log = log;
  }

  /**
   * Starts the application's JVM and warms it up.
   */
  Backlog backlog(Job.Shape shape) throws Exception {
    if (!hasBacklog) {
      fill(BACKLOG, sizes.payments(), sizes.events());
      hasBacklog = true;
    }
    ApplicationProcess application = launch();
    try {
      warmUp(application, shape);
      awaitCalm(application);
    } catch (Exception e) {
      try (application) {
        throw e;
      }
    }
    return new Backlog(application, shape);
  }

  /**
   * Runs passes over the backlog, each as a new application in the same JVM.
   */
  final class Backlog implements AutoCloseable {
    private final ApplicationProcess application;
    private final Job.Shape shape;
    private Spent spent = Spent.NOTHING;
    private long events;
    private long results;

    private Backlog(ApplicationProcess application, Job.Shape shape) {
      this.application = application;
      this.shape = shape;
    }

    void pass() throws Exception {
      Job job = job(BACKLOG, shape, Job.Part.BACKLOG);
      Recount recount = recountOfBacklog(shape);
      try (AutoCloseable _ = side.read(job, recount)) {
        application.start(job);
        application.awaitBegin();
        Spent before = spent(application);
        awaitAll(recount, application);
        spent = spent.plus(before, spent(application));
        finish(recount, application);
      }
      events += sizes.events();
      results += recount.results();
      awaitCalm(application);
    }

    boolean isLongEnough() {
      return spent.time() >= sizes.length().toNanos();
    }

    List<Figure> figures() {
      List<Figure> figures = new ArrayList<>();
      figures.add(new Figure("events/s", events * 1e9 / spent.time()));
      figures.addAll(spent.perEvent(events));
      figures.add(new Figure("results/event", (double) results / events));
      return figures;
    }

    @Override
    public void close() throws Exception {
      application.close();
    }
  }

  /**
   * Waits until this side is nearly idle, so that its background work does not slow down the other side.
   */
  private void awaitCalm(ApplicationProcess application) throws InterruptedException {
    for (int look = 0; look < MOST_LOOKS_FOR_CALM; look++) {
      Spent before = spent(application);
      Thread.sleep(LOOK);
      Spent since = Spent.NOTHING.plus(before, spent(application));
      if (since.application() + since.server() < since.time() / 5) {
        return;
      }
    }
  }

  private void warmUp(ApplicationProcess application, Job.Shape shape) throws Exception {
    Duration left = sizes.warming();
    while (left.isPositive()) {
      Job job = job(BACKLOG, shape, Job.Part.BACKLOG);
      Recount recount = recountOfBacklog(shape);
      try (AutoCloseable _ = side.read(job, recount)) {
        application.start(job);
        application.awaitBegin();
        long beginNanos = System.nanoTime();
        recount.await(left);
        left = left.minusNanos(System.nanoTime() - beginNanos);
        application.stop();
      }
    }
  }

  private Recount recountOfBacklog(Job.Shape shape) {
    return new Recount(sizes.payments(), shape, sizes.events()).expectFirst(sizes.events());
  }

  /**
   * Measures latency from the due time of each event, so that a stalled sender does not hide delays.
   */
  List<Figure> latency(Job.Shape shape) throws Exception {
    int waiting = Math.min(sizes.events(), MOST_WARMING_EVENTS);
    int warming = eventsIn(sizes.warming().dividedBy(2));
    int measured = eventsIn(sizes.length());
    Job job = job("paced-" + jobs, shape, Job.Part.LATENCY);
    fill(job.input(), sizes.payments(), waiting);
    Recount recount =
        new Recount(sizes.payments(), shape, waiting + warming + measured).expectFirst(waiting);
    Histogram nanos = new SynchronizedHistogram(3);
    try (ApplicationProcess application = launch();
        AutoCloseable _ = side.read(job, recount)) {
      application.start(job);
      awaitAll(recount, application);
      Pace pace = new Pace(job, sizes.payments(), recount, waiting);
      for (int i = 0; i < warming; i++) {
        pace.send(_ -> {});
      }
      Spent before = spent(application);
      for (int i = 0; i < measured; i++) {
        long dueNanos = pace.dueNanos();
        pace.send(readNanos -> nanos.recordValue(readNanos - dueNanos));
      }
      awaitAll(recount, application);
      List<Figure> figures = new ArrayList<>();
      figures.add(new Figure("p50 ms", nanos.getValueAtPercentile(50) / 1e6));
      figures.add(new Figure("p99 ms", nanos.getValueAtPercentile(99) / 1e6));
      figures.addAll(Spent.NOTHING.plus(before, spent(application)).perEvent(measured));
      finish(recount, application);
      return figures;
    }
  }

  /**
   * Measures recovery after a kill. Events are sent continuously from before the kill until the first result for an event sent after it.
   */
  List<Figure> kill() throws Exception {
    int keys = sizes.stateKeys();
    Payments payments = new Payments(keys, sizes.payments().firstMs(), sizes.payments().rekey());
    Job job = job("many-keys", Job.Shape.COUNT, Job.Part.KILL);
    fill(job.input(), payments, keys);
    Recount recount = new Recount(payments, job.shape(), Integer.MAX_VALUE).expectFirst(keys);
    try (ApplicationProcess victim = launch();
        AutoCloseable _ = side.read(job, recount)) {
      victim.start(job);
      awaitAll(recount, victim);
      Pace pace = new Pace(job, payments, recount, keys);
      for (int i = 0; i < SECONDS_BEFORE_KILL * sizes.rate(); i++) {
        pace.send(_ -> {});
      }
      long killNanos = System.nanoTime();
      victim.kill();
      try (ApplicationProcess heir = launch()) {
        heir.start(job);
        AtomicLong firstNanos = new AtomicLong(-1);
        while (firstNanos.get() < 0) {
          pace.send(readNanos -> firstNanos.compareAndSet(-1, readNanos - killNanos));
          recount.await(Duration.ZERO);
          heir.requireHope(killNanos, "a result after the kill");
        }
        awaitAll(recount, heir);
        long allNanos = System.nanoTime() - killNanos;
        finish(recount, heir);
        return List.of(
            new Figure("first result ms", firstNanos.get() / 1e6),
            new Figure("all results ms", allNanos / 1e6));
      }
    }
  }

  /**
   * Sends events at the configured rate without waiting for their results.
   */
  private final class Pace {
    private final Job job;
    private final Payments payments;
    private final Recount recount;
    private final int first;
    private final long beginNanos = System.nanoTime();
    private int sent;

    Pace(Job job, Payments payments, Recount recount, int first) {
      this.job = job;
      this.payments = payments;
      this.recount = recount;
      this.first = first;
    }

    /**
     * Returns the due time of the next event.
     */
    long dueNanos() {
      return beginNanos + sent * 1_000_000_000L / sizes.rate();
    }

    void send(LongConsumer readAtNanos) {
      while (dueNanos() - System.nanoTime() > 0) {
        LockSupport.parkNanos(dueNanos() - System.nanoTime());
      }
      int number = first + sent++;
      recount.expect(number, readAtNanos);
      side.send(job.input(), payments.message(number), recount::failed);
    }
  }

  private int eventsIn(Duration time) {
    return Math.toIntExact(time.toMillis() * sizes.rate() / 1_000);
  }

  private ApplicationProcess launch() throws IOException {
    return new ApplicationProcess(side.application(), log);
  }

  private Job job(String input, Job.Shape shape, Job.Part part) throws Exception {
    String name = (part + "-" + shape + "-" + jobs++).toLowerCase(Locale.ROOT);
    Job job = new Job(name, input, shape, part, sizes.payments().rekey());
    side.createTopic(job.output());
    return job;
  }

  private void fill(String topic, Payments payments, int events) throws Exception {
    side.createTopic(topic);
    for (int first = 0; first < events; first += SENT_TOGETHER) {
      side.sendAll(
          topic,
          IntStream.range(first, Math.min(events, first + SENT_TOGETHER))
              .mapToObj(payments::message)
              .toList());
    }
  }

  private static void awaitAll(Recount recount, ApplicationProcess application)
      throws InterruptedException {
    long progressNanos = System.nanoTime();
    long before = Long.MAX_VALUE;
    for (long missing = recount.await(LOOK); missing > 0; missing = recount.await(LOOK)) {
      if (missing < before) {
        before = missing;
        progressNanos = System.nanoTime();
      }
      application.requireHope(progressNanos, "the results of " + missing + " events");
    }
  }

  private static void finish(Recount recount, ApplicationProcess application)
      throws IOException, InterruptedException {
    application.stop();
    Thread.sleep(AFTERMATH);
    recount.await(Duration.ZERO);
  }

  private Spent spent(ApplicationProcess application) {
    return new Spent(
        System.nanoTime(),
        processorNanos(application.handle()),
        processorNanos(side.server()),
        processorNanos(ProcessHandle.current()));
  }

  private static long processorNanos(ProcessHandle process) {
    return process
        .info()
        .totalCpuDuration()
        .orElseThrow(() -> new IllegalStateException("process " + process.pid() + " has exited"))
        .toNanos();
  }
}
