package io.escrowmq.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** An archived store on the in-memory engine, with a manual clock and rounds that the test runs. */
final class ArchiveFixture implements AutoCloseable, QueueReaders {

  static final QueueId ORDERS = new QueueId("orders", 0);
  static final QueueId ORDERS_1 = new QueueId("orders", 1);
  static final Duration MAX_WAIT = Duration.ofHours(1);
  static final Duration LOCAL_AGE = Duration.ofHours(3);
  static final Duration MAX_AGE = Duration.ofDays(90);
  private static final long OBJECT_BYTES = 1 << 20;

  final ManualTimeSource time = new ManualTimeSource();
  final FaultyBucket bucket = new FaultyBucket();
  final Map<String, ArchiveTopicPolicy> rules = new HashMap<>();
  final Map<QueueId, QueueBounds> reportedLost = new HashMap<>();
  final Map<QueueId, Long> kept = new HashMap<>();
  Bucket client = bucket;
  ObjectLock.Mode lock = ObjectLock.Mode.OFF;
  Runnable duringKeptFrom = () -> {};
  long objectBytes = OBJECT_BYTES;
  UploadMemoryBudget uploadMemory = UploadMemoryBudget.ofHeap();
  long localBytes = Long.MAX_VALUE;
  InMemoryStorage engine = InMemoryStorage.open(settings(), context());
  ArchivedStorage storage;

  private final Random random = new Random(1);

  ArchiveFixture() {
    restart("*", "!local");
  }

  static ArchiveOptions options(Bucket bucket, ObjectLock.Mode lock, String... topics) {
    return options(bucket, lock, OBJECT_BYTES, UploadMemoryBudget.ofHeap(), topics);
  }

  private static ArchiveOptions options(
      Bucket bucket,
      ObjectLock.Mode lock,
      long objectBytes,
      UploadMemoryBudget uploadMemory,
      String... topics) {
    return new ArchiveOptions(
        "test:",
        () -> bucket,
        new TopicSelector(List.of(topics)),
        MAX_AGE,
        MAX_WAIT,
        lock,
        objectBytes,
        16 << 20,
        0,
        false,
        uploadMemory);
  }

  private StorageSettings settings() {
    return StorageSettings.defaults(Path.of("unused"))
        .withRetention(new RetentionPolicy(LOCAL_AGE, localBytes));
  }

  StorageContext context() {
    return new StorageContext(time, Disk.real());
  }

  void restart(String... topics) {
    engine = engine.reopen(settings(), context());
    storage =
        ArchivedStorage.open(
            engine,
            options(client, lock, objectBytes, uploadMemory, topics),
            "broker-a",
            time,
            random::nextLong);
    var _ = storage.maintenance().readBy(this);
  }

  WriteReceipt write(Mutation... mutations) {
    return storage.write(WriteBatch.of(mutations)).toCompletableFuture().join();
  }

  /** Appends messages one second apart, and returns them as the engine has stored them. */
  List<Message> append(QueueId queue, int count) {
    List<Message> stored = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      long offset = bounds(queue).max();
      Message message =
          SampleMessages.indexed(queue, "m" + offset, "all k" + offset, queue + "-" + offset);
      stored.add(
          engine
              .log()
              .at(write(new Mutation.Append(queue, message)).outcome(0).position())
              .orElseThrow());
      time.advance(Duration.ofSeconds(1));
    }
    return stored;
  }

  /** Appends messages, and lets them move from the engine into one object. */
  List<Message> archive(QueueId queue, int count) {
    List<Message> stored = append(queue, count);
    pass(LOCAL_AGE);
    return stored;
  }

  /** Advances the clock, and runs the archive and the engine's retention. */
  void pass(Duration duration) {
    time.advance(duration);
    boolean more = true;
    while (more) {
      more = storage.runRound(topic -> rules.getOrDefault(topic, ArchiveTopicPolicy.DEFAULT));
    }
    storage.maintenance().retain();
  }

  QueueBounds bounds(QueueId queue) {
    return storage.log().bounds(queue);
  }

  List<Message> readAll(QueueId queue) {
    return readAll(storage, queue);
  }

  static List<Message> readAll(Storage storage, QueueId queue) {
    QueueBounds bounds = storage.log().bounds(queue);
    List<Message> all = new ArrayList<>();
    while (all.size() < bounds.size()) {
      try (MessageBatch batch =
          storage.log().read(queue, bounds.min() + all.size(), new ReadLimits(7, 1 << 20))) {
        assertThat(batch.messages()).hasSizeBetween(1, 7);
        assertThat(batch.bounds()).isEqualTo(bounds);
        batch.messages().forEach(message -> all.add(message.copy()));
      }
    }
    return all;
  }

  List<String> objects() {
    return bucket.names("messages/");
  }

  List<ArchiveProblem.Kind> problems() {
    return storage.admin().problems().stream().map(ArchiveProblem::kind).toList();
  }

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    return Map.of();
  }

  @Override
  public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
    duringKeptFrom.run();
    return kept;
  }

  @Override
  public void forgotten(Map<QueueId, QueueBounds> messages) {
    reportedLost.putAll(messages);
  }

  @Override
  public void close() {
    storage.close();
  }
}
