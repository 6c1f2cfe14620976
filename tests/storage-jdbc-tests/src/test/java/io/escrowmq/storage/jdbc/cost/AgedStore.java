package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The store of a run, with a manual clock. On PostgreSQL, the role may not create tables, so that
 * retention deletes rows and later rows reuse their space.
 */
final class AgedStore implements AutoCloseable {
  static final Duration RETENTION = Duration.ofHours(1);

  private static final int ITEMS_PER_BATCH = 500;

  private final CostRun run;
  private final ManualTimeSource time = new ManualTimeSource();
  private final String url;
  private Storage storage;

  AgedStore(CostRun run) {
    this.run = run;
    run.execute(SchemaManager.script(run.vendor()));
    if (isPostgres()) {
      run.execute(
          """
          drop role if exists mq; create role mq login; grant usage on schema cost to mq;
          grant select, insert, update, delete on all tables in schema cost to mq
          """);
    }
    this.url = run.url().replace("user=postgres", "user=mq");
    this.storage = new JdbcStorageProvider().open(settings(Map.of()), context());
  }

  boolean isPostgres() {
    return run.vendor().equals("postgresql");
  }

  Storage storage() {
    return storage;
  }

  ManualTimeSource time() {
    return time;
  }

  StorageContext context() {
    return new StorageContext(time, Disk.real());
  }

  /** Uses one reader connection, so that every run has the same cached plans. */
  StorageSettings settings(Map<String, String> overrides) {
    Map<String, String> options = new HashMap<>();
    options.put("url", url);
    options.put("schema", "validate");
    options.put("reader-connections", "1");
    options.put("tail-cache-bytes", "0");
    options.put("retention-interval-ms", "0");
    options.put("write-deadline-ms", "600000");
    options.putAll(overrides);
    return StorageSettings.defaults(run.directory())
        .withRetention(new RetentionPolicy(RETENTION, Long.MAX_VALUE))
        .withDecisionRetention(RETENTION)
        .withOptions(options);
  }

  void reopen(Map<String, String> overrides) {
    storage.close();
    storage = new JdbcStorageProvider().open(settings(overrides), context());
  }

  WriteReceipt write(Mutation... mutations) {
    WriteReceipt receipt = storage.write(WriteBatch.of(mutations)).toCompletableFuture().join();
    assertThat(receipt.applied()).isTrue();
    time.advanceMs(1);
    return receipt;
  }

  /** Writes the mutations of each number below {@code count}. */
  void writeEach(int count, IntFunction<List<Mutation>> mutations) {
    for (int from = 0; from < count; from += ITEMS_PER_BATCH) {
      write(
          IntStream.range(from, Math.min(count, from + ITEMS_PER_BATCH))
              .mapToObj(mutations)
              .flatMap(List::stream)
              .toArray(Mutation[]::new));
    }
  }

  @Override
  public void close() {
    storage.close();
  }
}
