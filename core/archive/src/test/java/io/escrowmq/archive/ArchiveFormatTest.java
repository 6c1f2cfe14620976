package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.ORDERS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.catalog.TrimRow;
import io.escrowmq.archive.catalog.UploadMark;
import io.escrowmq.archive.format.BlockEntry;
import io.escrowmq.archive.format.ObjectBuilder;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.format.ObjectReader;
import io.escrowmq.archive.format.PlainBlock;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stored bytes, which later releases must still read. */
final class ArchiveFormatTest {

  private static final String NAME = "messages/id/orders/000000000007-0000000100000002";
  private static final Message MESSAGE =
      SampleMessages.indexed(ORDERS, "paid", "k", "u").stamped(5, 100, 1_800_000_000_000L);
  private static final String OBJECT =
      "780163606028bfb55861796ddf6a0b06086087d2ac503a054233769f7f9afebb9e81819181618e03"
          + "905a2c1113c000e16bcd87aa85512c058999296cf94529a945c50c42deae91c18cd94ca17e9e81f1"
          + "403663291300c8c215b98254c329a92800000bfe935e70c30000606d657373616765732f69642f6f"
          + "72646572732f3030303030303030303030372d303030303030303130303030303030320c6f726465"
          + "7273020002000a0c80c0e285e36880c0e285e36800b401ee019f79a80c02afdbb2cde7ea3e86c3f3"
          + "b5d2ff05b401040d77dab1000000000000006a000000690589456e00000001454d5141";

  @Test
  void aStoredObjectStaysReadable() {

    assertThat(read(HexFormat.of().parseHex(OBJECT))).containsExactly(MESSAGE);
  }

  @Test
  void everyChangedByteAndEveryTruncationIsDetected() {
    byte[] object = HexFormat.of().parseHex(OBJECT);
    for (int at = 0; at < object.length; at++) {
      byte[] changed = object.clone();
      changed[at] ^= (byte) (1 << (at % 8));
      byte[] truncated = Arrays.copyOf(object, at);
      assertThatThrownBy(() -> read(changed))
          .as("byte %s", at)
          .isInstanceOf(ArchiveException.class);
      assertThatThrownBy(() -> read(truncated)).isInstanceOf(ArchiveException.class);
    }
  }

  @Test
  void theKeyTableHasTheKeysAndSequentialIdsOfARecordBatch() {
    RecordBatchBuilder batch = RecordBatchBuilder.withSequentialIds(0, "AB".repeat(16));
    for (String keys : List.of("a  b", "", "c")) {
      batch.add(
          0, 0, MessageProperties.append("", MessageProperties.KEYS, keys), UTF_8.encode("x"));
    }
    Message envelope =
        SampleMessages.builder(ArchiveFixture.ORDERS_1, "").body(batch.build()).buildRecordBatch();
    ObjectBuilder builder = new ObjectBuilder();
    Stream.of(envelope, MESSAGE)
        .forEach(it -> builder.add(new PlainBlock(List.of(it)).compress(() -> {})));
    FaultyBucket bucket = new FaultyBucket();
    ObjectReader reader =
        new ObjectReader(
            bucket, bucket.put(NAME, builder.build(NAME, "orders", Bytes.EMPTY), ObjectLock.NONE));

    assertThat(List.of("a", "b", "c", "AB".repeat(16), "AB".repeat(15) + "AD", "", "k", "u"))
        .flatMap(key -> reader.blocksWithKey(reader.index(), key))
        .map(BlockEntry::queue)
        .containsExactly(1, 1, 1, 1, 1, 0, 0);
  }

  @Test
  void namesNeedNoEscapingAndFitAFileSystem() {
    assertThat(new ObjectName(7, 1, 2).in("id", "orders")).isEqualTo(NAME);
    assertThat(ObjectName.folder("id", "%DLQ%a|../"))
        .isEqualTo("messages/id/.25DLQ.25a.7c.2e.2e.2f/");
    assertThat(ObjectName.folder("id", "%".repeat(255)))
        .matches("messages/id/[^/]{1,255}/")
        .isNotEqualTo(ObjectName.folder("id", "%".repeat(254)));
  }

  @Test
  void rowsKeepTheirFormat() {
    try (ArchiveFixture archive = new ArchiveFixture()) {
      ArchiveCatalog catalog = ArchiveCatalog.open(archive.engine, _ -> true, () -> 0);
      ObjectRow object =
          new ObjectRow(
              new ObjectName(0, 1, 2),
              "v",
              3,
              Bytes.utf8("h"),
              4,
              5,
              6,
              -1,
              Map.of(1, new UploadMark(9, 5)));
      TopicRow topic = catalog.topic("t");
      catalog.update(
          topic,
          topic.with(object).startingAt(Map.of(1, 7L)),
          List.of(object.put("t"), new TrimRow(Map.of("t", Map.of(1, 8L))).put(Bytes.utf8("x"))));
      assertThat(Stream.of("archive", "archive-topics", "archive-objects", "archive-trims"))
          .flatMap(table -> archive.engine.tables().scan(table, Bytes.EMPTY, Optional.empty(), 2))
          .map(row -> row.key() + " " + row.value())
          .containsExactly(
              "6d61782d616765 02809cb507",
              "73746f7265 022062623161643537333139623839636438684df99201",
              "74 02000002060268000202120a02020e",
              "74000000000000000000 0200000001000000020276060268080a0c010202120a",
              "78 02020274020210");
    }
  }

  /**
   * The input replaces the index, and gets a valid footer so that the fuzzer passes the checksum.
   */
  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void anyIndexIsReadOrReportedAsDamage(byte[] index) {
    byte[] body = HexFormat.of().parseHex(OBJECT);
    CRC32C crc = new CRC32C();
    byte[] named = new ByteWriter().text(NAME).raw(index).toArray();
    crc.update(named);
    ByteWriter object =
        new ByteWriter()
            .raw(body)
            .raw(named)
            .int64(body.length)
            .int32(named.length)
            .int32(crc.getValue())
            .int32(1)
            .raw("EMQA".getBytes(UTF_8));
    try {
      assertThat(read(object.toArray())).isSubsetOf(MESSAGE);
    } catch (ArchiveException e) {
      assertThat(e.reason()).isEqualTo(ArchiveException.Reason.DAMAGED);
    }
  }

  private static List<Message> read(byte[] object) {
    FaultyBucket bucket = new FaultyBucket();
    ObjectReader reader = new ObjectReader(bucket, bucket.put(NAME, object, ObjectLock.NONE));
    return reader.blocksWithKey(reader.index(), "k").stream()
        .flatMap(block -> reader.block(block).messages())
        .toList();
  }
}
