package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.storage.jdbc.PostgresServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.PGConnection;

/** A session whose client has disappeared behind a pooler loses its lock. */
final class SessionLocksIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int KEY = 7;

  @TempDir Path directory;

  @Test
  void theHolderOfAStoreHasIdleTimeouts() {
    try (Handle holder = Jdbi.open(PostgresServer.urlFor(directory))) {
      assertThat(new SessionLocks.Postgres().tryLockStore(holder)).isTrue();

      assertThat(List.of("idle_session_timeout", "idle_in_transaction_session_timeout"))
          .map(name -> holder.select("show " + name).mapTo(String.class).one())
          .containsOnly("15s");
    }
  }

  @Test
  void aHolderThatFallsSilentWithinARequestIsEndedAfterTheTimeout() throws SQLException {
    String url = PostgresServer.urlFor(directory);
    try (Connection lost = DriverManager.getConnection(url);
        Handle next = Jdbi.open(url)) {
      next.execute("create table t (n int)");
      assertThat(SessionLocks.Postgres.tryLock(Jdbi.open(lost), KEY, TIMEOUT)).isTrue();
      assertThat(SessionLocks.Postgres.tryLock(next, KEY, TIMEOUT)).isFalse();
      assertThat(
              lost.unwrap(PGConnection.class).getCopyAPI().copyIn("copy t from stdin").isActive())
          .isTrue();

      await()
          .atMost(TIMEOUT.dividedBy(2))
          .until(() -> {
            SessionLocks.Postgres.endSilentHolder(next, KEY, Duration.ZERO);
            return SessionLocks.Postgres.tryLock(next, KEY, TIMEOUT);
          });
    }
  }
}
