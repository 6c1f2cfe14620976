package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.database.store.DatabasePassword;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A changed password file takes effect without a restart, and a stale one is named as the cause.
 */
final class PasswordRotationIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final QueueId QUEUE = new QueueId("orders", 0);

  @TempDir Path directory;

  @Test
  void theStoreAndAJournalFollowTheirPasswordFile() throws Exception {
    String url = PostgresServer.preparedUrlFor(directory);
    Path file = Files.writeString(directory.resolve("password"), "first\n");
    // A bound socket that does not listen stands for a host that is off.
    try (Handle admin = Jdbi.open(url);
        Socket off = new Socket()) {
      off.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      createRoleThatNeedsItsPassword(admin);
      admin.execute("create table journal (id text primary key, state char(1))");
      String hosts =
          url.replace(
              "/postgres?user=postgres",
              ",127.0.0.1:" + off.getLocalPort() + "/postgres?user=rotated");
      Map<String, String> options =
          Map.of(
              "url",
              hosts,
              "password",
              "first",
              "password-file",
              file.toString(),
              "write-deadline-ms",
              "60000");
      try (Storage storage =
              new JdbcStorageProvider()
                  .open(
                      StorageSettings.defaults(directory).withOptions(options),
                      StorageContext.system());
          JournalCheck journal =
              new JournalCheck(
                  new JournalCheck.JournalLocation(hosts, null, "first", "journal", "id", "state"),
                  file)) {
        admin.execute("alter role rotated password 'second'");
        admin.execute(
            "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'rotated'");

        await()
            .atMost(TIMEOUT)
            .untilAsserted(() -> {
              assertThat(storage.maintenance().health().reason()).contains("password");
              assertThat(storage.maintenance().health().remedy()).contains("password-file");
            });
        Files.writeString(file, "\uFEFFsecond\r\n");

        await().atMost(TIMEOUT).until(() -> storage.maintenance().health().writable());
        WriteBatch batch =
            WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, "paid")));
        assertThat(storage.write(batch).toCompletableFuture().join().applied()).isTrue();
        await()
            .atMost(TIMEOUT)
            .ignoreException(StorageException.Unavailable.class)
            .until(() -> storage.tables().get("t", Bytes.utf8("k")).isEmpty());
        assertThat(journal.settle("tx")).contains(JournalCheck.Verdict.ROLLED_BACK);
      }
    }
  }

  @Test
  void aFileThatIsBeingReplacedKeepsThePreviousPassword() throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "second");
    DatabasePassword password = new DatabasePassword("first", file);
    assertThat(password.current()).isEqualTo("second");

    Files.writeString(file, "");
    assertThat(password.current()).isEqualTo("second");
    Files.delete(file);
    assertThat(password.current()).isEqualTo("second");
  }

  private static void createRoleThatNeedsItsPassword(Handle admin) throws IOException {
    Path rules = Path.of(admin.select("show hba_file").mapTo(String.class).one());
    Files.writeString(rules, "host all rotated all scram-sha-256\n" + Files.readString(rules));
    admin.execute("select pg_reload_conf()");
    admin.execute("create role rotated superuser login password 'first'");
  }
}
