package io.escrowmq.broker.sending;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.InvalidRecordBatchException;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Any bytes are either a record batch of well-formed messages, or rejected with a reason. */
final class RecordBatchFuzzTest {

  private static final String SHARED = "CLUSTER\u0001c\u0002";

  @FuzzTest(maxDuration = "60s")
  void payload(byte[] bytes) {
    if (bytes.length >= Integer.BYTES) {
      ByteBuffer.wrap(bytes).putInt(0, bytes.length);
    }
    boolean _ = parses(ByteBuffer.wrap(bytes));
  }

  @Test
  void entriesUnpackToTheMessagesThatSingleSendsWouldStore() {
    Random random = new Random(Seeds.seed("RecordBatchFuzzTest"));
    for (int round = 0; round < 200; round++) {
      QueueId queue = new QueueId("t".repeat(1 + random.nextInt(200)), random.nextInt(8));
      List<Message> expected = new ArrayList<>();
      ByteBuffer payload = randomPayload(random, queue, expected);
      Message envelope = envelope(queue, payload).stamped(1_000, 4_096, 77);

      List<Message> unpacked = RecordBatch.verified(envelope).unpack();

      assertThat(unpacked).hasSameSizeAs(expected);
      for (int i = 0; i < expected.size(); i++) {
        assertThat(unpacked.get(i)).isEqualTo(expected.get(i).stamped(1_000 + i, 4_096 + i, 77));
      }
    }
  }

  @Test
  void damagedPayloadsAreRejectedOrWellFormed() {
    Random random = new Random(Seeds.seed("RecordBatchFuzzTest"));
    int rejected = 0;
    for (int round = 0; round < 300; round++) {
      ByteBuffer bytes = randomPayload(random, new QueueId("t", 0), new ArrayList<>());
      int at = random.nextInt(Math.min(bytes.limit(), 64));
      bytes.put(at, (byte) (bytes.get(at) ^ (1 + random.nextInt(255))));
      rejected += parses(bytes) ? 0 : 1;
    }
    assertThat(rejected).isGreaterThan(50);
  }

  @Test
  void compressedBodiesCannotExceedTheirStatedLength() {
    RecordBatchBuilder builder = RecordBatchBuilder.withOwnIds(0);
    assertThat(builder.add(0, 0, "", ByteBuffer.allocate(60_000))).isTrue();
    ByteBuffer payload = builder.buildCompressed();
    assertThat(payload.remaining()).isLessThan(1_000);
    assertThat(parses(payload)).isTrue();
    assertThat(parses(payload.putInt(12, 59_999))).isFalse();
    assertThat(parses(payload.putInt(12, Integer.MAX_VALUE))).isFalse();
  }

  private static boolean parses(ByteBuffer bytes) {
    try {
      for (ByteBuffer payload : RecordBatch.split(bytes, 16)) {
        RecordBatch batch = RecordBatch.of(envelope(new QueueId("t", 0), payload));
        assertThat(batch.unpack())
            .hasSize(batch.count())
            .allMatch(it ->
                it.bodyCrc() == Message.crcOf(it.body()) && it.propertiesText().endsWith(SHARED));
      }
      return true;
    } catch (InvalidRecordBatchException e) {
      assertThat(e).hasMessageStartingWith("invalid record batch: ");
      return false;
    }
  }

  private static Message envelope(QueueId queue, ByteBuffer payload) {
    return builder(queue).bornTimeMs(1_000).body(payload).propertiesText(SHARED).buildRecordBatch();
  }

  private static MessageBuilder builder(QueueId queue) {
    return SampleMessages.builder(queue, "");
  }

  private static ByteBuffer randomPayload(Random random, QueueId queue, List<Message> expected) {
    boolean sequential = random.nextBoolean();
    int firstId = random.nextInt(256);
    RecordBatchBuilder batch =
        sequential
            ? RecordBatchBuilder.withSequentialIds(
                1_000, String.format(Locale.ROOT, "%032X", firstId))
            : RecordBatchBuilder.withOwnIds(1_000);
    int maxBody = 1 << random.nextInt(12);
    for (int i = random.nextInt(300); i >= 0; i--) {
      byte[] body = new byte[random.nextInt(maxBody)];
      if (random.nextBoolean()) {
        random.nextBytes(body);
      }
      int flag = random.nextBoolean() ? 0 : random.nextInt();
      long bornMs = random.nextBoolean() ? 1_000 : random.nextLong() >> random.nextInt(64);
      String own =
          random.nextBoolean()
              ? ""
              : MessageProperties.append("", "näme", "€".repeat(random.nextInt(40)));
      if (!batch.add(flag, bornMs, own, ByteBuffer.wrap(body))) {
        break;
      }
      String id = String.format(Locale.ROOT, "%032X", firstId + expected.size());
      String text =
          sequential ? MessageProperties.append(own, MessageProperties.UNIQUE_KEY, id) : own;
      expected.add(
          builder(queue)
              .flag(flag)
              .bornTimeMs(bornMs)
              .body(body)
              .propertiesText(text + SHARED)
              .build());
    }
    return random.nextBoolean() ? batch.build() : batch.buildCompressed();
  }
}
