package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The bodies of released, discarded and rescheduled holds count against {@code group-bytes}. */
class MovedBytesTest {

  private static final QueueId QUEUE = new QueueId("statements", 0);
  private static final String GROUPS = "select max(group_no) from mq_group";

  @TempDir Path directory;

  @Test
  void decisionsOnLargeHoldsShareNoTransactionAndKeepTheirOrder() throws SQLException {
    Map<String, String> options = new HashMap<>(new H2Engine().options(directory));
    options.put("group-bytes", "4096");
    List<HoldId> ids = IntStream.range(0, 30).mapToObj(i -> new HoldId(1, i)).toList();
    Message message = SampleMessages.sized(QUEUE, 3_000);
    try (H2Store store = new H2Store(directory);
        Storage storage =
            new JdbcStorageProvider()
                .open(store.settings.withOptions(options), StorageContext.system())) {
      WriteBatch.Builder holds = WriteBatch.builder();
      ids.forEach(id ->
          holds.add(new Mutation.Hold(id, QUEUE, message, HoldKind.TRANSACTION, 1, Bytes.EMPTY)));
      H2Store.write(storage, holds.build());
      assertThat(storage.escrow().sizes().orElseThrow().of(ids).values())
          .hasSize(30)
          .containsOnly(message.size());
      long before = store.number(GROUPS);

      List<CompletableFuture<WriteReceipt>> receipts =
          ids.stream()
              .map(id -> storage.write(WriteBatch.of(change(id))).toCompletableFuture())
              .toList();
      List<Long> offsets = receipts.stream().map(it -> it.join().outcome(0).queueOffset()).toList();

      assertThat(offsets.subList(0, 10)).isSorted().startsWith(0L).endsWith(9L);
      assertThat(store.number(GROUPS) - before).isGreaterThanOrEqualTo(30);
    }
  }

  private static Mutation change(HoldId id) {
    if (id.low() < 10) {
      return new Mutation.Release(id);
    }
    return id.low() < 20
        ? new Mutation.Discard(id)
        : new Mutation.Reschedule(id, HoldKind.PARKED, 2, Bytes.EMPTY);
  }
}
