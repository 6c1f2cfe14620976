package io.escrowmq.storage.jdbc;

import static io.escrowmq.storage.jdbc.PostgresServer.execute;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.JdbiFactory;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.jdbi.v3.core.Handle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unknown errors, missing grants and unusual session defaults of a database. */
class DatabaseTroubleIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path directory;

  @Test
  void anUnknownErrorOfPostgresIsRetriable() {
    String url = PostgresServer.preparedUrlFor(directory);
    execute(
        url,
        "create function fail() returns trigger language plpgsql as $$ begin raise exception 'trouble'; end $$");
    verifyUnknownError(
        url,
        "create or replace trigger trouble before insert on mq_message for each row when (%s) execute function fail()");
  }

  @ParameterizedTest
  @ValueSource(strings = {"HY000", "45000"})
  @Tag("mariadb")
  void anUnknownErrorOfMariaDbIsRetriable(String state) {
    verifyUnknownError(
        MariaDbServer.urlFor(directory),
        "create or replace trigger trouble before insert on mq_message for each row if %s then"
            + " signal sqlstate '"
            + state
            + "' set mysql_errno = 8027, message_text = 'trouble'; end if");
  }

  private void verifyUnknownError(String url, String trigger) {
    try (Storage storage = new JdbcStorageProvider().open(settings(url), StorageContext.system())) {
      execute(url, trigger.formatted("true"));
      assertFails(storage, "any", false, StorageHealth.State.DOWN);

      execute(url, trigger.formatted("new.body = 'poison'"));
      await().atMost(AWAIT_TIMEOUT).until(() -> storage.maintenance().health().writable());
      assertFails(storage, "poison", true, StorageHealth.State.DEGRADED);

      assertThat(append(storage, "fine")).isZero();
      assertThat(query(url, "select count(*) from mq_queue")).isEqualTo("1");
      assertThat(query(url, "select count(*) from mq_message")).isEqualTo("1");
    }
  }

  private static void assertFails(
      Storage storage, String body, boolean batchSpecific, StorageHealth.State state) {
    assertThatThrownBy(() -> append(storage, body))
        .cause()
        .hasMessageContaining("trouble")
        .isInstanceOfSatisfying(
            StorageException.Overloaded.class,
            e -> assertThat(e.isBatchSpecific()).isEqualTo(batchSpecific));
    assertThat(storage.maintenance().health().state()).isEqualTo(state);
  }

  /**
   * Otherwise a relay could delete rows on the new primary, and read them again on the former one.
   */
  @Test
  void aConnectionIsCheckedAgainAsSoonAsAnotherMayHaveReachedANewPrimary() throws SQLException {
    ConnectionFactory connections =
        new ConnectionFactory(JdbcOptions.of(Map.of("url", PostgresServer.urlFor(directory))));
    try (Handle former = connections.open("reader")) {
      connections.primary().verify(former.getConnection());
      former.execute("set default_transaction_read_only = on");
      connections.open("reader").close();

      assertThatThrownBy(() -> connections.primary().verify(former.getConnection()))
          .hasMessageContaining("read-only");
    }
  }

  @Test
  void newPooledConnectionsIgnoreChangedDefaultsOfPostgres() {
    String admin = PostgresServer.urlFor(directory);
    String role = PostgresServer.schemaOf(directory);
    execute(admin, "create role " + role + " login; alter role " + role + " set search_path = one");
    String url =
        admin.replace("user=postgres", "user=" + role).replaceFirst("&currentSchema.*", "");
    ConnectionFactory connections = new ConnectionFactory(JdbcOptions.of(Map.of("url", url)));
    try (ReaderPool pool = new ReaderPool(connections)) {
      assertThat(show(pool, "search_path")).isEqualTo("one");
      Stream.of(
              "search_path = two",
              "synchronous_commit = off",
              "default_transaction_isolation = serializable",
              "work_mem = '5MB'")
          .forEach(setting -> execute(admin, "alter role " + role + " set " + setting));
      connections.primary().invalidate();
      assertThat(show(pool, "work_mem")).as("the session is new").isEqualTo("5MB");
      assertThat(show(pool, "search_path")).isEqualTo("one");
      assertThat(show(pool, "synchronous_commit")).isEqualTo("on");
      assertThat(show(pool, "transaction_isolation")).isEqualTo("read committed");
    }
  }

  @Test
  @Tag("mysql")
  void theSessionDefaultsOfMySqlDoNotMatter() {
    try (DevMySql server = DevMySql.start()) {
      verifyDefaults(server.url("mq"), server.adminUrl("mq"));
    }
  }

  @Test
  @Tag("mariadb")
  void theSessionDefaultsOfMariaDbDoNotMatter() {
    try (DevMariaDb server = DevMariaDb.start()) {
      verifyDefaults(server.url("mq"), server.url("mq"));
    }
  }

  private void verifyDefaults(String url, String admin) {
    execute(
        admin,
        "set global autocommit = 0, global sql_select_limit = 1, global sql_safe_updates = 1,"
            + " global max_join_size = 1, global completion_type = 'RELEASE', global sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'");
    try (SharedStore store = share(url);
        Storage storage = store.open(store.leases().acquire(1, "a", AWAIT_TIMEOUT).orElseThrow())) {
      assertThat(store.leases().shards()).hasSize(2);
      assertThat(query(admin, "select server from mq_lease where shard = 1")).isEqualTo("a");
      assertThat(append(storage, "first")).isZero();
      assertThat(append(storage, "second")).isOne();
      // Deletes without a key, which sql_safe_updates rejects.
      store.register().leave("a");
    }
  }

  @Test
  @Tag("mysql")
  void aWildcardGrantThatMySqlDoesNotExpandIsNamed() {
    try (DevMySql server = DevMySql.start("--partial-revokes=ON")) {
      String url = server.url("mq").replace(DevMySql.CREDENTIALS, "user=limited&password=p");
      server.execute("create user limited identified by 'p'");
      server.execute("grant all on mq.* to limited");
      server.execute("grant all on `mq\\_%`.* to limited");
      assertThatThrownBy(() -> share(url))
          .isInstanceOfSatisfying(
              StorageException.class,
              e -> assertThat(e.remedy()).contains("on `mq_0`.* to", "partial_revokes"));
    }
  }

  private SharedStore share(String url) {
    return new JdbcStorageProvider().share(settings(url), StorageContext.system(), 2).orElseThrow();
  }

  private StorageSettings settings(String url) {
    return StorageSettings.defaults(directory)
        .withOptions(new DatabaseEngine(_ -> url, Map.of()).options(directory));
  }

  private static long append(Storage storage, String body) {
    Mutation append = new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, body));
    return storage
        .write(WriteBatch.of(append))
        .toCompletableFuture()
        .join()
        .outcome(0)
        .queueOffset();
  }

  private static String show(ReaderPool pool, String setting) {
    return pool.read(handle -> handle.select("show " + setting).mapTo(String.class).one());
  }

  private static String query(String url, String sql) {
    return JdbiFactory.create(() -> DriverManager.getConnection(url))
        .withHandle(handle -> handle.select(sql).mapTo(String.class).one());
  }
}
