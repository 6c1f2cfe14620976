package io.escrowmq.storage.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.intake.IntakeConverter;
import io.escrowmq.storage.jdbc.intake.IntakeConverter.RowCounts;
import io.escrowmq.storage.jdbc.intake.IntakeConverter.StoreFence;
import io.escrowmq.storage.jdbc.intake.IntakeConverter.StoreProgress;
import io.escrowmq.storage.jdbc.intake.IntakeConverter.StoredRow;
import io.escrowmq.storage.jdbc.owners.ApplicationDatabase;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Converts the intakes that earlier releases have created. */
final class IntakeConversionIT {
  private static final String LATEST = "postgresql-intake-2";
  private static final StoreFence NOTHING_STORED = _ -> new StoreProgress("mine", List.of());

  @TempDir private Path directory;
  private String url;
  private String schema;

  /** Row 1 is already a message. Row 2 is not: a replica has given its id to a later row. */
  @ParameterizedTest
  @ValueSource(strings = {LATEST, "h2-intake"})
  void aKillAtAnyPointLosesAndRepeatsNoRow(String release) throws SQLException {
    StoreFence store =
        _ -> new StoreProgress("mine", List.of(new StoredRow(1, 5, 5), new StoredRow(2, 0, 5)));
    int point = 0;
    for (boolean killed = true; killed; point++) {
      create(release, "round" + point);
      execute(
          """
          insert into escrow_intake (topic, body, ordering_key, enqueued_at_ms)
            values ('t', 'stored', 'k', 5), ('t', 'first', 'k', 6), ('t', 'second', 'k', 7)
          """);
      execute(
          """
          insert into escrow_intake_rejected (id, topic, body, ordering_key, enqueued_at_ms, rejected_at_ms, reason)
            values (-1, 't', 'refused', 'k', 4, 4, 'topic t does not exist')
          """);

      killed = isKilledAt(point, store);
      Optional<RowCounts> repeated = convert(store);

      assertThat(killed || repeated.isEmpty()).isTrue();
      assertThat(outbox())
          .as("after a kill at point %s", point)
          .extracting(it -> it.state().replaceFirst(":.*", "") + " " + it.body())
          .containsExactly("rejected refused", "new first", "new second");
      assertThat(
              texts(
                  "select table_name from information_schema.tables where table_schema = '%s'"
                      .formatted(schema)))
          .map(it -> it.toLowerCase(Locale.ROOT))
          .containsExactlyInAnyOrder("escrow_outbox", "escrow_outbox_relay", "escrow_outbox_sent");
    }
    assertThat(point).as("the points between the calls of the database").isGreaterThan(30);
  }

  @Test
  void aRowBecomesTheMessageThatTheNewFunctionWouldSend() throws SQLException {
    create(LATEST, "fields");
    String call =
        """
        select escrowmq_send('t', 'Grüße', 'k1 k2', 'eur', '{"n":1.50,"empty":"","none":null,"text":"a\\nb"}',
          'Köln', '2020-01-01 00:00:00+00')
        """;
    List<String> ids = new ArrayList<>(texts(call));

    assertThat(convert(NOTHING_STORED)).hasValue(new RowCounts(1, 0, 0));
    ids.addAll(texts(call));

    assertThat(outbox()).hasSize(2);
    for (int i = 0; i < 2; i++) {
      assertThat(outbox().get(i).body()).isEqualTo("Grüße");
      assertThat(outbox().get(i).properties())
          .isEqualTo(
              Map.of(
                  "UNIQ_KEY", ids.get(i),
                  "KEYS", "k1 k2",
                  "TAGS", "eur",
                  "__SHARDINGKEY", "Köln",
                  "TIMER_DELIVER_MS", "1577836800000",
                  "n", "1.50",
                  "text", "a\nb",
                  "empty", ""));
    }
    assertThat(texts("select message_id from escrow_outbox order by id")).isEqualTo(ids);
    assertThat(texts("select distinct key_hash from escrow_outbox")).hasSize(1);
    assertThat(
            texts(
                "select description from pg_description join pg_proc on oid = objoid where pronamespace = '%s'::regnamespace"
                    .formatted(schema)))
        .isEmpty();
  }

  @Test
  void theIntakeOfTheFirstReleaseIsFoundOnTheSearchPath() throws SQLException {
    create("postgresql-intake", "first");
    List<String> ids = new ArrayList<>(texts("select escrowmq_send('t', 'before')"));
    String behindPublic = url.replace("currentSchema=", "currentSchema=public,");

    assertThat(
            new ApplicationDatabase(behindPublic, "", "", TableSchema.DEFAULT)
                .convertIntake(NOTHING_STORED))
        .hasValue(new RowCounts(1, 0, 0));

    ids.addAll(texts("select escrowmq_send('t', 'after')"));
    assertThat(texts("select message_id from escrow_outbox order by id")).isEqualTo(ids);
  }

