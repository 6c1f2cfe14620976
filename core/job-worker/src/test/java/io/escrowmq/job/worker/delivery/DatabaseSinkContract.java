package io.escrowmq.job.worker.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.sql.Sql;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Delivery to a table, on each supported database. */
abstract class DatabaseSinkContract {
  static final String COLUMNS = "shop STRING, total DECIMAL(20,2), since TIMESTAMP(3)";
  static final String KEYED = COLUMNS + ", PRIMARY KEY (shop) NOT ENFORCED";

  final DeliveryFixture job = new DeliveryFixture();
  JobDestination.Jdbc database;
  Handle handle;

  /** Returns the URL of an empty database or schema. */
  abstract String url(String name);

  @BeforeEach
  void createTables(TestInfo test) {
    database =
        new JobDestination.Jdbc(
            url(test.getTestMethod().orElseThrow().getName().toLowerCase(Locale.ROOT)), null, null);
    handle = Jdbi.open(database.url());
    handle
        .createScript(
            TableSchema.DEFAULT.script(
                DatabaseVendor.valueOf(DatabaseProduct.of(database.url()).name()),
                ApplicationTable.INBOX,
                ApplicationTable.INBOX_CHECKPOINT))
        .execute();
    handle.execute(
        "create table revenue (shop varchar(10) not null, total decimal(20,2), since timestamp(3) null)");
  }

  @AfterEach
  void disconnect() {
    handle.close();
  }

  @Test
  void insertsEachMessageOnce() {
    Received first = message("1", "a'); --", "123456789012345678.91");
    Received second = message("2", "b", "2.00");
    try (DatabaseSink sink = new DatabaseSink(table(COLUMNS), database, TimeSource.system())) {
      sink.deliver(List.of(first, second));
      sink.deliver(List.of(second, message("3", "b", "2.00"), first));
      sink.deliver(List.of(first));
    }
    assertThat(rows()).containsExactly("a'); -- 123456789012345678.91", "b 2.00", "b 2.00");
    assertThat(handle.select("select since from revenue").mapTo(LocalDateTime.class).set())
        .containsExactly(LocalDateTime.parse("2024-01-02T03:04:05.678"));
  }

  @Test
  void aNewEpochInsertsAMessageAgain() {
    for (long epoch : List.of(0L, 7L, 7L)) {
      try (DatabaseSink sink =
          new DatabaseSink(table(COLUMNS, epoch, ""), database, TimeSource.system())) {
        sink.deliver(List.of(message("1", "a", "1.00")));
      }
    }
    assertThat(rows()).containsExactly("a 1.00", "a 1.00");
    assertThat(handle.select("select message_key from escrow_inbox").mapTo(String.class).list())
        .containsExactlyInAnyOrder("1", "7:1");
  }

  @Test
  void aRedeliveryDoesNotUndoAnUpsert() {
    handle.execute("create unique index by_shop on revenue (shop)");
    try (DatabaseSink sink = new DatabaseSink(table(KEYED), database, TimeSource.system())) {
      sink.deliver(List.of(message("1", "a", "null"), message("2", "a", "2.00")));
      sink.deliver(List.of(message("1", "a", "null")));
      assertThatThrownBy(() -> sink.deliver(List.of(job.message(""))))
          .hasMessageContaining("deletions are not delivered");
    }
    assertThat(rows()).containsExactly("a 2.00");
  }

  @Test
  void aBadRowIsRejectedAndAMissingTableIsAnOutage() {
    Received good = message("1", "a", "1.00");
    try (DatabaseSink sink = new DatabaseSink(table(COLUMNS), database, TimeSource.system())) {
      assertFails(sink, true, good, message("2", "longer than ten", "1.00"));
      assertFails(sink, true, good, message("2", "b", "1.001"));
      assertThat(rows()).isEmpty();
      sink.deliver(List.of(good));
      assertFails(sink, true, message("1", "same id", "1.00"));
      assertThat(rows()).containsExactly("a 1.00");
      handle.execute("drop table revenue");
      assertFails(sink, false, message("3", "c", "1.00"));
    }
  }

