package io.escrowmq.storage.jdbc.placement;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.SerializationRetrier;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Checks that the running servers can follow a change of the map. */
final class ServerCheck {

  /** Enough for a server to find a new database, and for the row of a killed one to expire. */
  private static final Duration REGISTRATION_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration PAUSE = Duration.ofMillis(250);

  private ServerCheck() {}

  /** A server that does not reach a database could not route clients to its new shards. */
  static void awaitRegistration(MapTables home, MapTables target, TimeSource time)
      throws SQLException {
    long beganNs = time.nanos();
    while (true) {
      List<String> missing = new ArrayList<>(live(home));
      missing.removeAll(live(target));
      if (missing.isEmpty()) {
        return;
      }
      if (time.nanos() - beganNs > REGISTRATION_TIMEOUT.toNanos()) {
        throw StorageException.refused(
            "no shard was added, because the servers %s do not use the database %s"
                .formatted(missing, target.name()),
            "Check %s, the credentials and the log on those servers, and try again."
                .formatted(MapRefusals.urlSetting(target.name())));
      }
      time.sleep(PAUSE);
    }
  }

  private static List<String> live(MapTables database) throws SQLException {
    String live =
        "select server from mq_server where until_ms > %s order by server"
            .formatted(database.connections().dialect().clockMs().orElseThrow());
    return SerializationRetrier.withRetries(
        () -> database.handle().select(live).mapTo(String.class).list());
  }
}
