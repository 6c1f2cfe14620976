package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two servers on one store, in a database without advisory locks to exclude one of them. */
abstract class WithoutLocksContract {

  static final QueueId QUEUE = new QueueId("orders", 0);
  static final Duration SOON = Duration.ofMinutes(2);

  private static final Bytes KEY = Bytes.utf8("owner");

  @TempDir Path directory;

  /** The options of a server, numbered from 0; on a cluster each has another node. */
  abstract Map<String, String> options(int server);

  /** Ends the session of the store's writer in the database, and perhaps others. */
  abstract void endSessions();

  @Test
  void aSecondServerWaitsWhileTheFirstLivesAndOpensWhenItLeaves() throws Exception {
    CompletableFuture<Storage> second;
    try (Storage first = open(0)) {
      assertThat(append(first, "first")).isZero();
      assertThatThrownBy(() -> open(1, Map.of("own-timeout-ms", "0")))
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining("open in another server");
      second =
          CompletableFuture.supplyAsync(
              () -> open(1, Map.of("own-timeout-ms", "120000")), Thread::startVirtualThread);
      assertThat(append(first, "still the first")).isEqualTo(1);
    }
    try (Storage heir = second.get(2, TimeUnit.MINUTES)) {
      assertThat(append(heir, "second")).isEqualTo(2);
    }
    assertThat(number("select epoch from mq_group order by group_no desc limit 1"))
        .as("nobody has to wait for a server that was closed")
        .isZero();
  }

  @Test
  void anOwnerThatIsBusyWithBatchesThatChangeNothingStillShowsThatItLives() throws SQLException {
    try (Storage owner = open(0)) {
      String newest = "select max(group_no) from mq_group";
      long before = number(newest);
      await()
          .atMost(SOON)
          .pollInterval(Duration.ofMillis(20))
          .until(() -> {
            assertThat(write(owner, new Mutation.RequireHeld(new HoldId(1, 1))).applied())
                .isFalse();
            return number(newest) > before;
          });
    }
  }

  /**
   * The new owner writes so much that the row which the old owner would write next has been deleted
   * again.
   */
  @Test
  void anOwnerThatWasPausedWritesNothingMore() throws SQLException {
    Pausable pausable = new Pausable();
    try (Storage paused = open(0, Map.of(), new StorageContext(pausable, Disk.real()))) {
      write(paused, new Mutation.Put("kit", KEY, Bytes.utf8("first")));
      pausable.goesOn = new CompletableFuture<>();
      try (Storage heir = open(1, Map.of("own-timeout-ms", "60000"))) {
        for (int i = 0; i < 1_100; i++) {
          write(heir, new Mutation.Put("kit", KEY, Bytes.utf8("heir")));
        }
        long rows = number("select count(*) from mq_group where epoch = 1");
        assertThat(rows).isZero();

        pausable.goesOn.complete(true);
        assertThatThrownBy(() -> write(paused, new Mutation.Put("kit", KEY, Bytes.utf8("late"))))
            .hasCauseInstanceOf(StorageException.Overloaded.class);
        assertThat(heir.tables().get("kit", KEY).orElseThrow().value().asUtf8()).isEqualTo("heir");
        assertThat(append(heir, "undisturbed")).isZero();
      } finally {
        pausable.goesOn.complete(true);
      }
      // The old owner's state is stale, so it must not take the store back, although the store is
      // free.
      await()
          .during(Duration.ofSeconds(1))
          .atMost(SOON)
          .until(() -> paused.maintenance().health().remedy().contains("restart this one"));
    }
  }

  @Test
  void anOwnerThatLostItsConnectionGoesOn() {
    try (Storage owner = open(0)) {
      for (int i = 0; i < 3; i++) {
        assertThat(append(owner, "m" + i)).isEqualTo(i);
        endSessions();
      }
      assertThat(append(owner, "last")).isEqualTo(3);
    }
  }

  /** A clock that blocks its callers while paused, which simulates a paused process. */
  private static final class Pausable implements TimeSource {

    private volatile CompletableFuture<Boolean> goesOn = CompletableFuture.completedFuture(true);

    @Override
    public long nowMs() {
      return TimeSource.system().nowMs();
    }

    @Override
    public long nanos() {
      goesOn.join();
      return TimeSource.system().nanos();
    }
  }

  final long number(String query) throws SQLException {
    try (Handle handle = Jdbi.open(options(1).get("url"))) {
      return handle.select(query).mapTo(long.class).first();
    }
  }

  final Storage open(int server) {
    return open(server, Map.of());
  }

  final Storage open(int server, Map<String, String> more) {
    return open(server, more, StorageContext.system());
  }

  private Storage open(int server, Map<String, String> more, StorageContext context) {
    Map<String, String> options = new HashMap<>(options(server));
    options.putAll(more);
    return new JdbcStorageProvider()
        .open(StorageSettings.defaults(directory).withOptions(options), context);
  }

  static long append(Storage storage, String text) {
    return write(storage, new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, text)))
        .outcome(0)
        .queueOffset();
  }

  static WriteReceipt write(Storage storage, Mutation... mutations) {
    return storage.write(WriteBatch.of(mutations)).toCompletableFuture().join();
  }
}
