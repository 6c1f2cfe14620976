package io.escrowmq.storage.jdbc;

import static io.escrowmq.storage.jdbc.PostgresServer.execute;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.ReplicatedMySql;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import io.escrowmq.storage.jdbc.journal.JournalCheck.Verdict;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Planned switchovers after which the former primary keeps its sessions and applies nothing. */
class SwitchoverIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration LEASE = Duration.ofMinutes(10);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path directory;

  @Test
  @Tag("campaign")
  void allConnectionsFollowThePrimaryOfPostgres() throws Exception {
    try (EmbeddedPostgresPair pair = new EmbeddedPostgresPair(directory)) {
      verify(pair.url(), sql -> execute(pair.url(), sql), pair::switchOver, 1);
    }
  }

  @Test
  @Tag("mariadb")
  void allConnectionsFollowThePrimaryOfMariaDbEvenIfTheAccountBypassesReadOnly()
      throws IOException {
    try (ReplicatedMySql pair = ReplicatedMySql.startMariaDb()) {
      verify(pair, "ordinary", "`ordinary%`.*");
      verify(pair, "privileged", "*.*");
      verifyBehindProxy(pair);
    }
  }

  @Test
  @Tag("mysql")
  void allConnectionsFollowThePrimaryOfMySql() {
    try (ReplicatedMySql pair = ReplicatedMySql.startMySql()) {
      verify(pair, "ordinary", "`ordinary%`.*");
    }
  }

  private void verify(ReplicatedMySql pair, String user, String scope) {
    String database = user + "_store";
    pair.execute("create user " + user + " identified by 'p'");
    pair.execute("grant all on " + scope + " to " + user);
    String url = pair.url(database).replaceFirst("[?].*", "?password=p&user=" + user);
    verify(url, sql -> execute(pair.adminUrl(database), sql), pair::switchOver, 2);
    // A write to the former primary would have broken its replication.
    pair.catchUp();
  }

  private void verifyBehindProxy(ReplicatedMySql pair) throws IOException {
    try (BlackHoleProxy proxy = new BlackHoleProxy(primaryPort(pair))) {
      verify(
          pair.url("proxied").replaceFirst("//[^/]*", "//127.0.0.1:" + proxy.port()),
          sql -> execute(pair.adminUrl("proxied"), sql),
          () -> {
            pair.switchOver();
            proxy.redirect(primaryPort(pair));
          },
          2);
    }
  }

  private static int primaryPort(ReplicatedMySql pair) {
    return URI.create(pair.primaryUrl("").substring("jdbc:".length())).getPort();
  }

  private void verify(
      String url, Consumer<String> onPrimary, Runnable switchOver, int switchovers) {
    onPrimary.accept("create table journal (id varchar(64) primary key, state char(1) not null)");
    try (SharedStore owner = share(url);
        SharedStore withoutShard = share(url);
        JournalCheck journal =
            new JournalCheck(
                new JournalCheck.JournalLocation(url, null, null, "journal", "id", "state"))) {
      ShardLease lease = owner.leases().acquire(0, "a", LEASE).orElseThrow();
      try (Storage storage = owner.open(lease)) {
        for (int round = 0; round <= switchovers; round++) {
          if (round > 0) {
            switchOver.run();
          }
          String key = "round-" + round;
          onPrimary.accept("insert into journal values ('" + key + "', 'C')");
          assertThat(firstResult(() -> journal.settle(key))).contains(Verdict.COMMITTED);

          verifyHoldBecomesDue(storage, round);

          assertThat(firstResult(() -> owner.leases().renew(lease, key, LEASE))).isTrue();
          await()
              .atMost(AWAIT_TIMEOUT)
              .ignoreExceptionsInstanceOf(StorageException.class)
              .until(() -> withoutShard.leases().shards().getFirst().address().equals(key));
        }
      }
    }
  }

  private static void verifyHoldBecomesDue(Storage storage, int round) {
    HoldId id = new HoldId(1, round);
    Mutation hold =
        new Mutation.Hold(
            id,
            QUEUE,
            SampleMessages.message(QUEUE, "delayed"),
            HoldKind.DELAY,
            round,
            Bytes.EMPTY);
    assertThat(
            firstResult(() -> storage.write(WriteBatch.of(hold)).toCompletableFuture().join())
                .applied())
        .isTrue();
    assertThat(firstResult(() -> storage.escrow().due(HoldKind.DELAY, Optional.empty(), 1000, 10)))
        .hasSize(round + 1)
        .last()
        .extracting(HoldEntry::id)
        .isEqualTo(id);
  }

  /** A call may fail during a switchover, but must never return a stale result. */
  private static <T> T firstResult(Callable<T> call) {
    return await()
        .pollDelay(Duration.ZERO)
        .atMost(AWAIT_TIMEOUT)
        .ignoreExceptions()
        .until(call, _ -> true);
  }

  private SharedStore share(String url) {
    Map<String, String> options = new DatabaseEngine(_ -> url, Map.of()).options(directory);
    return new JdbcStorageProvider()
        .share(StorageSettings.defaults(directory).withOptions(options), StorageContext.system(), 1)
        .orElseThrow();
  }
}