  @Test
  void aRejectedRowWaitsForAnOperatorAndBlocksNoKey() throws SQLException {
    create(LATEST, "rejected");
    execute(
        """
        insert into escrow_intake_rejected (id, topic, body, ordering_key, enqueued_at_ms, rejected_at_ms, reason)
          values (1, 't', 'refused', 'k', 4, 4, 'topic t does not exist');
        select escrowmq_send('t', 'later', ordering_key => 'k')
        """);

    assertThat(convert(NOTHING_STORED)).hasValue(new RowCounts(1, 1, 0));

    assertThat(texts("select reason from escrow_outbox where state = 'rejected:' || key_hash"))
        .containsExactly("waits for an operator: topic t does not exist");
    assertThat(texts("select distinct key_hash from escrow_outbox")).hasSize(2);
  }

  @Test
  void runningSendersKeepTheirRightsAndTheirOrder() throws Exception {
    create(LATEST, "running");
    String role = schema + "_application";
    execute(
        """
        create role %1$s login; grant usage on schema %2$s to %1$s;
        grant insert (topic, body, message_keys, tags, properties, ordering_key, deliver_at_ms) on escrow_intake to %1$s;
        grant select (id, enqueued_at_ms) on escrow_intake to %1$s; grant select on escrow_intake_mover to %1$s;
        create role %1$s_server; grant select, update, delete on escrow_intake to %1$s_server
        """
            .formatted(role, schema));
    List<String> committed = new CopyOnWriteArrayList<>();
    AtomicBoolean stop = new AtomicBoolean();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<List<SQLException>> failures = thread.submit(() -> send(role, committed, stop));
      try {
        await().atMost(Duration.ofMinutes(1)).until(() -> committed.size() > 1_100);
        assertThat(convert(NOTHING_STORED)).isPresent();
        int before = committed.size();
        await().atMost(Duration.ofMinutes(1)).until(() -> committed.size() > before + 10);
      } finally {
        stop.set(true);
      }
      assertThat(failures.get())
          .as("at most one call waits for each of the two transactions")
          .hasSizeLessThan(3)
          .noneMatch(it -> it.getMessage().contains("deadlock"));
    }

