package io.escrowmq.storage.jdbc;

import static io.escrowmq.storage.jdbc.H2Store.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No transaction of retention exceeds a page of rows or the limit of bytes. */
final class PagedDeletionTest {

  private static final QueueId ORDERS = new QueueId("orders", 0);

  private H2Store store;

  @BeforeEach
  void create(@TempDir Path directory) throws SQLException {
    store = new H2Store(directory);
  }

  @AfterEach
  void close() throws SQLException {
    store.close();
  }

  @Test
  void aLargeTrimHidesAllMessagesAtOnceAndDeletesThemInPages() throws SQLException {
    long position = 0;
    try (Storage storage = store.open()) {
      for (int i = 0; i < 45; i++) {
        position = append(storage, ORDERS, 100).outcome(0).position();
      }
      H2Store.write(storage, WriteBatch.of(new Mutation.Trim(ORDERS, 4_500)));

      assertThat(store.number("select count(*) from mq_message")).isEqualTo(4_500);
    }
    try (Storage storage = store.open()) {
      assertThat(storage.log().bounds(ORDERS)).isEqualTo(new QueueBounds(4_500, 4_500));
      assertThat(storage.log().at(position)).isEmpty();
      append(storage, ORDERS, 1);

      storage.maintenance().retain();

      assertThat(store.number("select count(*) from mq_message")).isEqualTo(1);
      assertThat(store.number("select count(*) from mq_group where visible_messages = 501"))
          .isPositive();
      assertThat(storage.maintenance().statistics())
          .containsEntry("visible-messages", 1L)
          .containsEntry("visible-bytes", store.number("select size_bytes from mq_message"));
    }
  }

  @Test
  void expiredKeysAndDecisionsGoInPagesEvenIfTheyAllHaveOneValue() throws SQLException {
    try (Storage storage = store.open()) {
      append(storage, ORDERS, 1);
      long keys = store.number("select count(*) from mq_message_key");
      store.execute("insert into mq_message_key select x, 0 from system_range(1, 4500)");
      store.execute(
          "insert into mq_decision select random_uuid(), 2, -1, -1, 1000 from system_range(1, 4500)");
      store.execute(
          "insert into mq_decision values (random_uuid(), 2, -1, -1, " + Long.MAX_VALUE + ")");
      long groups = store.number("select max(group_no) from mq_group");

      storage.maintenance().retain();

      assertThat(store.number("select count(*) from mq_message_key")).isEqualTo(keys);
      assertThat(store.number("select count(*) from mq_decision")).isEqualTo(1);
      // The writer commits only the row of the retention clock.
      assertThat(store.number("select max(group_no) from mq_group") - groups).isEqualTo(1);
    }
  }

  @Test
  void largeMessagesGoInTransactionsOfAtMostGroupBytes() throws SQLException {
    Map<String, String> options = new HashMap<>(store.settings.options());
    options.put("group-bytes", "25000");
    StorageSettings settings =
        store
            .settings
            .withOptions(options)
            .withRetention(new RetentionPolicy(Duration.ofDays(1), 1));
    try (Storage storage = new JdbcStorageProvider().open(settings, StorageContext.system())) {
      for (int i = 0; i < 10; i++) {
        H2Store.write(
            storage,
            WriteBatch.of(new Mutation.Append(ORDERS, SampleMessages.sized(ORDERS, 10_000))));
      }
      H2Store.write(storage, WriteBatch.of(new Mutation.Trim(ORDERS, 5)));

      storage.maintenance().retain();

      assertThat(store.number("select count(*) from mq_message")).isZero();
      assertThat(
              store.number(
                  "select max(a.visible_bytes - b.visible_bytes) from mq_group a join mq_group b on b.group_no = a.group_no + 1"))
          .isBetween(20_000L, 25_000L);
    }
  }

  /** An endless run would never get to the expired decisions, or to later trims. */
  @Test
  void aRunEndsAlthoughSendsKeepExceedingTheSizeLimit() {
    StorageSettings settings =
        store.settings.withRetention(new RetentionPolicy(Duration.ofDays(1), 1));
    try (Storage storage = new JdbcStorageProvider().open(settings, StorageContext.system());
        var _ = storage.maintenance().readBy(new ConcurrentSender(storage))) {
      append(storage, ORDERS, 5);

      storage.maintenance().retain();

      assertThat(storage.log().bounds(ORDERS)).isEqualTo(new QueueBounds(5, 6));
    }
  }

  /** Sends a message during each deletion, until the queue has had 50. */
  private record ConcurrentSender(Storage storage) implements QueueReaders {
    @Override
    public void beforeDeletion(Map<QueueId, Long> deletedBelow) {
      if (storage.log().bounds(ORDERS).max() < 50) {
        append(storage, ORDERS, 1);
      }
    }

    @Override
    public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
      return Map.of();
    }

    @Override
    public void forgotten(Map<QueueId, QueueBounds> messages) {}
  }

  @Test
  void aFormerOwnerDeletesNoDecision() throws SQLException {
    // The clock stands still, so the second run needs no commit, which would reveal the takeover.
    StorageContext context = new StorageContext(new ManualTimeSource(), Disk.real());
    try (Storage storage = new JdbcStorageProvider().open(store.settings, context)) {
      storage.maintenance().retain();
      store.execute("insert into mq_decision values (random_uuid(), 2, -1, -1, 1000)");
      store.execute("update mq_group set epoch = epoch + 1");

      assertThatThrownBy(storage.maintenance()::retain).isInstanceOf(StorageException.class);

      assertThat(store.number("select count(*) from mq_decision")).isEqualTo(1);
    }
  }
}
