package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/**
 * The backlog, latency and kill measurements, which use the same code for every compared system.
 * Not thread-safe.
 */
final class StreamsMeasurements {
  private static final int SEND_BATCH_SIZE = 4_000;

  /**
   * The maximum size of the backlog that warms up the application before its latency is measured.
   */
  private static final int MAX_WARM_UP_EVENTS = 200_000;

  private static final int MAX_SQL_WARM_UP_EVENTS = 1_000_000;

  private static final int SECONDS_BEFORE_KILL = 2;

  /**
   * How long the consumer keeps reading after the application has stopped, to detect surplus
   * results.
   */
  private static final Duration SURPLUS_RESULT_WAIT = Duration.ofMillis(200);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final int MAX_IDLE_POLLS = 25;
  private static final String BACKLOG = "backlog";

  private final Contender side;
  private final Sizes sizes;
  private final Path log;
  private boolean hasBacklog;
  private int jobs;

  /**
   * The sizes of the measurements.
   *
   * @param events the number of events in the backlog
   * @param stateKeys the number of keys in the state when the application is killed
   * @param rate the events per second, except in the backlog measurement
   */
  record Sizes(
      PaymentGenerator generator,
      int events,
      int stateKeys,
      int rate,
      Duration warming,
      Duration length) {}

  record Figure(String what, double value) {}

  /**
   * The elapsed time, and the CPU times of the application, the server and this process, which runs
   * the clients. All are in nanoseconds.
   */
  private record TimeUsage(long time, long application, long server, long clients) {
    static final TimeUsage ZERO = new TimeUsage(0, 0, 0, 0);

