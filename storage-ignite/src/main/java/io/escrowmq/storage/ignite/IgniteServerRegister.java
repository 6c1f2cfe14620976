package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_SERVER;

import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.ignite.table.Tuple;
import org.jspecify.annotations.Nullable;

/** The table {@code mq_server}. Thread-safe. */
final class IgniteServerRegister implements ServerRegister {

  private static final Duration EXPIRED_ROW_RETENTION = Duration.ofDays(1);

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
    return rows().stream()
        .filter(row -> row.longValue("until_ms") > nowMs)
        .map(row ->
            new ServerState(
                row.stringValue("server"),
                row.stringValue("address"),
                row.stringValue("http_address"),
                row.booleanValue("takes_shards")))
        .toList();
  }

  @Override
  public void announce(ServerState self, Duration timeToLive) {
    Tuple row =
        MQ_SERVER
            .key(reader.store(), self.name())
            .set("address", self.address())
            .set("http_address", self.http())
            .set("takes_shards", self.takesShards())
            .set("until_ms", connection.clockMs() + timeToLive.toMillis());
    var _ =
        IgniteFailures.translate(
            () -> Optional.ofNullable(connection.view(MQ_SERVER).getAndUpsert(null, row)));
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

  /** Also deletes the rows of servers that were killed long ago. */
  @Override
  public void leave(String server) {
    long expiredBeforeMs = connection.clockMs() - EXPIRED_ROW_RETENTION.toMillis();
    List<Tuple> keys =
        rows().stream()
            .filter(row ->
                row.stringValue("server").equals(server)
                    || row.longValue("until_ms") < expiredBeforeMs)
            .map(row -> MQ_SERVER.key(reader.store(), row.stringValue("server")))
            .toList();
    var _ = IgniteFailures.translate(() -> connection.view(MQ_SERVER).deleteAll(null, keys));
  }

  private List<Tuple> rows() {
    reader.catchUp();
    return reader.query("select * from mq_server where store = ? order by server");
  }
}
