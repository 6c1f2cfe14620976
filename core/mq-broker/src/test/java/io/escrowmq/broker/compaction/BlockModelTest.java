package io.escrowmq.broker.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Compares blocks with a list of all sent messages, after every write of random histories. */
final class BlockModelTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final CompactionPolicy POLICY =
      new CompactionPolicy(CompactionPolicy.KeySource.ANY, Duration.ZERO, Duration.ofHours(5));

  private final long seed = Long.getLong("escrowmq.seed", 1);
  private final Random random = new Random(seed);
  private final ManualTimeSource time = new ManualTimeSource();
  private final Storage memory =
      InMemoryStorage.openInline(
          StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
  private final RetentionClock clock = new RetentionClock(time, 0, memory.tables(), memory::write);
  private final NavigableMap<Long, Message> sent = new TreeMap<>();
  private final Storage engine =
      new ForwardingStorage(memory) {
        @Override
        public CompletionStage<WriteReceipt> write(WriteBatch batch) {
          boolean fails = faulty && random.nextInt(6) == 0;
          if (fails && random.nextBoolean()) {
            throw StorageException.retriable("injected before the write", "");
          }
          CompletionStage<WriteReceipt> receipt = super.write(batch);
          if (faulty) {
            checkNothingIsLost();
          }
          if (fails) {
            throw StorageException.retriable("injected after the write", "");
          }
          return receipt;
        }
      };
  private BlockStorage storage = new BlockStorage(engine);
  private boolean faulty;

  @AfterEach
  void close() {
    memory.close();
  }

  @Test
  void randomHistoriesWithFailedWritesKeepTheNewestValues() {
    System.out.println("seed " + seed);
    int steps = Boolean.getBoolean("escrowmq.campaign") ? 2000 : 80;
    for (int step = 0; step < steps; step++) {
      for (int i = random.nextInt(500); i >= 0; i--) {
        send(
            "k" + random.nextInt(1 + random.nextInt(900)),
            random.nextInt(8) == 0 ? 0 : random.nextInt(2000));
      }
      time.advance(Duration.ofMinutes(1 + random.nextInt(90)));
      randomStep();
      checkNothingIsLost();
      checkLookups();
    }
    send("last", 1);
    for (int pass = 0; pass < 2; pass++) {
      time.advance(Duration.ofDays(1));
      compactAll();
    }
    assertThat(offsetsOf(readAll()))
        .isEqualTo(valuesOf(sent.values()).values().stream().sorted().toList());
  }

  private void randomStep() {
    QueueBounds bounds = storage.log().bounds(QUEUE);
    long offset = random.nextLong(bounds.min(), bounds.max() + 1);
    switch (random.nextInt(8)) {
      case 0 -> storage = new BlockStorage(engine);
      case 1 -> {
        assertThat(write(storage, new Mutation.Trim(QUEUE, offset)).outcomes()).hasSize(1);
        sent.headMap(offset).clear();
      }
      case 2 -> withFaults(() -> storage.deleteTrimmed(() -> false));
      case 3, 4 -> withFaults(() -> move(offset));
      default -> withFaults(this::compactAll);
    }
  }

  private void withFaults(Runnable work) {
    faulty = true;
    try {
      work.run();
    } catch (StorageException.Unavailable e) {
      assertThat(e).hasMessageContaining("injected");
      storage = new BlockStorage(engine);
    }
    faulty = false;
  }

  @Test
  void aMessageLargerThanARowSurvivesTheMove() {
    send("small", 10);
    send("large", 4 << 20);
    move(2);
    checkNothingIsLost();
    assertThat(memory.tables().scan("block-data", Bytes.EMPTY, Optional.empty(), 10)).hasSize(5);
  }

  @Test
  void aSearchByTimeIgnoresAnEngineThatIsDeletingTheMovedMessages() {
    send("a", 1);
    send("b", 1);
    storage.modify(
        QUEUE, () -> false, writer -> assertThat(writer.append(2, _ -> true)).isEqualTo(2));
    // As the jdbc engine answers between a deletion and the publication of its new bounds.
    MessageLog deleting =
        (MessageLog)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {MessageLog.class},
                (_, method, arguments) ->
                    method.getName().equals("offsetAt")
                        ? 2L
                        : method.invoke(memory.log(), arguments));
    Storage racing =
        new ForwardingStorage(memory) {
          @Override
          public MessageLog log() {
            return deleting;
          }
        };
    assertThat(new BlockStorage(racing).log().offsetAt(QUEUE, 1)).isZero();
  }

  @Test
  void aMoveWaitsForAnOverloadedEngine() {
    send("a", 10);
    storage =
        new BlockStorage(
            new ForwardingStorage(memory) {
              private int writes;

              @Override
              public CompletionStage<WriteReceipt> write(WriteBatch batch) {
                return ++writes % 3 == 0
                    ? super.write(batch)
                    : CompletableFuture.failedFuture(
                        new StorageException.Overloaded("full", Duration.ofMillis(1)));
              }
            });
    storage.modify(
        QUEUE, () -> false, writer -> assertThat(writer.append(1, _ -> true)).isEqualTo(1));
    assertThat(new BlockStorage(memory).extent(QUEUE).endOffset()).isEqualTo(1);
  }

  @Test
  void smallMovesShareOneBlock() {
    for (int i = 1; i <= 20; i++) {
      send("k" + i, 10);
      move(i);
    }
    assertThat(memory.tables().scan("block-headers", Bytes.EMPTY, Optional.empty(), 10)).hasSize(1);
  }

  @Test
  void aDamagedOrMissingBlockIsAnErrorAndNeverAGap() {
    send("a", 1000);
    move(1);
    TableRow row = memory.tables().scan("block-data", Bytes.EMPTY, Optional.empty(), 1).getFirst();
    byte[] damaged = row.value().toArray();
    damaged[500] ^= 1;
    for (Mutation damage :
        List.of(
            new Mutation.Put("block-data", row.key(), Bytes.wrap(damaged)),
            new Mutation.Delete("block-data", row.key()))) {
      write(memory, damage);
      assertThatExceptionOfType(StorageException.Corrupt.class)
          .isThrownBy(this::readAll)
          .withMessageContaining("offsets 0 to 0 of queue t-0");
    }
  }

  @Test
  void rowsOfTheFirstFormatAreRead() throws IOException {
    HexFormat hex = HexFormat.of();
    for (String line : Files.readAllLines(Path.of("src/test/resources/blocks-format-1.csv"))) {
      String[] row = line.split(",", -1);
      write(
          memory,
          new Mutation.Put(
              row[0], Bytes.wrap(hex.parseHex(row[1])), Bytes.wrap(hex.parseHex(row[2]))));
    }
    write(memory, new Mutation.Restore.Begin(QUEUE, 4));
    storage = new BlockStorage(engine);
    assertThat(offsetsOf(readAll())).containsExactly(2L, 3L);
    assertThat(valuesOf(readAll())).isEqualTo(Map.of("c", 3L));
    time.advance(Duration.ofDays(1));
    compactAll();
    assertThat(readAll()).extracting(Message::position).containsExactly((1L << 62) + 3);
  }

  private void checkNothingIsLost() {
    List<Message> stored = readAll();
    assertThat(valuesOf(stored)).isEqualTo(valuesOf(sent.values()));
    assertThat(offsetsOf(stored)).isSorted();
    assertThat(stored)
        .allMatch(it ->
            it.stamped(it.queueOffset(), 0, it.storeTimeMs()).equals(sent.get(it.queueOffset())));
  }

  private void checkLookups() {
    send("k0", 1);
    List<Message> stored = readAll();
    Message any = stored.get(random.nextInt(stored.size()));
    assertThat(storage.log().at(any.position())).contains(any);
    long offset = storage.log().offsetAt(QUEUE, any.storeTimeMs());
    assertThat(stored.stream().filter(it -> it.queueOffset() >= offset).findFirst()).contains(any);

    String key = "k" + random.nextInt(3);
    List<Message> found = new ArrayList<>();
    Optional<Bytes> next = Optional.empty();
    do {
      var page =
          storage
              .index()
              .find(
                  new MessageIndex.Query(
                      "t",
                      MessageIndex.Field.KEY,
                      key,
                      any.storeTimeMs(),
                      Long.MAX_VALUE,
                      2,
                      next));
      found.addAll(page.messages());
      next = page.continuation();
    } while (next.isPresent());
    assertThat(found.reversed())
        .isEqualTo(
            stored.stream()
                .filter(it -> it.queueOffset() >= offset && it.keys().contains(key))
                .toList());

    BlockStorage.Extent extent = storage.extent(QUEUE);
    if (extent.endOffset() <= memory.log().bounds(QUEUE).min()) {
      assertThat(extent.bytes())
          .isEqualTo(
              stored.stream()
                  .filter(it -> it.queueOffset() < extent.endOffset())
                  .mapToLong(Message::size)
                  .sum());
    }
  }

  /** Returns the offset of each key's value in a table that has read these messages. */
  private static Map<String, Long> valuesOf(Collection<Message> messages) {
    Map<String, Long> table = new HashMap<>();
    messages.forEach(it ->
        table.compute(
            it.keys().getFirst(), (_, _) -> it.bodyLength() == 0 ? null : it.queueOffset()));
    return table;
  }

  private static List<Long> offsetsOf(List<Message> messages) {
    return messages.stream().map(Message::queueOffset).toList();
  }

  private List<Message> readAll() {
    List<Message> all = new ArrayList<>();
    QueueBounds bounds = storage.log().bounds(QUEUE);
    for (long offset = bounds.min();
        offset < bounds.max();
        offset = all.getLast().queueOffset() + 1) {
      try (MessageBatch batch =
          storage.log().read(QUEUE, offset, new ReadLimits(100, 1 + random.nextInt(200_000)))) {
        assertThat(batch.messages()).hasSizeBetween(1, 100);
        assertThat(batch.bounds()).isEqualTo(bounds);
        all.addAll(batch.messages());
      }
    }
    return all;
  }

  /** The small key map makes a pass take several rounds. */
  private void compactAll() {
    QueueCompactor compactor = new QueueCompactor(storage, clock, _ -> Map.of(), 10_000);
    for (int rounds = 0;
        compactor
            .compactBelow(QUEUE, Long.MAX_VALUE, POLICY, time.nowMs(), () -> false)
            .isPresent();
        rounds++) {
      assertThat(rounds).isLessThan(100);
    }
  }

  /** Does what the engine's retention and the broker do together. */
  private void move(long offset) {
    storage.modify(
        QUEUE,
        () -> false,
        writer -> assertThat(writer.append(offset, _ -> true)).isGreaterThanOrEqualTo(offset));
    write(engine, new Mutation.Trim(QUEUE, offset));
  }

  private void send(String key, int bodyBytes) {
    byte[] body = new byte[bodyBytes];
    random.nextBytes(body);
    time.advance(Duration.ofMillis(1));
    Message message =
        new MessageBuilder()
            .queue(QUEUE)
            .body(body)
            .propertiesText(MessageProperties.format(Map.of("KEYS", key)))
            .build();
    WriteReceipt receipt = write(storage, new Mutation.Append(QUEUE, message));
    long offset = receipt.outcome(0).queueOffset();
    sent.put(offset, message.stamped(offset, 0, receipt.storeTimeMs()));
  }

  private static WriteReceipt write(Storage store, Mutation mutation) {
    return store.write(WriteBatch.of(mutation)).toCompletableFuture().join();
  }
}
