package io.escrowmq.storage.ignite;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Values at the limits of Ignite's columns, encodings and index comparisons. */
@Tag("ignite")
class UnusualValuesIT {

  @TempDir private Path directory;

  /** Ignite escapes a leading 0x80, and keeps only the start of a long key in an index page. */
  @Test
  void binaryKeysAreScannedInOrder() {
    NavigableSet<Bytes> keys = new TreeSet<>();
    byte[] edges = {0, 0x20, (byte) 0x80, (byte) 0xFF};
    for (int length : new int[] {1, 2, 100, Tables.MAX_KEY_BYTES}) {
      for (byte fill : edges) {
        for (byte last : edges) {
          byte[] key = new byte[length];
          Arrays.fill(key, fill);
          key[length - 1] = last;
          keys.add(Bytes.wrap(key));
        }
      }
    }
    try (Storage storage = TestStore.onSharedNode(directory).open()) {
      write(
          storage,
          keys.stream().map(key -> new Mutation.Put("t", key, key)).toArray(Mutation[]::new));
      assertThat(storage.tables().getAll("t", List.copyOf(keys))).containsOnlyKeys(keys);
      assertThat(storage.tables().scan("t", Bytes.EMPTY, Optional.empty(), 100))
          .map(TableRow::value)
          .containsExactlyElementsOf(keys);
      for (Bytes after : keys) {
        assertThat(storage.tables().scan("t", Bytes.EMPTY, Optional.of(after), 2))
            .map(TableRow::key)
            .isEqualTo(keys.tailSet(after, false).stream().limit(2).toList());
      }
    }
  }

  @Test
  void textAndLargeBodiesSurviveAHoldAndARestart() {
    List<Message> messages = new ArrayList<>();
    for (String text : List.of("a", "a ", "A", "é", "订单", "😀", "\uFFFD")) {
      for (int times : new int[] {1, 40}) {
        QueueId queue = new QueueId(text.repeat(times), 0);
        messages.add(SampleMessages.indexed(queue, "", text.repeat(100 * times), text + "\0"));
      }
    }
    messages.add(SampleMessages.indexed(new QueueId("nul", 0), "", "\0".repeat(32_700), ""));
    messages.add(SampleMessages.sized(new QueueId("large", 0), WriteBatch.MAX_BYTES - 1_000));
    TestStore store = TestStore.onSharedNode(directory);
    try (Storage storage = store.open()) {
      for (int i = 0; i < messages.size(); i++) {
        Message message = messages.get(i);
        write(
            storage,
            new Mutation.Hold(
                new HoldId(1, i),
                message.queueId(),
                message,
                HoldKind.DELAY,
                1,
                Bytes.wrap(new byte[Mutation.Hold.MAX_ATTRIBUTES_BYTES])));
      }
    }
    try (Storage storage = store.open()) {
      assertThat(storage.escrow().counts()).hasSameSizeAs(messages);
      for (int i = 0; i < messages.size(); i++) {
        long position =
            write(storage, new Mutation.Release(new HoldId(1, i))).outcome(0).position();
        assertThat(storage.log().at(position))
            .map(SampleMessages::unstamped)
            .contains(SampleMessages.unstamped(messages.get(i)));
      }
    }
  }

  private static WriteReceipt write(Storage storage, Mutation... mutations) {
    return storage.write(WriteBatch.of(mutations)).toCompletableFuture().join();
  }
}
