package io.escrowmq.archive;

import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.MaxAgeRow;
import io.escrowmq.archive.catalog.TrimRow;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.DelegatingStorage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * A store whose old messages are in a bucket. Writes, {@link #index} and snapshots use only the
 * engine, so a send never waits for the bucket. Thread-safe.
 */
public final class ArchivedStorage extends DelegatingStorage {

  private final Storage engine;
  private final ArchiveContext context;
  private final ArchiveWorker worker;
  private final MessageLog log;
  private final Maintenance maintenance;
  private final ArchiveAdmin admin;

  private ArchivedStorage(ArchiveContext context) {
    super(context.engine());
    this.engine = context.engine();
    this.context = context;
    ToldReaders readers = new ToldReaders();
    BacklogScanner scanner = new BacklogScanner(context);
    this.worker = new ArchiveWorker(context, scanner, readers);
    ArchiveReader reader = new ArchiveReader(context);
    this.log = new ArchivedLog(context, engine.log(), reader);
    this.maintenance = new ArchivedMaintenance(context, engine.maintenance(), worker, readers);
    this.admin =
        new ArchiveAdmin(
            context,
            scanner,
            readers,
            new SearchableArchiveTier(context.policy(), new ArchiveIndex(context, reader)));
  }

  /**
   * Wraps an open store without contacting the bucket. Closing the result closes the engine.
   *
   * @param random a thread-safe source of numbers that do not repeat after a restart
   * @throws StorageException if the engine or the stored archive does not fit the options
   */
  public static ArchivedStorage open(
      Storage engine,
      ArchiveOptions options,
      String brokerName,
      TimeSource time,
      LongSupplier random) {
    if (!engine.capabilities().contains(Capability.RETENTION_GUARD)) {
      throw StorageException.refused(
          "this storage engine cannot keep messages until they are archived",
          "Use an engine with the capability RETENTION_GUARD, or remove escrowmq.archive.url.");
    }
    ArchiveCatalog catalog = ArchiveCatalog.open(engine, options.topics()::selects, random);
    MaxAgeRow.update(
        engine,
        options.maxAge(),
        options.maxAgeConfirmed()
            || catalog.topics().stream().allMatch(it -> catalog.messageCount(it) == 0));
    ArchivePolicy policy = new ArchivePolicy(options, catalog, engine.log());
    ArchiveMonitor monitor = new ArchiveMonitor(catalog, time, options.maxWait());
    Bucket bucket = options.bucket().get();
    BucketMarker marker = new BucketMarker(catalog, bucket, options.url(), brokerName);
    return new ArchivedStorage(
        new ArchiveContext(
            engine,
            catalog,
            bucket,
            marker,
            new ObjectLocator(catalog, bucket, marker, policy, time),
            options,
            policy,
            monitor,
            time,
            random,
            brokerName));
  }

  /**
   * Starts uploads and expiry. {@code rules} returns a topic's current retention and compaction
   * settings, and must be cheap.
   */
  public void start(Function<String, ArchiveTopicPolicy> rules, LocalBlocks blocks) {
    context.policy().setBlocks(blocks);
    context.policy().setRules(rules);
    worker.start();
  }

  /** Runs one round on the caller's thread instead of {@link #start}, for deterministic tests. */
  boolean runRound(Function<String, ArchiveTopicPolicy> rules) {
    context.policy().setRules(rules);
    return worker.runRound();
  }

  /**
   * Like {@link #start}, but without a thread. The result runs one round, and returns whether an
   * object was uploaded.
   */
  public BooleanSupplier startStepped(
      Function<String, ArchiveTopicPolicy> rules, LocalBlocks blocks) {
    context.policy().setBlocks(blocks);
    context.policy().setRules(rules);
    return worker::runRound;
  }

  public ArchiveAdmin admin() {
    return admin;
  }

  /**
   * Writes the batch to the engine. If the batch has trims, a {@code TrimRow} is added, which
   * counts against the batch's limit of mutations.
   */
  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Trim) {
        return writeWithTrims(batch);
      }
    }
    return engine.write(batch);
  }

  private CompletionStage<WriteReceipt> writeWithTrims(WriteBatch batch) {
    TrimRow trims;
    try {
      trims = trimsOf(batch);
    } catch (StorageException e) {
      return CompletableFuture.failedFuture(e);
    }
    Bytes key = Bytes.wrap(new ByteWriter().int64(context.random().getAsLong()).toArray());
    return writeWithRows(batch, List.of(trims.put(key)), () -> context.catalog().onTrimmed(trims));
  }

  /** Limits each trim to its queue's end, so that the trim does not hide later messages. */
  private TrimRow trimsOf(WriteBatch batch) {
    Map<String, Map<Integer, Long>> offsets = new HashMap<>();
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Trim(QueueId queue, long offset)) {
        offsets
            .computeIfAbsent(queue.topic(), _ -> new HashMap<>())
            .merge(queue.queue(), Math.min(offset, engine.log().bounds(queue).max()), Math::max);
      }
    }
    return new TrimRow(offsets);
  }

  @Override
  public MessageLog log() {
    return log;
  }

  @Override
  public Maintenance maintenance() {
    return maintenance;
  }

  @Override
  public ArchiveTier archive() {
    return admin.tier();
  }

  @Override
  public void close() {
    try {
      worker.stop();
    } finally {
      engine.close();
    }
  }
}
