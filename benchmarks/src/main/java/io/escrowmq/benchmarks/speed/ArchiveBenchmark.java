package io.escrowmq.benchmarks.speed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.SeaweedFsProcess;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.SimulatedLine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/**
 * Runs {@code ./mq bench archive}, which alternately measures a server that archives into SeaweedFS
 * on this machine and a server without an archive.
 */
public final class ArchiveBenchmark {
  private static final int BODY_BYTES = 1000;
  private static final int BURST_MESSAGES_PER_SECOND = 75_000;
  private static final int SUSTAINED_MESSAGES_PER_SECOND = 600_000;
  private static final int WAITING_SENDERS = 16;
  private static final List<Integer> PACED_RATES = List.of(5_000, 20_000, 50_000);
  private static final Duration ROUND_TRIP = Duration.ofMillis(20);
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final String BACKLOG = "backlog";
  private static final String LIVE = "live";
  private static final String SUSTAINED = "sustained";
  private static final List<String> SETTINGS =
      List.of(
          "--escrowmq.storage.retention.max-bytes=512MB",
          "--escrowmq.storage.commitlog.retention-interval-ms=1000");

  private final BenchmarkSetup setup;
  private final boolean onlySustained;
  private final List<byte[]> bodies =
      IntStream.range(0, 16_384).mapToObj(ArchiveBenchmark::payment).toList();
  private long drainedMessages;
  private long drainNanos;

  /** A server with its client. */
  private record Target(ServerProcess server, EscrowClient client) implements AutoCloseable {
    static Target start(Path data, List<String> settings) {
      ServerProcess server =
          BenchmarkSetup.server(data, ServerFlags.brokerWithWholeHeap(), settings);
      return new Target(server, EscrowClient.at(server.nameServer()).timeout(TIMEOUT).start());
    }

    /** Without a limit of its own, the topic would keep its messages for its first group. */
    void createWithoutReaders(String topic) {
      server.request(
          "POST",
          "/api/v1/topics",
          "{\"name\":\"%s\",\"retention\":{\"maxAge\":\"48h\"}}".formatted(topic));
    }

    long archived(String topic, String field) {
      return number("/api/v1/archive/topics?search=" + topic, "\"" + field + "\":(\\d+)");
    }

    void awaitNextUpload(String topic) throws InterruptedException, TimeoutException {
      long pending = archived(topic, "pendingMessages");
      awaitUntil("an upload", () -> pending == 0 || archived(topic, "pendingMessages") < pending);
    }

    long fetchedBytes() {
      return number(
          "/actuator/prometheus", "(?m)^escrowmq_storage_archive_fetched_bytes_total\\S* (\\S+)");
    }

    long number(String path, String pattern) {
      String response = server.get(path);
      Matcher found = Pattern.compile(pattern).matcher(response);
      if (!found.find()) {
        throw new IllegalStateException(path + " answered " + response);
      }
      return (long) Double.parseDouble(found.group(1));
    }

    @Override
    public void close() {
      client.close();
      server.close();
    }
  }

  private interface Load {
    /**
     * Sends messages and returns their number. A load that measures latency records it in {@code
     * latencies}, in nanoseconds.
     */
    long run(MessageSender sender, Histogram latencies) throws Exception;
  }

  /** The accumulated results of all measurements of one server. */
  private static final class Total {
    private final Histogram latencies = new AtomicHistogram(TIMEOUT.toNanos(), 3);
    private long messages;
    private long nanos;

    void add(Load load, MessageSender sender) throws Exception {
      long startNanos = System.nanoTime();
      messages += load.run(sender, latencies);
      nanos += System.nanoTime() - startNanos;
    }

    double rate() {
      return messages * 1e9 / nanos;
    }

    double p99() {
      return LatencyResult.millis(latencies, 99);
    }
  }