    TimeUsage plus(TimeUsage from, TimeUsage to) {
      return new TimeUsage(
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
   * Creates the measurements of one system. Its application processes append their error output to
   * {@code log}.
   */
  StreamsMeasurements(Contender side, Sizes sizes, Path log) {
    this.side = side;
    this.sizes = sizes;
    this.log = log;
  }

  /** Starts the application's JVM and warms it up. */
  Backlog backlog(Job.Shape shape) throws Exception {
    if (!hasBacklog) {
      fill(BACKLOG, sizes.generator(), sizes.events());
      if (shape.isSql()) {
        side.sendAll(BACKLOG, SqlExpectedResults.closingEvents(sizes.generator(), sizes.events()));
      }
      hasBacklog = true;
    }
    ApplicationProcess application = launch();
    try {
      warmUp(application, shape);
      awaitIdle(application);
    } catch (Exception e) {
      try (application) {
        throw e;
      }
    }
    return new Backlog(application, shape);
  }

  /**
   * Processes the same backlog repeatedly. Each pass starts a new stream application in the same,
   * warmed-up JVM.
   */
  final class Backlog implements AutoCloseable {
    private final ApplicationProcess application;
    private final Job.Shape shape;
    private TimeUsage timeUsage = TimeUsage.ZERO;
    private long events;
    private long results;

    private Backlog(ApplicationProcess application, Job.Shape shape) {
      this.application = application;
      this.shape = shape;
    }

    void pass() throws Exception {
      Job job = job(BACKLOG, shape, Job.Part.BACKLOG);
      ResultVerifier verifier = backlogVerifier(shape);
      try (AutoCloseable _ = side.read(job, verifier)) {
        application.start(job);
        application.awaitBegin();
        TimeUsage before = spent(application);
        awaitAll(verifier, application);
        timeUsage = timeUsage.plus(before, spent(application));
        finish(verifier, application);
      }
      events += sizes.events();
      results += verifier.results();
      awaitIdle(application);
    }

    boolean isLongEnough() {
      return timeUsage.time() >= sizes.length().toNanos();
    }

    List<Figure> figures() {
      List<Figure> figures = new ArrayList<>();
      figures.add(new Figure("events/s", events * 1e9 / timeUsage.time()));
      figures.addAll(timeUsage.perEvent(events));
      figures.add(new Figure("results/event", (double) results / events));
      return figures;
    }

    @Override
    public void close() throws Exception {
      application.close();
    }
  }

  /**
   * Waits until this system's server and application are nearly idle, so that their background work
   * does not slow down the measurement of the other system.
   */
  private void awaitIdle(ApplicationProcess application) throws InterruptedException {
    for (int poll = 0; poll < MAX_IDLE_POLLS; poll++) {
      TimeUsage before = spent(application);
      Thread.sleep(POLL_INTERVAL);
      TimeUsage since = TimeUsage.ZERO.plus(before, spent(application));
      if (since.application() + since.server() < since.time() / 5) {
        return;
      }
    }
  }

  private void warmUp(ApplicationProcess application, Job.Shape shape) throws Exception {
    Duration left = sizes.warming();
    while (left.isPositive()) {
      Job job = job(BACKLOG, shape, Job.Part.BACKLOG);
      ResultVerifier verifier = backlogVerifier(shape);
      try (AutoCloseable _ = side.read(job, verifier)) {
        application.start(job);
        application.awaitBegin();
        long beginNanos = System.nanoTime();
        verifier.await(left);
        left = left.minusNanos(System.nanoTime() - beginNanos);
        application.stop();
      }
    }
  }

  private ResultVerifier backlogVerifier(Job.Shape shape) {
    return new ResultVerifier(sizes.generator(), shape, sizes.events()).expectFirst(sizes.events());
  }

  /**
   * Measures the time from each event's scheduled send time to its result. The actual send time is
   * not used, so that a stalled sender does not hide delays.
   */
  List<Figure> latency(Job.Shape shape) throws Exception {
    int waiting = Math.min(sizes.events(), MAX_WARM_UP_EVENTS);
    int warming = eventsIn(sizes.warming().dividedBy(2));
    int measured = eventsIn(sizes.length());
    Job job = job("paced-" + jobs, shape, Job.Part.LATENCY);
    fill(job.input(), sizes.generator(), waiting);
    ResultVerifier verifier =
        new ResultVerifier(sizes.generator(), shape, waiting + warming + measured)
            .expectFirst(waiting);
    Histogram nanos = new SynchronizedHistogram(3);
    try (ApplicationProcess application = launch();
        AutoCloseable _ = side.read(job, verifier)) {
      application.start(job);
      awaitAll(verifier, application);
      PacedSender sender = new PacedSender(job, sizes.generator(), verifier, waiting);
      for (int i = 0; i < warming; i++) {
        sender.send(_ -> {});
      }
      TimeUsage before = spent(application);
      for (int i = 0; i < measured; i++) {
        long dueNanos = sender.dueNanos();
        sender.send(readNanos -> nanos.recordValue(readNanos - dueNanos));
      }
      awaitAll(verifier, application);
      List<Figure> figures = new ArrayList<>(percentiles(nanos));
      figures.addAll(TimeUsage.ZERO.plus(before, spent(application)).perEvent(measured));
      finish(verifier, application);
      return figures;
    }
  }

  /**
   * Like {@link #latency} for an SQL query. The latency of a result is measured from the scheduled
   * send time of the event that completes the result.
   */
  List<Figure> sqlLatency(Job.Shape shape) throws Exception {
    int backlog = Math.min(sizes.events(), MAX_SQL_WARM_UP_EVENTS);
    int from = backlog + eventsIn(sizes.warming().dividedBy(2));
    int to = from + eventsIn(sizes.length());
    // Send extra events after the measured events, because the watermark advances only when every
    // queue has a later event.
    int total = to + SqlExpectedResults.EVENTS_PER_SECOND / 2;
    Job job = job("paced-" + jobs, shape, Job.Part.LATENCY);
    fill(job.input(), sizes.generator(), backlog);
    ResultVerifier verifier =
        new ResultVerifier(sizes.generator(), shape, total).expectFirst(total);
    Histogram nanos = new SynchronizedHistogram(3);
    try (ApplicationProcess application = launch();
        AutoCloseable _ = side.read(job, verifier)) {
      application.start(job);
      awaitAllBut(
          verifier.countFees(
              id -> SqlExpectedResults.completingEvent(shape, id) >= backlog - SEND_BATCH_SIZE),
          verifier,
          application);
      awaitIdle(application);
      PacedSender sender = new PacedSender(job, sizes.generator(), verifier, backlog);
      verifier.onFee(id -> {
        int event = SqlExpectedResults.completingEvent(shape, id);
        if (event >= from && event < to) {
          nanos.recordValue(Math.max(0, System.nanoTime() - sender.dueNanos(event)));
        }
      });
      IntStream.range(backlog, total).forEach(_ -> sender.sendExpected());
      awaitAllBut(
          verifier.countFees(id -> SqlExpectedResults.completingEvent(shape, id) >= to),
          verifier,
          application);
      finish(verifier, application);
    }
    if (nanos.getTotalCount() == 0) {
      throw new IllegalStateException(
          "no result of "
              + job.name()
              + " was due during the measurement; raise --seconds or --rate");
    }
    return percentiles(nanos);
  }

  private static List<Figure> percentiles(Histogram nanos) {
    return List.of(
        new Figure("p50 ms", nanos.getValueAtPercentile(50) / 1e6),
        new Figure("p99 ms", nanos.getValueAtPercentile(99) / 1e6));
  }

  /**
   * Kills the application, starts a replacement, and measures the recovery time. Events are sent
   * continuously until the first result arrives for an event that was sent after the kill.
   */
  List<Figure> kill() throws Exception {
    int keys = sizes.stateKeys();
    PaymentGenerator generator =
        new PaymentGenerator(keys, sizes.generator().firstMs(), sizes.generator().rekey());
    Job job = job("many-keys", Job.Shape.COUNT, Job.Part.KILL);
    fill(job.input(), generator, keys);
    ResultVerifier verifier =
        new ResultVerifier(generator, job.shape(), Integer.MAX_VALUE).expectFirst(keys);
    try (ApplicationProcess victim = launch();
        AutoCloseable _ = side.read(job, verifier)) {
      victim.start(job);
      awaitAll(verifier, victim);
      PacedSender sender = new PacedSender(job, generator, verifier, keys);
      for (int i = 0; i < SECONDS_BEFORE_KILL * sizes.rate(); i++) {
        sender.send(_ -> {});
      }
      long killNanos = System.nanoTime();
      victim.kill();
      try (ApplicationProcess replacement = launch()) {
        replacement.start(job);
        AtomicLong firstNanos = new AtomicLong(-1);
        while (firstNanos.get() < 0) {
          sender.send(readNanos -> firstNanos.compareAndSet(-1, readNanos - killNanos));
          verifier.await(Duration.ZERO);
          replacement.checkAliveAndInTime(killNanos, "a result after the kill");
        }
        awaitAll(verifier, replacement);
        long allNanos = System.nanoTime() - killNanos;
        finish(verifier, replacement);
        return List.of(
            new Figure("first result ms", firstNanos.get() / 1e6),
            new Figure("all results ms", allNanos / 1e6));
      }
    }
  }

  /** Sends events at the configured rate without waiting for their results. */
  private final class PacedSender {
    private final Job job;
    private final PaymentGenerator generator;
    private final ResultVerifier verifier;
    private final int first;
    private final long beginNanos = System.nanoTime();
    private int sent;

    PacedSender(Job job, PaymentGenerator generator, ResultVerifier verifier, int first) {
      this.job = job;
      this.generator = generator;
      this.verifier = verifier;
      this.first = first;
    }

    /** Returns the {@code System.nanoTime()} at which the next event is scheduled to be sent. */
    long dueNanos() {
      return dueNanos(first + sent);
    }

    long dueNanos(int number) {
      return beginNanos + (number - first) * 1_000_000_000L / sizes.rate();
    }

    void send(LongConsumer readAtNanos) {
      verifier.expect(first + sent, readAtNanos);
      sendExpected();
    }

    /** Sends the next event, which the verifier already expects. */
    void sendExpected() {
      ClientLoad.awaitDue(dueNanos());
      int number = first + sent++;

      side.send(job.input(), generator.message(number), verifier::failed);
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
    Job job = new Job(name, input, shape, part, sizes.generator().rekey());
    side.createTopic(job.output());
    return job;
  }

  private void fill(String topic, PaymentGenerator generator, int events) throws Exception {
    side.createTopic(topic);
    for (int first = 0; first < events; first += SEND_BATCH_SIZE) {
      side.sendAll(
          topic,
          IntStream.range(first, Math.min(events, first + SEND_BATCH_SIZE))
              .mapToObj(generator::message)
              .toList());
    }
  }

  private static void awaitAll(ResultVerifier verifier, ApplicationProcess application)
      throws InterruptedException {
    awaitAllBut(0, verifier, application);
  }

  private static void awaitAllBut(
      long later, ResultVerifier verifier, ApplicationProcess application)
      throws InterruptedException {
    long progressNanos = System.nanoTime();
    long before = Long.MAX_VALUE;
    for (long missing = verifier.await(POLL_INTERVAL);
        missing > later;
        missing = verifier.await(POLL_INTERVAL)) {
      if (missing < before) {
        before = missing;
        progressNanos = System.nanoTime();
      }
      application.checkAliveAndInTime(progressNanos, "the results of " + missing + " events");
    }
  }

  private static void finish(ResultVerifier verifier, ApplicationProcess application)
      throws IOException, InterruptedException {
    application.stop();
    Thread.sleep(SURPLUS_RESULT_WAIT);
    verifier.await(Duration.ZERO);
  }

  private TimeUsage spent(ApplicationProcess application) {
    return new TimeUsage(
        System.nanoTime(),
        BenchmarkProcesses.cpuNanos(application.handle()),
        BenchmarkProcesses.cpuNanos(side.server()),
        BenchmarkProcesses.cpuNanos(ProcessHandle.current()));
  }
}
