package io.escrowmq.links.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The decoders return valid requests or throw {@link IllegalArgumentException}. */
final class LinkBatchFuzzTest {

  private static final List<Function<ByteReader, ?>> DECODERS =
      List.of(
          LinkBatch::read,
          StoreRequest::read,
          ReadRequest::read,
          OpenRequest::read,
          DescribeRequest::read,
          PositionsRequest::read,
          PositionsRequest.Response::read,
          SiteReport::read,
          in -> LinkCodec.decode(in.rest(), LinkBatch::read));

  private final Random random = new Random(Seeds.seed("LinkBatchFuzzTest"));

  @FuzzTest(maxDuration = "60s")
  void body(byte[] bytes) {
    DECODERS.forEach(decoder -> decodes(bytes, decoder));
  }

  @Test
  void batchesSurviveEncoding() {
    for (int round = 0; round < 300; round++) {
      LinkBatch batch = randomBatch();
      assertThat(LinkCodec.decode(LinkCodec.encode(batch::write), LinkBatch::read))
          .isEqualTo(batch);
    }
  }

  @Test
  void damagedBatchesAreRejectedOrWellFormed() {
    int rejected = 0;
    for (int round = 0; round < 1_000; round++) {
      ByteWriter out = new ByteWriter();
      randomBatch().write(out);
      byte[] bytes = out.toArray();
      assertThat(decodes(Arrays.copyOf(bytes, random.nextInt(bytes.length)), LinkBatch::read))
          .isFalse();
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 + random.nextInt(255));
      rejected += decodes(bytes, LinkBatch::read) ? 0 : 1;
    }
    assertThat(rejected).isGreaterThan(300);
  }

  @Test
  void theSizeLimitAppliesAfterDecompression() {
    byte[] honest = LinkCodec.encode(out -> out.raw(new byte[LinkLimits.MAX_BODY_BYTES + 1]));
    assertThatThrownBy(() -> LinkCodec.decode(honest, LinkBatch::read))
        .hasMessageContaining("must be from 0 to 5242880");
    ByteReader in = new ByteReader(honest).version(1);
    byte[] understated =
        new ByteWriter().number(1).number(in.number() / 1_000).raw(in.rest()).toArray();
    assertThatThrownBy(() -> LinkCodec.decode(understated, LinkBatch::read))
        .hasMessageContaining("declared size");
  }

  private static boolean decodes(byte[] bytes, Function<ByteReader, ?> decoder) {
    try {
      if (decoder.apply(new ByteReader(bytes)) instanceof LinkBatch batch) {
        batch
            .parts()
            .forEach(part ->
                part.records()
                    .forEach(record ->
                        assertThat(MessageFingerprint.of(record).offset())
                            .isBetween(part.from(), part.next() - 1)));
      }
      return true;
    } catch (IllegalArgumentException e) {
      assertThat(e.getMessage()).isNotBlank();
      return false;
    }
  }

  private LinkBatch randomBatch() {
    return new LinkBatch(
        IntStream.range(0, 1 + random.nextInt(3))
            .mapToObj(it -> randomPart(new QueueId("t", it)))
            .toList(),
        random.nextBoolean());
  }

  private LinkBatch.QueuePart randomPart(QueueId queue) {
    long from = random.nextLong(1L << random.nextInt(50));
    int missed = random.nextInt(3);
    long next = from + missed;
    List<Message> records = new ArrayList<>();
    for (int left = random.nextInt(5); left > 0; left--) {
      Message record = randomRecord(queue).stamped(next, 0, 0);
      records.add(record);
      next += RecordBatch.messageCount(record) + random.nextLong(2);
    }
    return new LinkBatch.QueuePart(
        queue, from, next, missed, new MessageFingerprint(next - 1, random.nextInt()), records, "");
  }

  private Message randomRecord(QueueId queue) {
    byte[] body = new byte[random.nextInt(100)];
    random.nextBytes(body);
    if (random.nextBoolean()) {
      return SampleMessages.builder(queue, "").body(body).build();
    }
    RecordBatchBuilder batch = RecordBatchBuilder.withOwnIds(0);
    for (int left = random.nextInt(4); left >= 0; left--) {
      assertThat(batch.add(left, left, "", ByteBuffer.wrap(body))).isTrue();
    }
    return SampleMessages.builder(queue, "")
        .body(random.nextBoolean() ? batch.build() : batch.buildCompressed())
        .buildRecordBatch();
  }
}
