package io.escrowmq.protocol.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** Handles, ids and compressed data from clients are either parsed correctly or rejected. */
final class WordsTest {

  private static final int MAX_BYTES = 10_000;

  @Test
  void receiptsAndTransactionsAreReadAsTheyWereWritten() {
    Random random = new Random(Seeds.seed("WordsTest"));
    for (int i = 0; i < 1_000; i++) {
      Delivery delivery =
          new Delivery(
              new QueueId("t", random.nextInt(4_096)),
              random.nextLong(Long.MAX_VALUE),
              random.nextLong(Long.MAX_VALUE),
              random.nextInt(Integer.MAX_VALUE));
      assertThat(ReceiptHandle.parse("t", ReceiptHandle.of(delivery))).isEqualTo(delivery);
      TransactionHandle handle =
          new TransactionHandle(random.nextLong(Long.MAX_VALUE), random.nextLong(Long.MAX_VALUE));
      assertThat(TransactionIds.parse(TransactionIds.of(handle))).isEqualTo(handle);
    }
  }

  @Test
  void whatIsPackedIsMeasuredAndUnpackedAndNeverMore() throws IOException {
    Random random = new Random(Seeds.seed("WordsTest"));
    for (int i = 0; i < 200; i++) {
      CompressionFormat how =
          random.nextBoolean() ? CompressionFormat.GZIP : CompressionFormat.ZLIB;
      byte[] plain = new byte[random.nextInt(2 * MAX_BYTES)];
      // Half of it packs well.
      random.nextBytes(plain);
      Arrays.fill(plain, 0, plain.length / 2, (byte) 7);
      ByteBuffer packed = ByteBuffer.wrap(packed(how, plain));
      long length = how.length(packed, MAX_BYTES);
      if (plain.length > MAX_BYTES) {
        assertThat(length).isGreaterThan(MAX_BYTES);
      } else {
        assertThat(length).isEqualTo(plain.length);
        assertThat(how.decompress(packed, (int) length)).isEqualTo(plain);
      }
    }
  }

  private static byte[] packed(CompressionFormat how, byte[] plain) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (OutputStream packing =
        how == CompressionFormat.GZIP ? new GZIPOutputStream(out) : new DeflaterOutputStream(out)) {
      packing.write(plain);
    }
    return out.toByteArray();
  }

  @FuzzTest(maxDuration = "60s")
  void words(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    try {
      Delivery delivery = ReceiptHandle.parse("t", text);
      Assertions.assertEquals(delivery, ReceiptHandle.parse("t", ReceiptHandle.of(delivery)));
    } catch (CallException expected) {
      Assertions.assertEquals(Code.INVALID_RECEIPT_HANDLE, expected.code());
    }
    try {
      TransactionHandle handle = TransactionIds.parse(text);
      Assertions.assertEquals(handle, TransactionIds.parse(TransactionIds.of(handle)));
    } catch (CallException expected) {
      Assertions.assertEquals(Code.INVALID_TRANSACTION_ID, expected.code());
    }
    for (CompressionFormat how : CompressionFormat.values()) {
      try {
        ByteBuffer packed = ByteBuffer.wrap(bytes);
        long length = how.length(packed, MAX_BYTES);
        if (length <= MAX_BYTES) {
          Assertions.assertEquals(length, how.decompress(packed, (int) length).length);
        }
      } catch (IOException expected) {
        // It is not what anybody packed.
      }
    }
  }
}
