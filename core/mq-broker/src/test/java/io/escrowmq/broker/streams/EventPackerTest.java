package io.escrowmq.broker.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A queue of record batches and single messages has the events of its unpacked messages. */
final class EventPackerTest {
  private static final QueueId QUEUE = new QueueId("in", 0);

  private final Random random = new Random(1);
  private final List<Message> records = new ArrayList<>();
  private final List<Message> unpacked = new ArrayList<>();

  @Test
  void anyOffsetAndLimitGivesTheEventsOfTheUnpackedMessages() {
    IntStream.range(0, 30).forEach(it -> append(random.nextInt(12)));
    for (int i = 0; i < 500; i++) {
      int from = random.nextInt(unpacked.size());
      boolean withProperties = random.nextBoolean();
      ReadLimits limits = new ReadLimits(1 + random.nextInt(40), 1 + random.nextInt(3_000));
      List<String> events = read(records, from, limits, withProperties);
      assertThat(events)
          .hasSizeBetween(1, limits.maxMessages())
          .isEqualTo(read(unpacked, from, new ReadLimits(events.size(), 1 << 20), withProperties));
    }
    assertThat(read(records, 0, new ReadLimits(1_000, 1 << 20), false)).hasSameSizeAs(unpacked);
  }

  @Test
  void aRecordBatchMayFollowAGap() {
    List.of(5, 0, 4, 3).forEach(this::append);
    var cursor = new ReadEvents.Cursor("in", false, 0, 2, 0, 1, 1);
    EventPacker packer = new EventPacker(QUEUE, cursor, new ReadLimits(100, 1 << 20), false);
    packer.add(List.of(records.get(1), records.get(3)));
    assertThat(packer.events().count()).isEqualTo(4);
    assertThat(packer.gaps()).containsExactly(new ReadEvents.Gap(0, 3), new ReadEvents.Gap(1, 4));
  }

  /** Appends a batch, or a single message if there are no entries. */
  private void append(int entries) {
    MessageBuilder builder = new MessageBuilder().queue(QUEUE).bornTimeMs(1_000);
    RecordBatchBuilder batch = RecordBatchBuilder.withSequentialIds(1_000, "0".repeat(32));
    for (int i = 0; i < entries; i++) {
      batch.add(0, 1_000L + random.nextInt(9_000), properties(), body());
    }
    Message draft =
        entries == 0
            ? builder.body(body()).propertiesText(properties()).build()
            : builder
                .body(random.nextBoolean() ? batch.build() : batch.buildCompressed())
                .buildRecordBatch();
    ByteBuffer bytes = ByteBuffer.allocate(draft.size()).put(draft.bytes()).flip();
    Message.stamp(bytes, unpacked.size(), 1_024L * records.size(), 10_000L + records.size());
    Message record = entries == 0 ? Message.wrap(bytes) : Message.wrapRecordBatch(bytes);
    records.add(record);
    unpacked.addAll(entries == 0 ? List.of(record) : RecordBatch.of(record).unpack());
  }

  private String properties() {
    return switch (random.nextInt(4)) {
      case 0 -> "";
      case 1 -> MessageProperties.append("", MessageProperties.REAL_TOPIC, "held");
      default -> MessageProperties.append("", PropertyNames.ORDERING_KEY, "k" + random.nextInt(2));
    };
  }

  private ByteBuffer body() {
    return ByteBuffer.wrap(("" + random.nextInt(100)).repeat(random.nextInt(9)).getBytes(UTF_8));
  }

  private static List<String> read(
      List<Message> queue, int from, ReadLimits limits, boolean withProperties) {
    ReadEvents.Cursor cursor = new ReadEvents.Cursor("in", false, 0, from, 0, 1, 1);
    EventPacker packer = new EventPacker(QUEUE, cursor, limits, withProperties);
    packer.add(
        queue.stream()
            .filter(it -> it.queueOffset() + RecordBatch.messageCount(it) > from)
            .toList());
    PackedEvents events = packer.events();
    return IntStream.range(0, events.count())
        .mapToObj(events::get)
        .map(it ->
            "%s %s %s %s %s"
                .formatted(
                    it.bornMs(),
                    it.storedMs(),
                    it.key(),
                    new String(it.body(), UTF_8),
                    it.properties()))
        .toList();
  }
}
