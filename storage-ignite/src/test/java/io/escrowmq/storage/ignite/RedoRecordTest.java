package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_BODY;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_ROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.StorageException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RedoRecordTest {

  private static final byte[] FORMAT_2 =
      ("\202\247MQ_BODY\221\202\245STORE\241s\247BODY_ID\7"
              + "\252MQ_MESSAGE\221\204\0\241s\250QUEUE_ID\221\1\254QUEUE_OFFSET\2\244TAGS\300"
              + "\201\246MQ_ROW\221\203\245STORE\241s\252TABLE_NAME\241t\247ROW_KEY\304\1\3")
          .getBytes(StandardCharsets.ISO_8859_1);

  /** A change of the expected bytes needs a new format version and a migration. */
  @Test
  void aRecordHasFormatTwo() {
    RowChanges changes = new RowChanges("s");
    changes.upsert(MQ_BODY, 7L);
    changes.upsert(MQ_MESSAGE, 1, 2L).set("tags", null);
    changes.delete(MQ_ROW, "t", new byte[] {3});

    assertThat(RedoRecord.encode(changes)).isEqualTo(FORMAT_2);
  }

  @Test
  void valuesKeepTheirTypes() {
    Random random = new Random(1);
    RowChanges changes = new RowChanges("s");
    for (int i = 0; i < 500; i++) {
      byte[] bytes = new byte[random.nextInt(1 << random.nextInt(15))];
      random.nextBytes(bytes);
      changes
          .upsert(MQ_MESSAGE, random.nextInt() >> i, random.nextLong() >> i)
          .set("body", bytes)
          .set("properties", new String(bytes, StandardCharsets.UTF_8));
      changes.delete(MQ_ROW, "订单😀\0", bytes);
    }

    assertThat(RedoRecord.decode("s", RedoRecord.encode(changes))).isEqualTo(changes);
  }

  @Test
  void aTruncatedRecordIsCorrupt() {
    for (int length = 0; length < FORMAT_2.length; length++) {
      byte[] truncated = Arrays.copyOf(FORMAT_2, length);
      assertThatThrownBy(() -> RedoRecord.decode("s", truncated))
          .isInstanceOf(StorageException.Corrupt.class);
    }
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] bytes) {
    try {
      assertThat(RedoRecord.decode("s", bytes).size()).isLessThan(bytes.length);
    } catch (StorageException.Corrupt e) {
      assertThat(e).hasMessageContaining("damaged redo record");
    }
  }
}
