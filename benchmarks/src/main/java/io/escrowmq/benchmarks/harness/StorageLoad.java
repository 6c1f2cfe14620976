package io.escrowmq.benchmarks.harness;

import io.escrowmq.database.store.StoreStatistics;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/** Opens stores of any engine and generates load on them. */
public final class StorageLoad {

  /**
   * The sleep time while pacing, long enough that pacing does not take a core from the code under
   * test.
   */
  private static final long PACE_NANOS = 500_000;

  /** The number of queues for which {@link #messages} creates messages. */
  public static final int QUEUES = 8;

  public static final int BODY_BYTES = 256;

  /** The properties of a message that is indexed by its unique ID. */
  public static final String UNIQUE_ID = "UNIQ_KEY\u00010123456789ABCDEF0123456789\u0002";

  private StorageLoad() {}

  /** Returns one message for each queue of a topic. */
  public static Message[] messages(String topic, String properties) {
    return IntStream.range(0, QUEUES)
        .mapToObj(queue ->
            new MessageBuilder()
                .queue(new QueueId(topic, queue))
                .bornTimeMs(1_700_000_000_000L)
                .body(new byte[BODY_BYTES])
                .propertiesText(properties)
                .build())
        .toArray(Message[]::new);
  }

  /**
   * Passes a JDBC URL to the action: the value of {@code --jdbc-url}, or else the URL of a schema
   * in a temporary PostgreSQL.
   */
  public static void withDatabase(
      Map<String, String> options, String schema, ThrowingConsumer<String> action)
      throws Exception {
    String given = options.get("jdbc-url");
    if (given != null) {
      action.accept(given);
      return;
    }
    try (DevPostgres postgres = DevPostgres.start()) {
      action.accept(postgres.url(schema));
    }
  }

  /** Returns the number of commit batches that the JDBC engine has written. */
  public static long commitCount(Storage storage) {
    return storage.maintenance().statistics().getOrDefault(StoreStatistics.GROUPS_WRITTEN, 0L);
  }

  public static Storage open(
      String engine, Path store, Durability durability, Map<String, String> options) {
    StorageProvider provider =
        ServiceLoader.load(StorageProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(candidate -> candidate.id().equals(engine))
            .findFirst()
            .orElseThrow();
    StorageSettings settings =
        new StorageSettings(
            store,
            durability,
            StorageSettings.DEFAULT_DECISION_RETENTION,
            RetentionPolicy.DEFAULT,
            options);
    return provider.open(settings, StorageContext.system());
  }

  /** Deletes the directory recursively, and returns its path. */
  public static Path deleteDirectory(Path store) throws IOException {
    boolean _ = FileSystemUtils.deleteRecursively(store);
    return store;
  }

  /**
   * Appends the messages round-robin, each in its own write batch, with {@code window} appends in
   * flight.
   *
   * @param rate the maximum number of appends per second, or 0 for unlimited
   */
  public static LoadResult append(
      Storage storage, Message[] messages, int window, double rate, Duration length)
      throws InterruptedException {
    Semaphore inFlight = new Semaphore(window);
    Histogram latency = new ConcurrentHistogram(3);
    AtomicLong completed = new AtomicLong();
    AtomicLong failed = new AtomicLong();
    long start = System.nanoTime();
    long sent = 0;
    while (System.nanoTime() - start < length.toNanos()) {
      if (rate > 0) {
        long due = start + (long) (sent * 1e9 / rate);
        while (System.nanoTime() < due) {
          LockSupport.parkNanos(PACE_NANOS);
        }
      }
      inFlight.acquire();
      Message message = messages[(int) (sent++ % messages.length)];
      long begin = System.nanoTime();
      storage
          .write(WriteBatch.of(new Mutation.Append(message.queueId(), message)))
          .whenComplete((receipt, failure) -> {
            count(failure, completed, failed);
            latency.recordValue(System.nanoTime() - begin);
            inFlight.release();
          });
    }
    inFlight.acquire(window);
    long nanos = System.nanoTime() - start;
    if (failed.get() > 0) {
      throw new IllegalStateException(failed.get() + " appends failed");
    }
    long bytes = completed.get() * messages[0].size();
    return new LoadResult(completed.get(), bytes, nanos, latency);
  }

  private static void count(@Nullable Throwable failure, AtomicLong completed, AtomicLong failed) {
    if (failure == null) {
      completed.incrementAndGet();
    } else if (!(failure instanceof StorageException.Overloaded)) {
      failed.incrementAndGet();
    }
  }

  /**
   * Reads a queue from an offset until its end or until the duration has elapsed. Latencies are per
   * page.
   */
  public static LoadResult read(
      Storage storage, QueueId queue, long fromOffset, ReadLimits page, Duration length) {
    long max = storage.log().bounds(queue).max();
    long start = System.nanoTime();
    long bytes = 0;
    long offset = fromOffset;
    Histogram latency = new Histogram(3);
    while (offset < max && System.nanoTime() - start < length.toNanos()) {
      long begin = System.nanoTime();
      try (MessageBatch batch = storage.log().read(queue, offset, page)) {
        for (Message message : batch.messages()) {
          bytes += message.size();
        }
        offset += batch.messages().size();
      }
      latency.recordValue(System.nanoTime() - begin);
    }
    return new LoadResult(offset - fromOffset, bytes, System.nanoTime() - start, latency);
  }
}
