package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

/**
 * Measures the commitlog engine without network or broker and reports ratios to the raw disk in the
 * same run.
 */
public record CommitLogBenchmark(BenchmarkSetup setup) {

  private static final int BODY_BYTES = 1024;

  public void run() throws Exception {
    setup.print("%nengine alone, 1 KiB bodies, one store per line%n");
    Duration length = setup.length();
    DiskBaseline raw = new DiskBaseline(setup.directory());
    int record = message(new QueueId("bench", 0)).size();
    append(
        Durability.DURABLE, 64, "64 records + fdatasync", raw.measure(64 * record, true, length));
    append(
        Durability.DURABLE,
        1024,
        "1024 records + fdatasync",
        raw.measure(1024 * record, true, length));
    append(Durability.WRITTEN, 1024, "256 KiB, no sync", raw.measure(256 * 1024, false, length));
    halfLoad(raw.measure(4096, true, length));
    LoadResult few = measure(Durability.WRITTEN, 16, 1024, 0);
    LoadResult many = measure(Durability.WRITTEN, 100_000, 1024, 0);
    setup.print("written, 16 queues             %s%n", few);
    setup.print(
        "written, 100 k queues          %s   = %.2f of 16 queues%n",
        many, many.perSecond() / few.perSecond());
    read();
    recovery();
  }

  private void append(Durability durability, int window, String rawName, LoadResult raw)
      throws Exception {
    LoadResult engine = measure(durability, 16, window, 0);
    setup.print("raw: %-25s %s%n", rawName, raw);
    setup.print(
        "%-7s window %-5d            %s   = %.2f of raw bandwidth%n",
        durability.name().toLowerCase(Locale.ROOT),
        window,
        engine,
        engine.megabytesPerSecond() / raw.megabytesPerSecond());
  }

  private void halfLoad(LoadResult raw) throws Exception {
    double full = measure(Durability.DURABLE, 16, 64, 0).perSecond();
    LoadResult half = measure(Durability.DURABLE, 16, 64, full / 2);
    setup.print("raw: 4 KiB + fdatasync             %s%n", raw);
    setup.print(
        "durable at half load           %s   = p99 %.2f of raw fdatasync p99%n",
        half, half.millis(99) / raw.millis(99));
  }

  /**
   * Keeps {@code window} appends in flight, at no more than {@code rate} appends per second (0 for
   * unlimited).
   */
  private LoadResult measure(Durability durability, int queues, int window, double rate)
      throws Exception {
    try (Storage storage = open(fresh(), durability)) {
      Message[] messages = messages(queues);
      StorageLoad.append(storage, messages, window, rate, Duration.ofSeconds(2));
      return StorageLoad.append(storage, messages, window, rate, setup.length());
    }
  }

  private void read() throws Exception {
    QueueId queue = new QueueId("bench-0", 0);
    try (Storage storage = open(fresh(), Durability.WRITTEN)) {
      StorageLoad.append(storage, new Message[] {message(queue)}, 1024, 0, setup.length());
      setup.print(
          "read back, 64 at a time        %s%n",
          StorageLoad.read(storage, queue, 0, new ReadLimits(64, 256 * 1024), Duration.ofHours(1)));
    }
  }

  /**
   * Measures crash recovery. A child process fills the store and is killed without closing it, so
   * opening the store must replay the log.
   */
  private void recovery() throws Exception {
    Path crashed = fresh();
    Process child =
        new ProcessBuilder(
                BenchmarkProcesses.jdkTool("java"),
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                EngineFill.class.getName(),
                crashed.toString(),
                "400000")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    int ready = child.getInputStream().read();
    child.destroyForcibly().waitFor();
    if (ready < 0) {
      throw new IllegalStateException("the process that fills the store exited early");
    }
    long start = System.nanoTime();
    try (Storage storage = open(crashed, Durability.DURABLE)) {
      double seconds = (System.nanoTime() - start) / 1e9;
      Map<String, Long> statistics = storage.maintenance().statistics();
      setup.print("open after SIGKILL with 400 k messages: %.2f s; %s%n", seconds, statistics);
    }
  }

  private Path fresh() throws IOException {
    return StorageLoad.deleteDirectory(setup.directory().resolve("engine"));
  }

  private static Storage open(Path store, Durability durability) {
    return StorageLoad.open("commitlog", store, durability, Map.of());
  }

  /** Returns one message for each queue. */
  private static Message[] messages(int queues) {
    return IntStream.range(0, queues)
        .mapToObj(i -> message(new QueueId("bench-" + i / 1000, i % 1000)))
        .toArray(Message[]::new);
  }

  private static Message message(QueueId queue) {
    return new MessageBuilder()
        .queue(queue)
        .bornTimeMs(1)
        .body(new byte[BODY_BYTES])
        .propertiesText("UNIQ_KEY\u00010123456789ABCDEF0123456789ABCDEF\u0002TAGS\u0001tag\u0002")
        .build();
  }

  /** Fills a store and then waits to be killed. */
  static final class EngineFill {

    private EngineFill() {}

    public static void main(String[] arguments) throws Exception {
      Storage storage = open(Path.of(arguments[0]), Durability.DURABLE);
      int count = Integer.parseInt(arguments[1]);
      Message[] messages = messages(16);
      Semaphore inFlight = new Semaphore(1024);
      for (int i = 0; i < count; i++) {
        inFlight.acquire();
        Message message = messages[i % messages.length];
        storage
            .write(WriteBatch.of(new Mutation.Append(message.queueId(), message)))
            .whenComplete((_, _) -> inFlight.release());
      }
      inFlight.acquire(1024);
      System.out.write('r');
      System.out.flush();
      Thread.currentThread().join();
    }
  }
}
