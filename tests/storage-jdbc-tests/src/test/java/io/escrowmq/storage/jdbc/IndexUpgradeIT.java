package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.SchemaChange;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A store with the released tables of PostgreSQL gets the current indexes while it works. */
final class IndexUpgradeIT {
  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String DECISIONS = "select count(*) from mq_decision";
  private static final String WAITING_BUILDS =
      "select count(*) from pg_stat_progress_create_index where phase = 'waiting for old snapshots' and relid = 'mq_decision'::regclass";

  @TempDir Path directory;
  private final ManualTimeSource time = new ManualTimeSource();
  private String url;
  private Handle administrator;

  @BeforeEach
  void createReleasedTables() {
    url = PostgresServer.urlFor(directory);
    PostgresServer.execute(
        url, SchemaManager.read("io/escrowmq/storage/jdbc/postgresql/V1__store.sql"));
    administrator = Jdbi.open(url);
    administrator.execute(
        "insert into mq_decision select gen_random_uuid(), 2, -1, -1, n from generate_series(1, 5000) n");
  }

  @AfterEach
  void close() {
    administrator.close();
  }

  @Test
  void aSnapshotDelaysOnlyTheBuildAndTheNextOwnerRepeatsAFailedBuild() {
    try (Handle snapshot = Jdbi.open(url)) {
      snapshot.execute("begin isolation level repeatable read; select 1");
      try (Storage storage = open(url, "migrate")) {
        awaitUntil(() -> number(WAITING_BUILDS) == 1);

        for (int i = 0; i < 8; i++) {
          commit(storage, i);
        }
        storage.maintenance().retain();

        assertThat(number(DECISIONS)).isEqualTo(8);
        assertThat(number("select count(*) from mq_bucket")).isGreaterThan(1);
        assertThat(storage.maintenance().pendingSchemaChange()).isEmpty();
      }
      administrator.execute(WAITING_BUILDS.replace("count(*)", "pg_terminate_backend(pid, 60000)"));
    }
    assertThat(indexes(url)).anyMatch(index -> index.endsWith("false"));

    Set<String> current = indexes(PostgresServer.preparedUrlFor(directory.resolve("script")));
    try (Storage storage = open(url, "migrate")) {
      awaitUntil(() -> indexes(url).equals(current));
      assertThat(storage.log().bounds(ORDERS)).isEqualTo(new QueueBounds(0, 8));
    }
  }

  @ParameterizedTest
  @CsvSource({"validate, is validate", "migrate, must be owner"})
  void aRestrictedRoleWorksAndReportsTheStatementsUntilTheyHaveRun(String policy, String reason) {
    String schema = PostgresServer.schemaOf(directory);
    administrator.execute(
        "create role %1$s login; grant usage on schema %1$s to %1$s; grant select, insert, update, delete on all tables in schema %1$s to %1$s"
            .formatted(schema));
    try (Storage storage = open(url.replace("user=postgres", "user=" + schema), policy)) {
      Maintenance maintenance = storage.maintenance();
      commit(storage, 1);
      time.advance(Duration.ofDays(8));
      commit(storage, 2);
      maintenance.retain();
      assertThat(number(DECISIONS)).isEqualTo(1);
      assertThat(number("select count(*) from mq_message_key")).isEqualTo(1);

      awaitUntil(() -> maintenance.pendingSchemaChange().isPresent());
      SchemaChange change = maintenance.pendingSchemaChange().orElseThrow();
      assertThat(change.reason()).contains(reason);
      assertThat(maintenance.health()).isEqualTo(StorageHealth.UP);
      assertThat(maintenance.statistics().get(SchemaChange.STATISTIC)).isPositive();

      administrator.execute("set search_path to public");
      change.statements().forEach(administrator::execute);

      awaitUntil(() -> maintenance.pendingSchemaChange().isEmpty());
      commit(storage, 3);
    }
  }

  @Test
  void aShardIsConvertedWhileItServes() {
    String cluster = PostgresServer.urlFor(directory.resolve("cluster"));
    String shard = PostgresServer.schemaOf(directory.resolve("cluster")) + "_0";
    administrator.execute(
        "alter schema %1$s rename to %2$s; set search_path to %2$s"
            .formatted(PostgresServer.schemaOf(directory), shard));
    assertThat(number("select max(version) from mq_schema")).isEqualTo(1);
    StorageSettings settings =
        StorageSettings.defaults(directory)
            .withOptions(Map.of("url", cluster, "write-deadline-ms", "600000"));
    try (SharedStore shared =
            new JdbcStorageProvider()
                .share(settings, new StorageContext(time, Disk.real()), 1)
                .orElseThrow();
        Storage storage = shared.open(shared.leases().acquire(0, "a", TIMEOUT).orElseThrow())) {
      assertPutReplacesRow(storage, "before");

      awaitUntil(() -> {
        assertPutReplacesRow(storage, "meanwhile");
        return number("select max(version) from mq_schema") == 2;
      });

      assertThat(storage.maintenance().pendingSchemaChange()).isEmpty();
      assertPutReplacesRow(storage, "after");
    }
  }

  private void assertPutReplacesRow(Storage storage, String value) {
    Mutation.Put put = new Mutation.Put("t", Bytes.utf8("k"), Bytes.utf8(value));
    assertThat(storage.write(WriteBatch.of(put))).succeedsWithin(TIMEOUT);
    assertThat(storage.tables().get("t", put.key()).map(TableRow::value)).contains(put.value());
    assertThat(number("select count(*) from mq_row where table_name = 't'")).isEqualTo(1);
  }

  @Test
  void theServerCreatesTheIndexesOfTheScript() {
    String empty = PostgresServer.urlFor(directory.resolve("server"));

    open(empty, "migrate").close();

    assertThat(indexes(empty))
        .isEqualTo(indexes(PostgresServer.preparedUrlFor(directory.resolve("script"))))
        .noneMatch(index -> index.contains("brin"));
  }

  /** Advances the clock, so that the server retries after a lock timeout. */
  private void awaitUntil(Callable<Boolean> condition) {
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          time.advanceMs(200);
          return condition.call();
        });
  }

  private Storage open(String storeUrl, String policy) {
    Map<String, String> options =
        Map.of(
            "url",
            storeUrl,
            "schema",
            policy,
            "bucket-bytes",
            "65536",
            "write-deadline-ms",
            "600000");
    return new JdbcStorageProvider()
        .open(
            StorageSettings.defaults(directory).withOptions(options),
            new StorageContext(time, Disk.real()));
  }

  private static void commit(Storage storage, int number) {
    HoldId id = new HoldId(1, number);
    Message message = SampleMessages.indexed(ORDERS, "x".repeat(16_000), "key", "");
    WriteBatch batch =
        WriteBatch.of(
            new Mutation.Hold(id, ORDERS, message, HoldKind.TRANSACTION, 0, Bytes.EMPTY),
            new Mutation.Release(id));
    assertThat(storage.write(batch)).succeedsWithin(TIMEOUT);
  }

  private long number(String query) {
    return administrator.select(query).mapTo(long.class).one();
  }

  /** Returns the table without its bucket number, the definition and the validity of each index. */
  private static Set<String> indexes(String schemaUrl) {
    String query =
        """
        select concat(rtrim(relname, '0123456789'), split_part(pg_get_indexdef(indexrelid), 'USING', 2), indisvalid::text)
        from pg_index join pg_class on oid = indrelid
        where relnamespace = current_schema()::regnamespace and relname <> 'mq_flyway_history'
        """;
    return Jdbi.create(schemaUrl)
        .withHandle(handle -> handle.select(query).mapTo(String.class).set());
  }
}