  public ArchiveBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.onlySustained =
        BenchmarkSetup.chosen(setup.options(), "what", List.of("all", SUSTAINED))
            .equals(List.of(SUSTAINED));
  }

  /** Runs the benchmark, and deletes its files. */
  public void run() throws Exception {
    if (!SeaweedFsProcess.isInstalled()) {
      throw new IllegalStateException(
          "weed is not on the PATH; install conda-forge's package seaweedfs");
    }
    Path home = setup.folder("archive");
    try (SeaweedFsProcess bucket = new SeaweedFsProcess(home);
        SimulatedLine line = new SimulatedLine(bucket::address)) {
      line.delay(ROUND_TRIP);
      String address = onlySustained ? line.address() : bucket.address();
      try (Target archiving = Target.start(home.resolve("archiving"), settings(bucket, address))) {
        if (onlySustained) {
          measureSustainedSends(archiving);
          return;
        }
        try (Target plain = Target.start(home.resolve("plain"), SETTINGS)) {
          List.of(BACKLOG, LIVE).forEach(plain::createWithoutReaders);
          measureSends(plain, archiving);
        }
        archiving.server().stop();
        archiving.server().restart(settings(bucket, line.address()));
        measureSustainedSends(archiving);
        measureReads(archiving);
      }
    } finally {
      Path _ = StorageLoad.deleteDirectory(home);
    }
  }

  private static List<String> settings(SeaweedFsProcess bucket, String address) {
    // The archive's max-wait is short, so that uploads run while this server is measured and end
    // before the other server is measured.
    return Stream.of(
            SETTINGS, bucket.archiveSettings(address), List.of("--escrowmq.archive.max-wait=2s"))
        .flatMap(List::stream)
        .toList();
  }

  private void measureSends(Target plain, Target archiving) throws Exception {
    long seconds = setup.length().toSeconds();
    int turns = setup.number("turns", 4);
    Load burst =
        (sender, _) ->
            new PipelinedLoad(sender, BODY_BYTES).run(TIMEOUT, seconds * BURST_MESSAGES_PER_SECOND);
    setup.print(
        "%nsynced sends of %d B through the light client, with fixed heaps: without an archive, with one, ratio%n",
        BODY_BYTES);
    compare("warm-up", burst, BACKLOG, 1, plain, archiving);
    compare("warm-up", this::sendAndWait, LIVE, 1, plain, archiving);
    drainedMessages = 0;
    drainNanos = 0;
    compare("pipelined, top rate", burst, BACKLOG, turns, plain, archiving);
    setup.print(
        "  uploads after these sends: %.0f MB/s of bodies, compressed %.1f times%n",
        drainedMessages * BODY_BYTES * 1e3 / drainNanos,
        (double) archiving.archived(BACKLOG, "messages")
            * BODY_BYTES
            / archiving.archived(BACKLOG, "bytes"));
    compare(WAITING_SENDERS + " waiting senders", this::sendAndWait, LIVE, turns, plain, archiving);
    for (int rate : PACED_RATES) {
      compare(
          "paced",
          (sender, latencies) -> {
            Histogram turn = new OpenLoopLoad(sender).run(rate, rate * seconds, () -> false);
            latencies.add(turn);
            return turn.getTotalCount();
          },
          LIVE,
          turns,
          plain,
          archiving);
    }
  }

  private long sendAndWait(MessageSender sender, Histogram latencies) throws Exception {
    long before = latencies.getTotalCount();
    long deadline = System.nanoTime() + setup.length().toNanos();
    ClientLoad.inThreads(
        WAITING_SENDERS,
        (_, running) -> {
          for (long start = System.nanoTime();
              start - deadline < 0 && running.getAsBoolean();
              start = System.nanoTime()) {
            sender.sendAndWait();
            latencies.recordValue(System.nanoTime() - start);
          }
        });
    return latencies.getTotalCount() - before;
  }

  private void compare(
      String title, Load load, String topic, int turns, Target plain, Target archiving)
      throws Exception {
    Total without = new Total();
    Total with = new Total();
    for (int turn = 0; turn < turns; turn++) {
      MessageSender plainSender = new LightSender(plain.client(), topic, this::anyBody);
      MessageSender archivingSender = new LightSender(archiving.client(), topic, this::anyBody);
      // On each server, an unmeasured burst precedes the measured burst, so that uploads are
      // running during the measurement. A single burst would end before the first upload starts.
      boolean isBurst = topic.equals(BACKLOG);
      if (isBurst) {
        new Total().add(load, plainSender);
      }
      without.add(load, plainSender);
      if (isBurst) {
        new Total().add(load, archivingSender);
        archiving.awaitNextUpload(topic);
      }
      with.add(load, archivingSender);
      long startNanos = System.nanoTime();
      drainedMessages += archiving.archived(topic, "pendingMessages");
      awaitUntil("the uploads", () -> archiving.archived(topic, "pendingMessages") == 0);
      drainNanos += System.nanoTime() - startNanos;
    }
    setup.print(
        "%-20s per second %,8.0f %,8.0f %5.2f%s%n",
        title,
        without.rate(),
        with.rate(),
        with.rate() / without.rate(),
        with.latencies.getTotalCount() == 0
            ? ""
            : BenchmarkSetup.format(
                "   p99 in ms %6.1f %6.1f %5.2f",
                without.p99(), with.p99(), with.p99() / without.p99()));
  }

  /**
   * Sends two bursts to one topic. Paced sends are measured while the first burst is uploaded. The
   * second burst is timed until its last message is archived.
   */
  private void measureSustainedSends(Target target) throws Exception {
    MessageSender sender = new LightSender(target.client(), SUSTAINED, this::anyBody);
    BooleanSupplier caughtUp = () -> target.archived(SUSTAINED, "pendingMessages") == 0;
    long seconds = setup.length().toSeconds();
    long messages = seconds * SUSTAINED_MESSAGES_PER_SECOND;
    int rate = PACED_RATES.getFirst();
    new PipelinedLoad(sender, BODY_BYTES).run(TIMEOUT, messages / 2);
    target.awaitNextUpload(SUSTAINED);
    Histogram latencies = new OpenLoopLoad(sender).run(rate, rate * seconds, () -> false);
    awaitUntil("the uploads", caughtUp);
    setup.print(
        "%nwith %d ms to the bucket, %,d sends per second while uploads catch up: p50 %.1f ms, p99 %.1f ms%n",
        ROUND_TRIP.toMillis(),
        rate,
        LatencyResult.millis(latencies, 50),
        LatencyResult.millis(latencies, 99));

    long startNanos = System.nanoTime();
    new PipelinedLoad(sender, BODY_BYTES).run(TIMEOUT, messages);
    long sentNanos = System.nanoTime();
    long pending = target.archived(SUSTAINED, "pendingMessages");
    awaitUntil("the uploads", caughtUp);
    setup.print(
        "  sustained on one topic: %,.0f messages per second sent and archived; uploads alone: %.0f MB/s of bodies%n",
        messages * 1e9 / (System.nanoTime() - startNanos),
        pending * BODY_BYTES * 1e3 / (System.nanoTime() - sentNanos));
  }

  private void measureReads(Target target) throws InterruptedException, TimeoutException {
    long messages = target.archived(BACKLOG, "messages");
    long fetchedBefore = target.fetchedBytes();
    AtomicLong received = new AtomicLong();
    long startNanos = System.nanoTime();
    try (Subscription _ =
        target
            .client()
            .listen(
                Listening.to(BACKLOG, "reader").byQueue().concurrency(2),
                1024,
                batch -> received.addAndGet(batch.size()))) {
      awaitUntil("the backlog", () -> received.get() >= messages);
      setup.print(
          "with %d ms to the bucket, a group reads %.0f MB/s, and the server fetches %.2f times the objects' size%n",
          ROUND_TRIP.toMillis(),
          messages * BODY_BYTES * 1e3 / (System.nanoTime() - startNanos),
          (double) (target.fetchedBytes() - fetchedBefore) / target.archived(BACKLOG, "bytes"));
    }
    if (target.fetchedBytes() == fetchedBefore) {
      throw new IllegalStateException("the backlog was still local; raise --seconds or --turns");
    }
    // Measure seeks in the topic LIVE, of which no archived object has been read yet. The first
    // request reads the newest message, which is still local, and so warms up the REST endpoint.
    String path = "/api/v1/messages?limit=1&queue=0&topic=" + LIVE;
    String offset = "\"(?:queueO|o)ffset\":(\\d+)";
    long last = target.number(path, offset);
    for (int eighth = 0; eighth < 5; eighth++) {
      long before = target.fetchedBytes();
      startNanos = System.nanoTime();
      long found = target.number(path + "&offset=" + last * eighth / 8, offset);
      setup.print(
          "  first message at offset %,d: %.0f ms, %,d KB fetched%n",
          found, (System.nanoTime() - startNanos) / 1e6, (target.fetchedBytes() - before) / 1000);
    }
  }

  private static void awaitUntil(String subject, BooleanSupplier done)
      throws InterruptedException, TimeoutException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!done.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException("waited too long for " + subject);
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  private byte[] anyBody() {
    return bodies.get(ThreadLocalRandom.current().nextInt(bodies.size()));
  }

  /** Returns JSON lines with random accounts and amounts, which compress like business messages. */
  private static byte[] payment(int seed) {
    SplittableRandom random = new SplittableRandom(seed);
    StringBuilder text = new StringBuilder();
    while (text.length() < BODY_BYTES) {
      text.append(
          BenchmarkSetup.format(
              "{\"debtor\":\"DE%020d\",\"creditor\":\"FR%020d\",\"cents\":%d,\"currency\":\"EUR\",\"purpose\":\"invoice %d\",\"state\":\"BOOKED\"}%n",
              random.nextLong(Long.MAX_VALUE),
              random.nextLong(Long.MAX_VALUE),
              random.nextInt(1_000_000),
              random.nextInt(100_000)));
    }
    return Arrays.copyOf(text.toString().getBytes(UTF_8), BODY_BYTES);
  }
}
