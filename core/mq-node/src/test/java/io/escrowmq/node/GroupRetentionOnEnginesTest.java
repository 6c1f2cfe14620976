package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.ArchiveTopicPolicy;
import io.escrowmq.archive.ArchivedStorage;
import io.escrowmq.archive.TopicSelector;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.broker.BrokerFixture;
import io.escrowmq.broker.LinkFeature;
import io.escrowmq.broker.ManualScheduler;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.Requests;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.ServiceLoader;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A keeping group is down for many retention periods, on each embedded engine and an archive. */
final class GroupRetentionOnEnginesTest {

  private static final QueueId QUEUE = new QueueId("t", 1);
  private static final QueueId LETTERS = new QueueId("%DLQ%g", 0);
  private static final int DAYS = 7;

  private final ManualTimeSource time = new ManualTimeSource();
  private final ManualScheduler scheduler = new ManualScheduler(time);
  private final List<String> sent = new ArrayList<>();
  private BooleanSupplier archiveRound = () -> false;
  private Storage engine;
  private Storage storage;
  private MessageBroker broker;

  @TempDir Path directory;
  @TempDir Path bucket;

  @AfterEach
  void stop() {
    broker.close();
    storage.close();
  }

  @ParameterizedTest
  @CsvSource({"commitlog,false", "rocksdb,false", "jdbc,false", "commitlog,true"})
  void unfinishedMessagesSurviveAResizeAndARestartAndAreDeletedOnceFinished(
      String id, boolean archived) {
    start(id, archived);
    broker.topics().createOrUpdate(TopicConfig.of("t", 2));
    broker
        .operations()
        .groups()
        .createOrUpdate(GroupConfig.of("g", 1).withAttributes(Map.of("keep.unfinished", "true")));
    send();
    deadLetter(read(QUEUE).getFirst());
    broker.offsets().commit("g", QUEUE, 1);
    for (int day = 0; day < DAYS; day++) {
      send();
      passDays(1);
    }
    broker.topics().createOrUpdate(TopicConfig.of("t", 1));
    fillSegments();
    stop();
    start(id, archived);
    passDays(DAYS);

    assertThat(engine.log().bounds(QUEUE).size()).as("messages that pin the log").isZero();
    assertThat(read(QUEUE)).map(SampleMessages::textOf).isEqualTo(sent.subList(1, sent.size()));
    assertThat(read(LETTERS)).map(SampleMessages::textOf).containsExactly(sent.getFirst());
    deadLetter(read(QUEUE).getFirst());
    broker.offsets().commit("g", QUEUE, sent.size());
    passDays(1);

    assertThat(broker.offsets().bounds(QUEUE).size()).isZero();
    assertThat(read(LETTERS)).map(SampleMessages::textOf).isEqualTo(sent.subList(0, 2));
    assertThat(broker.statistics().get("block-messages")).isLessThanOrEqualTo(1);
    assertThat(broker.operations().retention().deleted())
        .allMatch(it -> it.topic().equals("other"));
  }

  private void send() {
    sent.add("payment " + sent.size());
    BrokerFixture.get(
        broker.sending().send(Requests.to("t").queue(QUEUE.queue()).body(sent.getLast()).build()));
  }

  /** The commitlog never deletes the segment that it writes. */
  private void fillSegments() {
    broker
        .topics()
        .createOrUpdate(new TopicConfig("other", 1, 1, 6, 0, false, Map.of("reserve.time", "72")));
    for (int i = 0; i < 4; i++) {
      BrokerFixture.get(
          broker.sending().send(Requests.to("other").body("x".repeat(600_000)).build()));
    }
  }

  private void deadLetter(Message message) {
    BrokerFixture.get(
        broker
            .sending()
            .sendBack(new SendBackRequest("g", message.position(), "", -1, OptionalInt.empty())));
  }

  private List<Message> read(QueueId queue) {
    QueueBounds bounds = broker.offsets().bounds(queue);
    return LongStream.range(bounds.min(), bounds.max())
        .mapToObj(offset -> broker.offsets().look(queue, offset, 1).getFirst())
        .toList();
  }

  private void passDays(int days) {
    for (int day = 0; day < days; day++) {
      time.advance(Duration.ofDays(1));
      scheduler.advance(Duration.ofMillis(1));
      for (boolean more = true; more; ) {
        more = archiveRound.getAsBoolean();
      }
    }
  }

  private void start(String id, boolean archived) {
    engine = open(id);
    // An engine's own timer can run before the broker has started.
    engine.maintenance().retain();
    storage =
        archived
            ? ArchivedStorage.open(engine, archiveOptions(), "a", time, new Random(1)::nextLong)
            : engine;
    broker =
        MessageBroker.startStepped(
            BrokerSettings.DEFAULT,
            storage,
            new BrokerRuntime(time, scheduler, Runnable::run),
            RandomBytesSource.system(),
            LinkFeature.Factory.NONE);
    broker.advertise(BrokerFixture.ADDRESS);
    if (storage instanceof ArchivedStorage archive) {
      archiveRound =
          archive.startStepped(_ -> ArchiveTopicPolicy.DEFAULT, new BrokerBlocks(broker.blocks()));
    }
  }

  private ArchiveOptions archiveOptions() {
    return new ArchiveOptions(
        "test:",
        () -> new DirectoryBucket(bucket),
        new TopicSelector(List.of("*")),
        Duration.ofDays(5),
        Duration.ZERO,
        ObjectLock.Mode.OFF,
        1,
        16 << 20,
        0,
        false);
  }

  private Storage open(String id) {
    Map<String, String> options =
        new HashMap<>(
            switch (id) {
              case "jdbc" -> Map.of("url", "jdbc:h2:file:" + directory.resolve("h2"));
              case "commitlog" ->
                  Map.of(
                      "ring-bytes",
                      "8388608",
                      "segment-bytes",
                      "1048576",
                      "first-segment-bytes",
                      "1048576");
              default -> Map.<String, String>of();
            });
    options.put("retention-interval-ms", "0");
    return ServiceLoader.load(StorageProvider.class).stream()
        .map(ServiceLoader.Provider::get)
        .filter(it -> it.id().equals(id))
        .findFirst()
        .orElseThrow()
        .open(
            StorageSettings.defaults(directory.resolve(id)).withOptions(options),
            new StorageContext(time, Disk.real()));
  }
}
