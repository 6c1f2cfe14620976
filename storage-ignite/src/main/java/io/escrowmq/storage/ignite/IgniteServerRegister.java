package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_SERVER;

import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.ignite.table.Tuple;
import org.jspecify.annotations.Nullable;

/**
 * The table {@code mq_server}. Servers occupy numbered slots, which can be read without SQL, and
 * reuse the slots of expired servers. Thread-safe.
 */
final class IgniteServerRegister implements ServerRegister {

  private static final int MAX_ATTEMPTS = 100;

  private final IgniteConnection connection;
  private final StoreReader reader;
  private final TimeSource time;
  private volatile @Nullable Announcement last;

  /** The monotonic times between which this server may take expired leases. */
  private record Announcement(long takeoverFromMs, long freshUntilMs) {}

  IgniteServerRegister(IgniteConnection connection, StoreReader reader, TimeSource time) {
    this.connection = connection;
    this.reader = reader;
    this.time = time;
  }

  @Override
  public List<ServerState> servers() {
    long nowMs = connection.clockMs();
    return reader.getNumbered(MQ_SERVER).stream()
        .filter(row -> row.longValue("until_ms") > nowMs)
        .map(row ->
            new ServerState(
                row.stringValue("server"),
                row.stringValue("address"),
                row.stringValue("http_address"),
                row.booleanValue("takes_shards")))
        .sorted(Comparator.comparing(ServerState::name))
        .toList();
  }

  @Override
  public void announce(ServerState self, Duration timeToLive) {
    for (int attempt = 1; !tryOccupySlot(self, timeToLive); attempt++) {
      if (attempt == MAX_ATTEMPTS) {
        throw StorageException.retriable(
            "other servers keep taking the free rows of mq_server", "Start fewer servers at once.");
      }
    }
    long nowMs = time.steadyMs();
    Announcement previous = Objects.requireNonNullElse(last, new Announcement(nowMs, nowMs));
    last =
        new Announcement(
            nowMs > previous.freshUntilMs ? nowMs + timeToLive.toMillis() : previous.takeoverFromMs,
            nowMs + timeToLive.toMillis() * 2 / 3);
  }

  /**
   * Returns false for one lease period after a gap in this server's announcements. While Ignite
   * elects a primary replica, all leases expire although their owners are alive.
   */
  boolean mayTakeOver() {
    Announcement known = last;
    long nowMs = time.steadyMs();
    return known == null || (nowMs >= known.takeoverFromMs && nowMs <= known.freshUntilMs);
  }

  @Override
  public void leave(String server) {
    for (Tuple row : reader.getNumbered(MQ_SERVER)) {
      if (row.stringValue("server").equals(server)) {
        boolean _ =
            IgniteFailures.await(() ->
                connection
                    .view(MQ_SERVER)
                    .replaceAsync(null, row, Tuple.copy(row).set("until_ms", 0L)));
      }
    }
  }

  private boolean tryOccupySlot(ServerState self, Duration timeToLive) {
    List<Tuple> rows = reader.getNumbered(MQ_SERVER);
    long nowMs = connection.clockMs();
    Optional<Tuple> reused =
        rows.stream()
            .filter(row -> row.stringValue("server").equals(self.name()))
            .findFirst()
            .or(() -> rows.stream().filter(row -> row.longValue("until_ms") <= nowMs).findFirst());
    Tuple next =
        MQ_SERVER
            .key(reader.store(), reused.map(row -> row.intValue("slot")).orElse(rows.size()))
            .set("server", self.name())
            .set("address", self.address())
            .set("http_address", self.http())
            .set("takes_shards", self.takesShards())
            .set("until_ms", nowMs + timeToLive.toMillis());
    return IgniteFailures.await(() ->
        reused.isPresent()
            ? connection.view(MQ_SERVER).replaceAsync(null, reused.get(), next)
            : connection.view(MQ_SERVER).insertAsync(null, next));
  }
}