  @Test
  void theCheckNamesTheMismatch() {
    DatabaseSink.check(table(COLUMNS), database, 0, TimeSource.system());
    assertThatThrownBy(() ->
            DatabaseSink.check(table("total DECIMAL(20,3)"), database, 0, TimeSource.system()))
        .hasMessageContaining("would round");
    assertThatThrownBy(
            () -> DatabaseSink.check(table("town STRING"), database, 0, TimeSource.system()))
        .hasMessageContaining("has no column town");
    assertThatThrownBy(() -> DatabaseSink.check(table(KEYED), database, 0, TimeSource.system()))
        .hasMessageContaining("no primary key");
    assertThatThrownBy(() ->
            DatabaseSink.check(
                table(
                    "shop STRING, total DECIMAL(20,2)",
                    0,
                    "CREATE TABLE sales (shop STRING, n DECIMAL(20,2)); INSERT INTO revenue SELECT shop, MAX(n) FROM sales GROUP BY shop"),
                database,
                0,
                TimeSource.system()))
        .hasMessageContaining("every intermediate result");
    handle.execute("drop table escrow_inbox_checkpoint");
    assertThatThrownBy(() -> DatabaseSink.check(table(COLUMNS), database, 0, TimeSource.system()))
        .hasMessageContaining("ddl recovery");
    handle.execute("drop table escrow_inbox");
    assertThatThrownBy(() -> DatabaseSink.check(table(COLUMNS), database, 0, TimeSource.system()))
        .hasMessageContaining("ddl inbox");
  }

  @Test
  void cleansOnlyItsOwnOldInboxRows() {
    handle.execute(
        "insert into escrow_inbox values ('books-revenue', 'a', 1, null), ('other', 'b', 2, null), ('books-revenue', 'c', 9, null)");
    try (DatabaseSink sink = new DatabaseSink(table(COLUMNS), database, TimeSource.system())) {
      assertThat(sink.cleanInbox(Instant.ofEpochMilli(5))).isFalse();
    }
    assertThat(handle.select("select processed_at_ms from escrow_inbox").mapTo(Long.class).set())
        .containsExactlyInAnyOrder(2L, 9L);
  }

  @Test
  void keepsTheInboxRowsOfMessagesThatAResetWouldDeliverAgain() {
    AtomicLong nowMs = new AtomicLong(Duration.ofDays(100).toMillis());
    TimeSource time =
        new TimeSource() {
          @Override
          public long nowMs() {
            return nowMs.get();
          }

          @Override
          public long nanos() {
            return nowMs.get() * 1_000_000;
          }
        };
    for (int day : List.of(5, 50, 99)) {
      handle.execute(
          "insert into escrow_inbox values ('books-revenue', ?, ?, null)",
          "day " + day,
          Duration.ofDays(day).toMillis());
    }
    try (DatabaseSink sink = new DatabaseSink(table(COLUMNS), database, time)) {
      Function<Supplier<Duration>, Long> rowsAfter =
          oldestAge -> {
            nowMs.addAndGet(Duration.ofHours(2).toMillis());
            sink.cleanInboxIfDue(oldestAge);
            return handle.select("select count(*) from escrow_inbox").mapTo(Long.class).one();
          };

      assertThat(
              rowsAfter.apply(() -> {
                throw new IllegalStateException("a broker is down");
              }))
          .isEqualTo(3);
      assertThat(rowsAfter.apply(() -> Duration.ofDays(90))).isEqualTo(2);
      assertThat(rowsAfter.apply(() -> Duration.ZERO)).as("seven days stay").isEqualTo(1);
    }
  }

