package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The limits, locks, settings and log-in of MySQL, which the contract kit does not cover. */
@Tag("mysql")
class MySqlStorageIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);

  /** The query of the manual. */
  private static final String OWNER =
      "select is_used_lock(concat('escrowmq-', left(sha2(database(), 256), 40)))";

  @TempDir Path directory;

  @Test
  void aKilledSessionIsReplacedWithoutAnError() {
    try (Storage storage = open()) {
      for (int i = 0; i < 5; i++) {
        assertThat(append(storage, "m" + i)).isEqualTo(i);
        execute("kill " + query(OWNER));
      }
      assertThat(append(storage, "last")).isEqualTo(5);
      assertThat(storage.maintenance().health().writable()).isTrue();
    }
  }

  @Test
  void aSecondServerIsRefusedUntilTheFirstIsGone() {
    try (Storage first = open()) {
      append(first, "m");
      assertThatThrownBy(() -> open(Map.of("own-timeout-ms", "0")))
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining("open in another server");
    }
    open(Map.of("own-timeout-ms", "0")).close();
  }

  @Test
  void aServerThatLostTheStoreWritesNothing() {
    try (Storage storage = open()) {
      append(storage, "mine");
      execute(
          "insert into mq_group select group_no + 1, epoch + 1, last_position + 100, last_version,"
              + " last_queue_id, store_ms, visible_messages, visible_bytes, holds from mq_group"
              + " order by group_no desc limit 1");
      assertThatThrownBy(() -> append(storage, "stale")).hasMessageContaining("another server");
      assertThat(query("select count(*) from mq_message")).isEqualTo("1");
    }
  }

  /** The database ends the session of a writer that is silent for 15 s. */
  @Test
  void anIdleServerKeepsItsSession() {
    try (Storage storage = open()) {
      String session = query(OWNER);
      Awaitility.await()
          .pollInterval(Duration.ofSeconds(1))
          .during(Duration.ofSeconds(17))
          .atMost(Duration.ofMinutes(1))
          .until(() -> session.equals(query(OWNER)));
      assertThat(append(storage, "m")).isZero();
    }
  }

  @Test
  void namesAreComparedWithCaseAndTrailingBlanks() {
    try (Storage storage = open()) {
      for (String topic : List.of("orders", "Orders", "orders ", "\u00F6rders", "o\u0308rders")) {
        QueueId queue = new QueueId(topic, 0);
        Mutation append = new Mutation.Append(queue, SampleMessages.message(queue, topic));
        assertThat(written(storage, List.of(append)).outcome(0).queueOffset()).isZero();
      }
      written(storage, List.of(new Mutation.Put("kit", Bytes.utf8("k"), Bytes.utf8("1"))));
      assertThat(storage.tables().get("kit", Bytes.utf8("K"))).isEmpty();
      assertThat(storage.tables().get("kit", Bytes.utf8("k "))).isEmpty();
    }
    try (Storage storage = open()) {
      assertThat(storage.log().bounds(new QueueId("orders ", 0)).max()).isEqualTo(1);
    }
  }

  @Test
  void eachOfManyHoldsInOneBatchGetsItsOwnValues() {
    int count = 2_501;
    List<Mutation> holds = new ArrayList<>();
    List<Mutation> releases = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      HoldId id = new HoldId(-i, i);
      holds.add(
          new Mutation.Hold(
              id,
              QUEUE,
              SampleMessages.message(QUEUE, "m" + i),
              HoldKind.TRANSACTION,
              i,
              Bytes.utf8("a")));
      releases.add(new Mutation.Release(id));
    }
    try (Storage storage = open()) {
      written(storage, holds);
      assertThat(written(storage, releases).outcomes())
          .extracting(Outcome::queueOffset)
          .hasSize(count)
          .doesNotHaveDuplicates();
      assertThat(storage.maintenance().statistics()).containsEntry("holds", 0L);
      assertThat(
              query(
                  "select count(*) from mq_messages where topic = 'orders' and"
                      + " convert(body using utf8mb4) = concat('m', queue_offset)"))
          .isEqualTo(Integer.toString(count));
    }
  }

  @Test
  void batchesOfEverySizeShareFewPreparedStatements() {
    String prepared =
        "select variable_value from performance_schema.global_status"
            + " where variable_name = 'Prepared_stmt_count'";
    String url = MySqlServer.adminUrlFor(directory) + "&allowMultiQueries=false";
    try (Storage storage = open(Map.of("url", url))) {
      int before = Integer.parseInt(query(prepared));
      List<Mutation> batch = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        batch.add(new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, "m")));
        written(storage, batch);
      }
      assertThat(Integer.parseInt(query(prepared)) - before).isLessThan(40);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "allowMultiQueries=true",
    "allowMultiQueries=false",
    "sessionVariables=sql_mode='NO_BACKSLASH_ESCAPES'",
    "sessionVariables=collation_connection=utf8_general_ci"
  })
  void everyByteIsKeptWithAnyUrlParameter(String parameter) {
    byte[] body = new byte[512];
    for (int i = 0; i < body.length; i++) {
      body[i] = (byte) (i % 2 == 0 ? i / 2 : '\'');
    }
    Message message =
        SampleMessages.builder(QUEUE, "")
            .body(body)
            .propertiesText("KEYS\u0001\\';?\"{x}\uD83D\uDE00\u0002")
            .build();
    HoldId id = new HoldId(0x275c, 0x5c27);
    String url = MySqlServer.adminUrlFor(directory) + "&" + parameter;
    try (Storage storage = open(Map.of("url", url, "tail-cache-bytes", "0"))) {
      written(
          storage,
          List.of(new Mutation.Hold(id, QUEUE, message, HoldKind.DELAY, 1, Bytes.wrap(body))));
      long position = written(storage, List.of(new Mutation.Release(id))).outcome(0).position();

      assertThat(storage.log().at(position)).map(SampleMessages::unstamped).contains(message);
    }
  }

  @Test
  void packetsStayBelowTheDatabasesLimit() {
    execute("set global max_allowed_packet = 1048576");
    try (Storage storage = open()) {
      assertThat(storage.maintenance().health().state()).isEqualTo(StorageHealth.State.DEGRADED);
      assertThat(storage.maintenance().health().reason()).contains("max_allowed_packet");
      List<Mutation> large = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        large.add(new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, 900_000)));
      }
      assertThat(written(storage, large).applied()).isTrue();
      Mutation tooLarge = new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, 2_000_000));
      assertThatThrownBy(() -> written(storage, List.of(tooLarge)))
          .hasCauseInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("raise max_allowed_packet");
      assertThat(append(storage, "small")).isEqualTo(10);
    } finally {
      execute("set global max_allowed_packet = 67108864");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "set global innodb_flush_log_at_trx_commit = 2, set persist innodb_flush_log_at_trx_commit = 1",
    "set global sync_binlog = 0, set persist sync_binlog = 1",
    "alter instance disable innodb redo_log, alter instance enable innodb redo_log"
  })
  void aDatabaseThatCanLoseCommitsIsReportedWithARemedyThatWorks(String cause, String remedy) {
    execute(cause);
    try (Storage storage = open()) {
      assertThat(storage.maintenance().health().state()).isEqualTo(StorageHealth.State.DEGRADED);
      assertThat(storage.maintenance().health().reason()).contains(remedy);
    } finally {
      execute(remedy);
    }
    try (Storage storage = open()) {
      assertThat(storage.maintenance().health().state()).isEqualTo(StorageHealth.State.UP);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "set global binlog_format = STATEMENT | binlog_format = STATEMENT | set global binlog_format = 'ROW'",
        "set global read_only = on | read_only = ON | set global read_only = off",
        "install plugin group_replication soname 'group_replication.so'; set global group_replication_single_primary_mode = off | several primaries | uninstall plugin group_replication"
      })
  void anUnsafeDatabaseIsRefusedBeforeAnythingIsWritten(String cause, String reason, String undo) {
    // The administrator could write despite read_only.
    String url = MySqlServer.adminUrlFor(directory);
    MariaDbServer.execute(url, cause);
    try {
      assertThatThrownBy(() -> open(Map.of("url", url, "own-timeout-ms", "0")))
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining(reason);
    } finally {
      MariaDbServer.execute(url, undo);
    }
    assertThat(
            query("select count(*) from information_schema.tables where table_schema = database()"))
        .isEqualTo("0");
  }

  @Test
  void aPrimaryThatBecomesReadOnlyIsUsedAgainWhenItTakesWrites() {
    String admin = MySqlServer.adminUrlFor(directory);
    try (Storage storage = open()) {
      append(storage, "before");
      MariaDbServer.execute(admin, "set global super_read_only = on");
      try {
        assertThatThrownBy(() -> append(storage, "refused"))
            .hasMessageContaining("nothing was written");
        assertThat(storage.maintenance().health().reason()).contains("super_read_only");
      } finally {
        MariaDbServer.execute(admin, "set global read_only = off");
      }
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> storage.maintenance().health().writable());
      assertThat(append(storage, "after")).isEqualTo(1);
    }
  }

  @Test
  void aUrlWithoutParametersUsesTlsIfTheServerHasIt() {
    execute("create user secure identified by 'p' require ssl; grant all on *.* to secure");
    try (Storage storage = open(Map.of("url", bareUrl(), "username", "secure", "password", "p"))) {
      assertThat(append(storage, "m")).isZero();
    }
  }

  @Test
  void aParameterWithoutEffectIsRefused() {
    assertThatThrownBy(
            () -> open(Map.of("url", bareUrl() + "?maxReconnects=3&" + DevMySql.CREDENTIALS)))
        .hasMessageContaining("maxReconnects is not supported");
  }

  @Test
  void aUrlIsReadAsByMySqlsOwnDriver() {
    execute("create user encoded identified by 'a&b' require ssl; grant all on *.* to encoded");
    String query = "?useSSL=true&verifyServerCertificate=false&user=encoded&password=a%26b";
    try (Storage storage = open(Map.of("url", bareUrl() + query))) {
      assertThat(append(storage, "m")).isZero();
    }
  }

  @Test
  void aServerWithoutTlsIsReachedAndAReplicaIsSkipped() {
    try (DevMySql other = DevMySql.start("--tls-version=")) {
      String database = PostgresServer.schemaOf(directory);
      String preferred = other.url(database).replace("&useSSL=false", "");
      Path elsewhere = directory.resolve("other");
      open(elsewhere, Map.of("url", preferred)).close();
      assertThatThrownBy(() ->
              open(
                  elsewhere, Map.of("url", preferred + "&sslMode=REQUIRED", "own-timeout-ms", "0")))
          .hasMessageContaining("ssl not enabled");

      other.execute("set global read_only = on");
      String both = MySqlServer.urlFor(directory).replace("://", "://" + other.address() + ",");
      try (Storage storage = open(Map.of("url", both))) {
        assertThat(append(storage, "m")).isZero();
      }
      assertThat(query("select count(*) from mq_message")).isEqualTo("1");
    }
  }

  @Test
  void aLogInThatCannotProtectThePasswordNamesTheRemedy() {
    // Empties the cache with which MySQL accepts a user who has logged in before.
    execute("flush privileges");
    assertThatThrownBy(
            () -> open(Map.of("url", bareUrl() + "?useSSL=false&" + DevMySql.CREDENTIALS)))
        .hasMessageContainingAll("caching_sha2_password", "sslMode=REQUIRED");
  }

  @ParameterizedTest
  @CsvSource({"useSSL=true", "sslMode=VERIFY_CA"})
  void aCertificateThatIsNotTrustedIsRefusedWithARemedy(String parameter) {
    String url = bareUrl() + "?" + parameter + "&" + DevMySql.CREDENTIALS;
    assertThatThrownBy(() -> open(Map.of("url", url, "own-timeout-ms", "0")))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContainingAll("certificate", "sslMode=REQUIRED");
  }

  @Test
  void tablesThatAnAdministratorMadeNeedOnlyFourPrivileges() {
    assertThatThrownBy(() -> open(Map.of("schema", "validate")))
        .isInstanceOfSatisfying(
            StorageException.Unavailable.class,
            e -> assertThat(e.remedy()).contains("./mq storage ddl --vendor mysql"));
    execute(SchemaManager.script("mysql"));
    execute(
        "create user small identified by 'p'; grant select, insert, update, delete on * to small");
    try (Storage storage =
        open(
            Map.of("url", bareUrl(), "username", "small", "password", "p", "schema", "validate"))) {
      assertThat(append(storage, "m")).isZero();
    }
  }

  @Test
  void theJournalOfAnApplicationIsChecked() throws SQLException {
    execute("create table escrow_tx (tx_id varchar(64) primary key, state char(1) not null)");
    execute("insert into escrow_tx values ('done', 'C')");
    JournalCheck.JournalLocation location =
        new JournalCheck.JournalLocation(
            bareUrl(), "mq", "mq&password", "escrow_tx", "tx_id", "state");
    try (JournalCheck check = new JournalCheck(location)) {
      assertThat(check.settle("done")).contains(JournalCheck.Verdict.COMMITTED);
      assertThat(check.settle("never")).contains(JournalCheck.Verdict.ROLLED_BACK);
      assertThatThrownBy(() -> check.settle("DONE")).hasMessageContaining("utf8mb4_0900_bin");
    }
  }

  private String bareUrl() {
    return MySqlServer.urlFor(directory).replaceFirst("\\?.*", "");
  }

  private void execute(String script) {
    MySqlServer.execute(directory, script);
  }

  private String query(String select) {
    try (Handle handle =
        Jdbi.open(MySqlServer.shared().adminUrl(PostgresServer.schemaOf(directory)))) {
      return handle.select(select).mapTo(String.class).one();
    }
  }

  private Storage open() {
    return open(Map.of());
  }

  private Storage open(Map<String, String> more) {
    return open(directory, more);
  }

  private Storage open(Path data, Map<String, String> more) {
    Map<String, String> options = new HashMap<>(DatabaseEngine.mySql().options(directory));
    options.putAll(more);
    return new JdbcStorageProvider()
        .open(StorageSettings.defaults(data).withOptions(options), StorageContext.system());
  }

  private static long append(Storage storage, String text) {
    Mutation append = new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, text));
    return written(storage, List.of(append)).outcome(0).queueOffset();
  }

  private static WriteReceipt written(Storage storage, List<Mutation> mutations) {
    return storage
        .write(WriteBatch.of(mutations.toArray(Mutation[]::new)))
        .toCompletableFuture()
        .join();
  }
}
