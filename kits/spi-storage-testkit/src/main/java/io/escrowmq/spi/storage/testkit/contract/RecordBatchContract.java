package io.escrowmq.spi.storage.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.FileRange;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Verifies that the entries of a record batch behave like single messages. An engine without {@link
 * Capability#RECORD_BATCHES} receives the entries as single appends, and must reject envelopes.
 */
public abstract class RecordBatchContract extends StorageContract {

  private static final long BORN_MS = ManualTimeSource.START_MS - 5;
  private static final ReadLimits ALL = new ReadLimits(10_000, Integer.MAX_VALUE);

  private int batches;

  @Test
  void entriesTakeConsecutiveOffsetsBetweenSingleMessages() {
    List<Message> sent = new ArrayList<>();
    // With these sizes, batches start and end both at and between the boundaries of the commitlog's
    // index blocks, which cover 128 offsets each.
    for (int count : new int[] {1, 126, 256, 2, 200}) {
      RecordBatch batch = batch(count, count == 200);
      assertThat(store(batch).queueOffset()).isEqualTo(sent.size());
      sent.addAll(batch.unpack());
      sent.add(SampleMessages.message(ORDERS, "single"));
      assertThat(append(ORDERS, "single").queueOffset()).isEqualTo(sent.size() - 1);
    }
    List<Message> read = readAll(ORDERS);
    assertThat(unstamped(read)).isEqualTo(unstamped(sent));
    assertThat(read).extracting(Message::position).doesNotHaveDuplicates();

    fixture().restart();
    assertThat(readAll(ORDERS)).isEqualTo(read);
    assertThat(store(batch(3, false)).queueOffset()).isEqualTo(sent.size());
    assertThat(readAll(ORDERS)).hasSize(sent.size() + 3).startsWith(read.toArray(Message[]::new));
  }

  @Test
  void aReadMayStartAndEndInsideABatch() {
    store(batch(200, false));
    store(batch(200, true));
    List<Message> all = readAll(ORDERS);
    for (int from : new int[] {1, 127, 128, 199, 200, 399}) {
      try (MessageBatch read = storage().log().read(ORDERS, from, new ReadLimits(7, 1 << 20))) {
        assertThat(read.messages())
            .hasSizeBetween(1, 7)
            .isEqualTo(all.subList(from, from + read.messages().size()));
      }
      int bytes = 3 * all.get(from).size();
      try (MessageBatch read = storage().log().read(ORDERS, from, new ReadLimits(100, bytes))) {
        assertThat(read.messages()).startsWith(all.get(from));
        assertThat(read.messages().stream().mapToInt(Message::size).sum())
            .isLessThanOrEqualTo(bytes);
      }
    }
  }

  @Test
  void readingBatchesAsStoredGivesTheSameMessages() {
    store(batch(256, false));
    append(ORDERS, "single");
    store(batch(40, true));
    List<Message> all = readAll(ORDERS);
    for (ReadLimits limits : List.of(ALL, new ReadLimits(1, 1))) {
      for (int from : new int[] {0, 130, 256, 296}) {
        assertThat(readAsStored(from, limits)).isEqualTo(all.subList(from, all.size()));
      }
    }
  }

  @Test
  void aFileRangeHasTheBytesOfItsRecord() throws IOException {
    RecordBatchBuilder large = RecordBatchBuilder.withOwnIds(BORN_MS);
    assertThat(large.add(0, BORN_MS, "", SampleMessages.sized(ORDERS, 40_000).body())).isTrue();
    append(ORDERS, "single");
    store(envelope(large.build()));
    assertThat(readAsStored(0, ALL)).isEqualTo(readAll(ORDERS));
    try (MessageBatch read = storage().log().readRecordBatches(ORDERS, 0, ALL)) {
      for (int i = 0; i < read.messages().size(); i++) {
        Optional<FileRange> range = read.fileRange(i);
        if (range.isPresent()) {
          ByteBuffer bytes = ByteBuffer.allocate(range.get().length());
          assertThat(range.get().file().read(bytes, range.get().offset()))
              .isEqualTo(bytes.capacity());
          assertThat(bytes.flip()).isEqualTo(read.messages().get(i).bytes());
        }
      }
    }
  }

  @Test
  void everyEntryIsFoundByPositionAndOnlyThere() {
    store(batch(256, false));
    store(batch(3, true));
    List<Message> all = readAll(ORDERS);
    for (Message message : all) {
      assertThat(storage().log().at(message.position())).contains(message);
    }
    assertThat(storage().log().at(all.getLast().position() + 1)).isEmpty();
  }

  @Test
  void entriesAreFoundByIdAndKey() {
    store(batch(256, false));
    RecordBatchBuilder own = RecordBatchBuilder.withOwnIds(BORN_MS);
    for (String id :
        List.of("short", "A".repeat(54) + "FF", "B".repeat(54) + "00", "B".repeat(54) + "01")) {
      assertThat(
              own.add(
                  0,
                  BORN_MS,
                  MessageProperties.append("", MessageProperties.UNIQUE_KEY, id),
                  ByteBuffer.allocate(1)))
          .isTrue();
    }
    store(envelope(own.build()));
    List<Message> all = readAll(ORDERS);
    for (int round = 0; round < 2; round++) {
      for (int offset : new int[] {0, 1, 255, 256, 257, 258, 259}) {
        Message message = all.get(offset);
        assertThat(find(MessageIndex.Field.UNIQUE_ID, message.uniqueKey().orElseThrow(), 10))
            .containsExactly(message);
      }
      assertThat(find(MessageIndex.Field.KEY, "key-0-33", 10)).containsExactly(all.get(33));
      assertThat(find(MessageIndex.Field.UNIQUE_ID, "B".repeat(54) + "02", 10)).isEmpty();
      fixture().restart();
    }
  }

  @Test
  void aSearchPagesThroughTheEntriesWithOneKey() {
    store(batch(20, false));
    store(batch(20, false));
    List<Message> expected =
        readAll(ORDERS).stream().filter(it -> it.keys().contains("shared")).toList();
    assertThat(expected).hasSize(14);
    assertThat(find(MessageIndex.Field.KEY, "shared", 3))
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void aTrimMayPointIntoABatch() {
    store(batch(100, false));
    List<Message> all = readAll(ORDERS);
    apply(new Mutation.Trim(ORDERS, 40));

    assertThat(readAll(ORDERS)).isEqualTo(all.subList(40, 100));
    assertThat(readAsStored(40, ALL)).isEqualTo(all.subList(40, 100));
    assertThat(storage().log().at(all.get(39).position())).isEmpty();
    assertThat(find(MessageIndex.Field.UNIQUE_ID, all.get(39).uniqueKey().orElseThrow(), 10))
        .isEmpty();
    assertThat(find(MessageIndex.Field.UNIQUE_ID, all.get(40).uniqueKey().orElseThrow(), 10))
        .containsExactly(all.get(40));
    assertThat(storage().log().offsetAt(ORDERS, 0)).isEqualTo(40);
  }

  @Test
  void aTimeSearchFindsTheFirstEntryOfABatch() {
    store(batch(150, false));
    time().advanceMs(1_000);
    long timeMs = time().nowMs();
    store(batch(150, false));
    assertThat(storage().log().offsetAt(ORDERS, timeMs)).isEqualTo(150);
  }

  @Test
  void aQueueThatBeginsAtAnyOffsetTakesBatches() {
    apply(new Mutation.Restore.Begin(ORDERS, 1_000));
    assertThat(store(batch(10, false)).queueOffset()).isEqualTo(1_000);
    fixture().restart();
    store(batch(50, false));
    assertThat(readAll(ORDERS)).hasSize(60);
  }

  @Test
  void retentionDeletesOldBatchesAndKeepsYoungOnes() {
    RetentionPolicy retention = new RetentionPolicy(Duration.ofHours(1), Long.MAX_VALUE);
    fixture().settings(settings -> settings.withRetention(retention)).open();
    RecordBatchBuilder large = RecordBatchBuilder.withOwnIds(BORN_MS);
    for (int i = 0; i < 3; i++) {
      assertThat(large.add(0, BORN_MS, "", ByteBuffer.allocate(20_000))).isTrue();
    }
    for (long bytes = 0; bytes <= 3 * engine().retentionSlackBytes(); bytes += 60_000) {
      store(envelope(large.build()));
    }
    time().advance(Duration.ofHours(2));
    RecordBatch young = batch(5, false);
    store(young);
    storage().maintenance().retain();

    assertThat(bounds(ORDERS).min()).isPositive();
    assertThat(unstamped(readAll(ORDERS)))
        .endsWith(unstamped(young.unpack()).toArray(Message[]::new));
  }

  @Test
  void aBatchIsNotStoredIfAPreconditionFails() {
    List<Mutation> mutations = new ArrayList<>(batch(5, false).appends(storage().capabilities()));
    mutations.add(new Mutation.RequireHeld(id(1)));
    assertThat(write(mutations.toArray(Mutation[]::new)).applied()).isFalse();
    assertThat(append(ORDERS, "first").queueOffset()).isZero();
  }

  @Test
  void anEnvelopeIsAcceptedOnlyInAnAppendAndOnlyIfDeclared() {
    Message envelope = batch(2, false).envelope();
    List<Mutation> rejected = new ArrayList<>();
    rejected.add(new Mutation.Hold(id(1), ORDERS, envelope, HoldKind.DELAY, 0, Bytes.EMPTY));
    rejected.add(new Mutation.Restore.Visible(ORDERS, envelope));
    if (!storage().capabilities().contains(Capability.RECORD_BATCHES)) {
      rejected.add(new Mutation.Append(ORDERS, envelope));
    }
    for (Mutation mutation : rejected) {
      assertThatThrownBy(() -> write(mutation)).isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(append(ORDERS, "first").queueOffset()).isZero();
  }

  /** Returns a batch with sequential ids, in which every third entry has keys. */
  private RecordBatch batch(int count, boolean compressed) {
    int number = batches++;
    RecordBatchBuilder builder =
        RecordBatchBuilder.withSequentialIds(
            BORN_MS, String.format(Locale.ROOT, "%030X00", number));
    IntStream.range(0, count)
        .forEach(i -> {
          String keys =
              i % 3 == 0
                  ? MessageProperties.append(
                      "", MessageProperties.KEYS, "shared key-" + number + "-" + i)
                  : "";
          ByteBuffer body = UTF_8.encode("entry " + i + " of batch " + number);
          assertThat(builder.add(i % 2, BORN_MS + i % 5, keys, body)).isTrue();
        });
    return envelope(compressed ? builder.buildCompressed() : builder.build());
  }

  private static RecordBatch envelope(ByteBuffer payload) {
    String shared = MessageProperties.append("", MessageProperties.CLUSTER, "kit");
    return RecordBatch.of(
        SampleMessages.builder(ORDERS, "").body(payload).propertiesText(shared).buildRecordBatch());
  }

  private Outcome store(RecordBatch batch) {
    return apply(batch.appends(storage().capabilities()).toArray(Mutation[]::new));
  }

  private List<Message> readAsStored(long from, ReadLimits limits) {
    List<Message> messages = new ArrayList<>();
    while (from + messages.size() < bounds(ORDERS).max()) {
      long next = from + messages.size();
      try (MessageBatch read = storage().log().readRecordBatches(ORDERS, next, limits)) {
        assertThat(read.messages()).isNotEmpty();
        for (Message record : read.messages()) {
          List<Message> entries =
              record.isRecordBatch()
                  ? RecordBatch.verified(record).unpack()
                  : List.of(record.copy());
          entries.stream().filter(it -> it.queueOffset() >= next).forEach(messages::add);
        }
      }
    }
    return messages;
  }

  private List<Message> find(MessageIndex.Field field, String value, int pageSize) {
    List<Message> found = new ArrayList<>();
    Optional<Bytes> continuation = Optional.empty();
    do {
      MessageIndex.Answer page =
          storage()
              .index()
              .find(
                  new MessageIndex.Query(
                      ORDERS.topic(), field, value, 0, Long.MAX_VALUE, pageSize, continuation));
      found.addAll(page.messages());
      continuation = page.continuation();
    } while (continuation.isPresent());
    assertThat(storage().index().candidateTopics(Set.of(ORDERS.topic()), field, value))
        .containsAll(found.stream().map(Message::topic).toList());
    return found;
  }

  private static List<Message> unstamped(List<Message> messages) {
    return messages.stream().map(SampleMessages::unstamped).toList();
  }
}