  @Test
  void theNewestMessageOfAKeyWinsInAnyOrderAndAfterARestart() throws Exception {
    handle.execute("create unique index by_shop on revenue (shop)");
    DeliveredTable table = job.apply(KEYED, "");
    Received oldest = job.message("{'shop':'s0','total':-1}");
    List<Received> messages = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      messages.add(job.message("{'shop':'s%s','total':%s}".formatted(i % 3, i)));
    }
    long seed = Long.getLong("escrowmq.seed", 1);
    System.out.println("seed " + seed);
    Collections.shuffle(messages, new Random(seed));
    try (DatabaseSink sink = sink(table);
        ExecutorService queues = Executors.newFixedThreadPool(4)) {
      for (Future<?> batch :
          messages.stream()
              .gather(Gatherers.windowFixed(5))
              .map(it -> queues.submit(() -> sink.deliver(it)))
              .toList()) {
        batch.get();
      }
      sink.cleanInbox(Instant.parse("9999-01-01T00:00:00Z"));
    }
    try (DatabaseSink sink = sink(table)) {
      sink.deliver(List.of(oldest));
    }
    assertThat(rows()).containsExactly("s0 57.00", "s1 58.00", "s2 59.00");
    try (DatabaseSink afterReset = sink(table(KEYED, 7, ""))) {
      afterReset.deliver(List.of(oldest));
    }
    assertThat(rows()).contains("s0 -1.00");
    assertThat(
            handle
                .select(
                    "select message_key from escrow_inbox where consumer_group = 'books-revenue/keys' and content_hash like '7:ru %'")
                .mapTo(String.class)
                .list())
        .containsExactly("004d0a6dfa666b3b8c36758cc50198fc");
  }

  @Test
  void paddingDoesNotMakeAnotherKey() {
    assertSameKey("char(3)", "a ", "a");
  }

  /** Asserts that the newest message wins among two spellings of a key. */
  void assertSameKey(String type, String one, String other) {
    handle.execute("drop table revenue");
    handle.execute("create table revenue (k " + type + " primary key, n int)");
    try (DatabaseSink sink = sink(job.apply("k STRING, n INT, PRIMARY KEY (k) NOT ENFORCED", ""))) {
      sink.deliver(List.of(job.message("{'k':'" + other + "','n':0}")));
      Received older = job.message("{'k':'" + other + "','n':1}");
      sink.deliver(List.of(job.message("{'k':'" + one + "','n':2}")));
      sink.deliver(List.of(older));
    }
    assertThat(handle.select("select n from revenue").mapTo(Integer.class).list())
        .containsExactly(2);
  }

  @Test
  void anotherUniqueIndexDoesNotReplaceTheRowOfAnotherKey() {
    handle.execute("create unique index by_shop on revenue (shop, since)");
    handle.execute("create unique index by_total on revenue (total)");
    try (DatabaseSink sink =
        sink(job.apply(COLUMNS + ", PRIMARY KEY (shop, since) NOT ENFORCED", ""))) {
      sink.deliver(List.of(message("1", "a", "1.00")));
      assertFails(sink, true, message("2", "b", "1.00"), message("3", "b", "2.00"));
    }
    assertThat(rows()).containsExactly("a 1.00");
  }

  @Test
  void waitingResultsReachARenamedColumnButNotAReplacedOne() {
    job.apply("shop STRING, amt INT, gone INT", "k, x, y");
    Received waiting = job.result("{'shop':'a','amt':20,'gone':1}");
    try (DatabaseSink sink = sink(job.apply("shop STRING, total DECIMAL(20,2)", "k, x"))) {
      sink.deliver(List.of(waiting, job.result("{'shop':'b','total':1.50}")));
    }
    assertThat(rows()).containsExactly("a 20.00", "b 1.50");
    handle.execute("alter table revenue rename column total to tax");
    DeliveredTable replaced = job.apply("shop STRING, tax INT", "k, x * 2");
    assertThatThrownBy(() -> DatabaseSink.check(replaced, database, 0, TimeSource.system()))
        .hasMessageContainingAll("undelivered results", "no column total");
    DatabaseSink.check(replaced, database, Long.MAX_VALUE, TimeSource.system());
  }

  @Test
  void onlySafePairsOfTypesAreAccepted() {
    assertTypes(
        "TIMESTAMP(3)",
        "'2025-07-14T22:00:00.001Z'",
        "timestamp(3);timestamp(6)",
        "date;timestamp(0);time;varchar(40)");
    assertTypes(
        "STRING",
        "'abc'",
        "text;varchar(5);char(3)",
        "decimal(12,2);int;timestamp(3);date;boolean");
    assertTypes("DOUBLE", "10.5", "double precision", "int;decimal(30,10);float4");
    assertTypes(
        "BIGINT", "7", "bigint;int;smallint;decimal(20,2);varchar(20)", "double precision;date");
    assertTypes("DATE", "'2025-07-15'", "date;timestamp(0)", "int");
    assertTypes("BOOLEAN", "true", "boolean", "varchar(5)");
    assertTypes("ARRAY<INT>", "[1]", "text", "int");
  }

  /** Tries a script's type with database types, which semicolons separate. */
  void assertTypes(String type, String json, String safe, String lossy) {
    try (DatabaseSink sink = sink(job.apply("v " + type, ""))) {
      for (String column : (safe + ";" + lossy).split(";", -1)) {
        handle.execute("drop table revenue");
        handle.execute("create table revenue (v " + column + ")");
        List<Received> message = List.of(job.message("{'v':" + json + "}"));
        if (List.of(safe.split(";", -1)).contains(column)) {
          sink.deliver(message);
        } else {
          assertThatThrownBy(() -> sink.deliver(message), "%s into %s", type, column)
              .hasMessageContaining("would round");
        }
      }
    }
  }

  @Test
  void aStoredJobWithALossyPairRunsOnWithADefect() {
    String script = DeliveryFixture.script("shop STRING, total DOUBLE", "", "");
    try (DatabaseSink sink = sink(job.storeUnchecked(script))) {
      sink.deliver(List.of(message("1", "a", "1.5")));
      assertThat(sink.defects()).singleElement().asString().contains("values of DOUBLE");
    }
    assertThat(rows()).containsExactly("a 1.50");
    assertThatThrownBy(
            () -> DatabaseSink.check(job.apply(script, 0), database, 0, TimeSource.system()))
        .hasMessageContaining("values of DOUBLE");
  }

  /**
   * The first statement makes new sessions read-only; the second one ends that and changes other
   * defaults.
   */
  void assertResumesAfter(String readOnly, String writable) {
    handle.execute("create unique index by_shop on revenue (shop)");
    try (DatabaseSink sink = sink(table(KEYED))) {
      handle.execute(readOnly);
      try {
        assertFails(sink, false, message("1", "a", "1.00"));
      } finally {
        handle.execute(writable);
      }
      sink.deliver(List.of(message("1", "a", "1.00"), message("2", "b", "1.00")));
      sink.deliver(List.of(message("3", "a", "2.00"), message("4", "b", "2.00")));
      assertFails(sink, true, message("5", "longer than ten", "1.00"));
    }
    assertThat(rows()).containsExactly("a 2.00", "b 2.00");
  }

  DatabaseSink sink(DeliveredTable table) {
    return new DatabaseSink(table, database, TimeSource.system());
  }

  static void assertFails(DatabaseSink sink, boolean rejection, Received... messages) {
    assertThatThrownBy(() -> sink.deliver(List.of(messages)))
        .isInstanceOfSatisfying(
            DeliveryException.class,
            e -> assertThat(e.isRejection()).as("%s", e).isEqualTo(rejection));
  }

  List<String> rows() {
    return handle
        .select("select concat(shop, ' ', total) from revenue order by 1")
        .mapTo(String.class)
        .list();
  }

  static DeliveredTable table(String columns) {
    return table(columns, 0, "");
  }

  private static DeliveredTable table(String columns, long epoch, String queries) {
    return new DeliveredTable(
        "books",
        new JobDelivery("revenue", "revenue", "ledger", "", "", epoch),
        Sql.compile(
            "books",
            "CREATE TABLE revenue (" + columns + ") WITH ('deliver-to' = 'ledger');" + queries,
            List.of()));
  }

  static Received message(String id, String shop, String total) {
    return Received.of(
        Wire.with(
            Outgoing.to(
                "revenue",
                "{\"shop\":\"%s\",\"total\":%s,\"since\":\"2024-01-02T03:04:05.678Z\"}"
                    .formatted(shop, total)),
            "UNIQ_KEY",
            id),
        1);
  }
}