    assertThat(texts("select message_id from escrow_outbox order by id")).isEqualTo(committed);
    assertThat(
            texts(
                "select has_table_privilege('%s_server', 'escrow_outbox_relay', 'update')"
                    .formatted(role)))
        .containsExactly("t");
    assertThat(
            texts(
                "select has_column_privilege('%s', 'escrow_outbox', 'id', 'insert')"
                    .formatted(role)))
        .containsExactly("f");
  }

  @Test
  void aSenderMayCallTheRoutinesThatItsDatabaseKeepsFromThePublic() throws SQLException {
    create(LATEST, "closed");
    String role = schema + "_application";
    execute(
        """
        create role %1$s login; grant usage on schema %2$s to %1$s; grant insert on escrow_intake to %1$s;
        create role %1$s_owner login superuser;
        alter default privileges for role %1$s_owner revoke execute on functions from public
        """
            .formatted(role, schema));
    String owner = url.replace("user=postgres", "user=" + role + "_owner");
    assertThat(
            new ApplicationDatabase(owner, "", "", TableSchema.of(schema))
                .convertIntake(NOTHING_STORED))
        .isPresent();

    PostgresServer.execute(
        url.replace("user=postgres", "user=" + role),
        "select escrowmq_send('t', 'x', deliver_at => now())");

    assertThat(outbox()).hasSize(1);
  }

  private List<SQLException> send(String role, List<String> committed, AtomicBoolean stop)
      throws SQLException {
    List<SQLException> failures = new ArrayList<>();
    try (Connection connection =
        DriverManager.getConnection(url.replace("user=postgres", "user=" + role))) {
      while (!stop.get()) {
        try {
          committed.addAll(
              Sql.on(connection).texts("select escrowmq_send('t', 'x', ordering_key => 'k')"));
        } catch (SQLException e) {
          failures.add(e);
        }
      }
    }
    return failures;
  }

  @Test
  void onlyTheOwningStoreCanSayWhichRowsAreMessages() throws SQLException {
    create(LATEST, "owner");
    execute("update escrow_intake_state set store = 'theirs'; select escrowmq_send('t', 'x')");
    assertThatThrownBy(() -> convert(NOTHING_STORED)).hasMessageContaining("its store theirs");

    execute("update escrow_intake_state set store = 'the store in schema mq of this database'");
    StoreFence unused =
        _ -> {
          throw new AssertionError("one commit has stored the messages and deleted their rows");
        };
    assertThat(convert(unused)).hasValue(new RowCounts(1, 0, 0));
  }

  @Test
  void aRowThatCannotBeAMessageIsLeftToAnOperator() throws SQLException {
    create(LATEST, "defect");
    execute("insert into escrow_intake (topic, body, properties) values ('t', 'x', '[1]')");

    assertThatThrownBy(() -> convert(NOTHING_STORED))
        .hasMessageContaining("the row 1 of escrow_intake");
    assertThat(texts("select topic from escrow_intake")).containsExactly("t");
  }

  @Test
  void theRoutinesAloneDoNotReplaceTheFunction() throws SQLException {
    create(LATEST, "routines");

    for (TableSchema target : List.of(TableSchema.DEFAULT, TableSchema.of(schema))) {
      assertThatThrownBy(() -> execute(SqlRoutines.script(DatabaseVendor.POSTGRESQL, target)))
          .hasMessageContaining("convert-intake");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'a.b', 'x'                                             | the name of a topic
          't', repeat('x', 4194305)                              | exceeds 4194304 bytes
          't', 'x', properties => '[1]'                          | must be a JSON object
          't', 'x', properties => '{"a":{}}'                     | the property 'a'
          't', 'x', tags => chr(2)                               | U+0002
          't', 'x', properties => '{"TRAN_MSG":true}'            | half message
          't', 'x', message_keys => repeat('k', 32660)           | exceed 32660 bytes
          't', 'x', properties => '{"TIMER_DELAY_SEC":1.5}'      | whole number
          't', 'x', properties => '{"TIMER_DELAY_SEC":86400000}' | 365 days
          't', 'x', deliver_at => to_timestamp(1798000)          | epoch milliseconds
          't', 'x', deliver_at => now() + interval '366 days'    | 365 days
          """)
  void theFunctionRefusesWhatCanNeverBeSent(String arguments, String problem) throws SQLException {
    create(LATEST, "refusal");
    assertThat(convert(NOTHING_STORED)).isPresent();

    assertThatThrownBy(() -> execute("select escrowmq_send(" + arguments + ")"))
        .hasMessageContaining(problem);
  }

  private void create(String release, String name) throws SQLException {
    boolean h2 = release.startsWith("h2");
    Path store = directory.resolve(name);
    url = h2 ? "jdbc:h2:" + store + ";USER=sa" : PostgresServer.urlFor(store);
    schema = h2 ? "PUBLIC" : PostgresServer.schemaOf(store);
    execute(SchemaManager.read("released/" + release + ".sql").replace("${schema}", schema));
  }

  private Optional<RowCounts> convert(StoreFence store) {
    return new ApplicationDatabase(url, "", "", TableSchema.of(schema)).convertIntake(store);
  }

  /** Ends the session before or after one of the calls that reach the database. */
  private boolean isKilledAt(int point, StoreFence store) throws SQLException {
    AtomicInteger left = new AtomicInteger(point);
    try (Connection connection = DriverManager.getConnection(url)) {
      connection.setAutoCommit(false);
      Connection doomed = killable(Connection.class, connection, left);
      var _ = new IntakeConverter(doomed, schema).convert(store);
      doomed.commit();
      new IntakeConverter(doomed, schema).dropRemains();
      doomed.commit();
      return false;
    } catch (Kill _) {
      return true;
    }
  }

  private static final class Kill extends RuntimeException {}

  private static <T> T killable(Class<T> type, Object target, AtomicInteger left) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              boolean isCall = method.getName().matches("execute.*|commit");
              try {
                passPoint(isCall, left);
                Object result = method.invoke(target, arguments);
                passPoint(isCall, left);
                return result instanceof Statement
                    ? killable(method.getReturnType(), result, left)
                    : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  private static void passPoint(boolean isCall, AtomicInteger left) {
    if (isCall && left.getAndDecrement() == 0) {
      throw new Kill();
    }
  }

  private record OutboxRow(String state, String body, Map<String, String> properties) {}

  private List<OutboxRow> outbox() throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      return Sql.on(connection)
          .query(
              "select state, body, properties from escrow_outbox order by id",
              row ->
                  new OutboxRow(
                      row.getString(1),
                      new String(row.getBytes(2), UTF_8),
                      MessageProperties.parse(new String(row.getBytes(3), UTF_8))));
    }
  }

  private List<String> texts(String query) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      return Sql.on(connection).texts(query);
    }
  }

  private void execute(String script) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(script);
    }
  }
}
