package io.escrowmq.tables;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.ReusedKeyException;
import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.saga.JavaDebitStep;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The rules of the outbox, the inbox and the saga fence: in Java, in SQL, and with a change between
 * the two.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class SqlRoutinesContract {
  private static final JsonMapper JSON = new JsonMapper();
  private static final long SEED = Long.getLong("escrowmq.seed", 1);
  private static final String MESSAGE = json("{'uniqueId':'A','body':'x'}");
  private static final String REFUSAL = "a \"negative\" amount";

  private String url;
  private SqlSession sql;

  enum Form {
    JAVA,
    SQL
  }

  /** Returns the URL of an empty schema, for a user who can create tables and routines. */
  protected abstract String newSchema(Path name);

  @BeforeAll
  void install(@TempDir Path name) throws SQLException {
    url = newSchema(name);
    sql = SqlSession.open(url);
    DatabaseVendor vendor = DatabaseVendor.of(sql.connection());
    TableSchema schema =
        TableSchema.of(
            vendor == DatabaseVendor.POSTGRESQL
                ? sql.connection().getSchema()
                : sql.connection().getCatalog());
    List<String> script = new ArrayList<>(List.of("create table effect (name varchar(40))"));
    for (ApplicationTable table : ApplicationTable.values()) {
      script.addAll(schema.statements(vendor, table));
    }
    script.addAll(SqlRoutines.statements(vendor, TableSchema.DEFAULT));
    script.addAll(
        SqlRoutines.statements(vendor, schema)); // replaces the routines, as an upgrade does
    try (Statement statement = sql.connection().createStatement()) {
      for (String ddl : script) {
        statement.execute(ddl);
      }
    }
    sql.commit();
  }

  @AfterEach
  void emptyTables() throws SQLException {
    sql.connection().setAutoCommit(false);
    sql.rollback();
    for (String table : List.of("effect", "escrow_inbox", "escrow_step", "escrow_outbox")) {
      sql.run("delete from " + table);
    }
    sql.commit();
  }

  @AfterAll
  void close() throws SQLException {
    sql.close();
  }

  @Test
  void aSendWritesTheSameRowAsJava() throws SQLException {
    Random random = new Random(SEED);
    for (int i = 0; i < 30; i++) {
      String text = i + awkwardText(random).replaceAll("\\p{Cc}", "");
      byte[] body = new byte[i];
      random.nextBytes(body);
      String time = List.of("2026-02-03T04:05:06.789999-03:30", "2026-02-03T04:05:06Z").get(i % 2);
      Outgoing message =
          Outgoing.to("t", body)
              .tag(text)
              .key("a")
              .key("7")
              .orderedBy(text)
              .property(text, text)
              .property("tags", "true")
              .deliverAt(Instant.parse(time));
      Map<String, Object> options =
          Map.of(
              "tag",
              text,
              "keys",
              List.of("a", 7),
              "orderingKey",
              text,
              "properties",
              Map.of(text, text, "tags", true),
              "deliverAt",
              time);

      List<Object> expected = takeRow(OutboxTable.create().send(sql.connection(), message));

      assertThat(
              takeRow(
                  sql.call("escrow_send", "t", body, JSON.writeValueAsString(options)).getFirst()))
          .as("seed %s", SEED)
          .isEqualTo(expected);
    }
  }

  /** Where MD5 is computed in SQL, the lengths cover every padding of one to three blocks. */
  @Test
  void theKeyHashEqualsJavasForEveryLength() throws SQLException {
    for (int length = 1; length <= 130; length++) {
      String key = "ü".repeat(length / 2) + "k".repeat(length % 2);
      OutboxTable.create().send(sql.connection(), Outgoing.to("t", new byte[0]).orderedBy(key));
      sql.call("escrow_send", "t", "", json("{'orderingKey':'" + key + "'}"));
    }
    assertThat(sql.run("select count(*) from escrow_outbox group by key_hash"))
        .hasSize(130)
        .containsOnly("2");
  }

  private List<Object> takeRow(String id) throws SQLException {
    String body = sql.isPostgres() ? "encode(body, 'hex')" : "hex(body)";
    List<String> row =
        sql.take(
            "message_id, properties, state, topic, key_hash, body_bytes, " + body, "escrow_outbox");
    Map<String, String> properties = PropertyCodec.all(row.get(1));
    assertThat(properties.remove(PropertyCodec.ID))
        .isEqualTo(id)
        .isEqualTo(row.getFirst())
        .matches("[0-9A-F]{32}");
    return List.of(properties, row.subList(2, row.size()));
  }

  @Test
  void aSendBelongsToItsTransaction() throws SQLException {
    sql.call("escrow_send", "t", "rolled back", null);
    sql.rollback();
    sql.call(
        "escrow_send",
        "t",
        "ü\\x",
        json("{'priority':3,'delayMs':60000,'orderingKey':null,'keys':[]}"));

    List<String> row =
        sql.take("body, key_hash = nonce, created_at_ms, properties", "escrow_outbox");
    Map<String, String> properties = PropertyCodec.all(row.getLast());
    assertThat(row).hasSize(4).startsWith("ü\\x", "1");
    assertThat(properties).hasSize(3).containsEntry(PropertyCodec.PRIORITY, "3");
    assertThat(
            Long.parseLong(properties.get(PropertyCodec.DELIVER_AT)) - Long.parseLong(row.get(2)))
        .isBetween(1L, 60_000L);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          []                                  | JSON object
          {'orderingkey':'k'}                 | unknown option orderingkey
          {'orderingKey':''}                  | non-empty
          {'tag':'a\\u0002'}                  | control characters
          {'keys':'a'}                        | JSON array
          {'keys':['a b']}                    | spaces
          {'properties':[]}                   | JSON object
          {'properties':{'a':{}}}             | the property a
          {'priority':-1}                     | whole number
          {'priority':1,'orderingKey':'k'}    | excludes
          {'delayMs':1,'deliverAt':1}         | excludes
          {'delayMs':1.5}                     | whole number
          {'delayMs':31536000001}             | 365 days
          {'deliverAt':1800000000}            | epoch milliseconds
          {'deliverAt':'2026-02-03T04:05:06'} | with an offset
          """)
  void invalidOptionsAreRefused(String options, String problem) throws SQLException {
    assertRefused(problem, () -> sql.call("escrow_send", "t", "x", json(options)));
  }

  @Test
  void invalidArgumentsAreRefused() throws SQLException {
    for (String topic : Arrays.asList(null, "", "a.b", "a\n", "%DLQ%g", "t".repeat(128))) {
      assertRefused("name of a topic", () -> sql.call("escrow_send", topic, "x", null));
    }
    assertRefused("body is null", () -> sql.call("escrow_send", "t", null, null));
    assertRefused("4194304", () -> sql.call("escrow_send", "t", "x".repeat((4 << 20) + 1), null));
    assertRefused(
        "32500",
        () -> sql.call("escrow_send", "t", "x", json("{'tag':'" + "ü".repeat(16_250) + "'}")));
    assertRefused("uniqueId", () -> sql.call("escrow_inbox_begin", "g", json("{'body':'x'}")));
    assertRefused(
        "unchanged", () -> sql.call("escrow_inbox_begin", "g", json("{'uniqueId':'A','body':{}}")));
    assertRefused("255", () -> sql.call("escrow_inbox_begin_key", "g", "k".repeat(256), null));
    assertRefused("not the command", () -> sql.call("escrow_step_begin", json("{'body':'{}'}")));
    assertRefused("the age", () -> sql.call("escrow_inbox_clean", "g", -1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"RESERVED_PREFIXES", "PROTOCOL_NAMES", "SERVER_NAMES"})
  void theReservedPropertiesOfJavaAreRefused(String list) throws Exception {
    Field names = PropertyCodec.class.getDeclaredField(list);
    names.setAccessible(true);
    for (Object name : (Collection<?>) names.get(null)) {
      assertRefused(
          "reserved",
          () -> sql.call("escrow_send", "t", "x", json("{'properties':{'" + name + "':'1'}}")));
    }
  }

  @Test
  void aCancellationFollowsItsStartAndJoinsTheTransaction() throws SQLException {
    sql.call("escrow_saga_cancel", "s", "k", "rolled back");
    sql.rollback();
    sql.call("escrow_saga_start", "s", "k", json("[{'name':'a','command':1}]"));
    sql.call("escrow_saga_cancel", "s", "k", "\"no\n");

    List<String> rows = sql.take("key_hash, body", "escrow_outbox");
    assertThat(rows).hasSize(4).contains(json("{'saga':'s','key':'k','cancel':'\\'no\\n'}"));
    assertThat(rows.get(2)).isEqualTo(rows.get(0));
    assertRefused("needs a reason", () -> sql.call("escrow_saga_cancel", "s", "k", " "));
    assertRefused("needs a reason", () -> sql.call("escrow_saga_cancel", "s", "k", null));
    assertRefused("500 bytes", () -> sql.call("escrow_saga_cancel", "s", "k", "ü".repeat(251)));
    assertRefused("the key", () -> sql.call("escrow_saga_cancel", "s", "", "no"));
  }

  @Test
  void aSagaStartKeepsItsCommandsVerbatim() throws SQLException {
    String steps =
        json(
            "[{'name':'a','command':0.12345678901234567890123,'withinMs':1000},{'name':'b','command':null,'pivot':true}]");
    sql.call("escrow_saga_start", "s", "\"k", steps);

    assertThat(sql.take("topic, body", "escrow_outbox"))
        .containsExactly("EMQ_SAGA", json("{'saga':'s','key':'\\'k','steps':" + steps + "}"));
    assertRefused("1 to 64", () -> sql.call("escrow_saga_start", "s", "k", "[]"));
    assertRefused("the key", () -> sql.call("escrow_saga_start", "s", null, steps));
    assertRefused(
        "own name", () -> sql.call("escrow_saga_start", "s", "k", steps.replace('b', 'a')));
    assertRefused(
        "optionally",
        () -> sql.call("escrow_saga_start", "s", "k", steps.replace("pivot", "last")));
    assertRefused(
        "withinMs", () -> sql.call("escrow_saga_start", "s", "k", steps.replace("1000", "30")));
  }

  @ParameterizedTest
  @CsvSource({"JAVA,JAVA", "JAVA,SQL", "SQL,JAVA", "SQL,SQL"})
  void aMessageIsNewOnceForEachGroup(Form first, Form second) throws SQLException {
    Random random = new Random(SEED);
    for (int i = 0; i < 60; i++) {
      String key = List.of("ü", "Ü", "ü ").get(i % 3).repeat(1 + i / 3);
      byte[] body = i == 0 ? new byte[0] : awkwardText(random).getBytes(UTF_8);
      if (i % 5 == 0) {
        random.nextBytes(body);
      }
      assertThat(
              List.of(
                  receive(sql, first, "g", key, body),
                  receive(sql, second, "g", key, body),
                  receive(sql, second, "G", key, body)))
          .as("seed %s", SEED)
          .containsExactly(true, false, true);
    }
    assertThatThrownBy(() -> receive(sql, second, "g", "ü", new byte[1]))
        .matches(e -> e instanceof ReusedKeyException || e.getMessage().contains("other content"));
    sql.rollback();

    String sagaEnd = "F0DE5A6A" + "0".repeat(24);
    assertThat(receive(sql, first, "g", "ü", new byte[0])).as("after a rollback").isTrue();
    assertThat(receive(sql, first, "g", sagaEnd, new byte[1])).isTrue();
    assertThat(receive(sql, second, "g", sagaEnd, new byte[2])).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        Connection.TRANSACTION_READ_COMMITTED,
        Connection.TRANSACTION_REPEATABLE_READ,
        Connection.TRANSACTION_SERIALIZABLE
      })
  void aReplaySendsTheIdsThatJavaDerives(int isolation) throws SQLException {
    String key = "ü😀 ";
    try (SqlSession session = SqlSession.open(url)) {
      session.connection().setTransactionIsolation(isolation);
      for (int run = 0; run < 2; run++) {
        session.call("escrow_inbox_begin", "g", delivery(key, new byte[1]));
        for (String topic : List.of("a-b", "A-b", "a-b")) {
          session.call("escrow_send", topic, "x", null);
        }
        session.call("escrow_saga_start", "s", "k", json("[{'name':'a','command':1}]"));
        session.call("escrow_inbox_finish", true);
        session.commit();

        assertThat(sql.take("message_id", "escrow_outbox"))
            .containsExactlyInAnyOrder(
                DerivedIds.of("g", "", key, "a-b", 0), DerivedIds.of("g", "", key, "A-b", 0),
                DerivedIds.of("g", "", key, "a-b", 1), DerivedIds.of("g", "", key, "EMQ_SAGA", 0));
        assertThat(sql.take("message_key", "escrow_inbox")).containsExactly(key);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"undo,UNDO", "confirm,CONFIRM"})
  void aStepSendsTheIdsThatJavaDerives(String followUp, String purpose) throws SQLException {
    for (String action : List.of("do", followUp)) {
      sql.call("escrow_step_begin", command(1, action));
      send();
      sql.call("escrow_step_finish_reserved", command(1, action), action, null);
      sql.commit();
    }

    String step = "%032x/".formatted(1);
    assertThat(sql.take("message_id", "escrow_outbox"))
        .filteredOn(DerivedIds::isDerived)
        .containsExactlyInAnyOrder(
            DerivedIds.of("debit", "", step + "STEP", "t", 0),
            DerivedIds.of("debit", "", step + purpose, "t", 0));
  }

  @Test
  void theNextTransactionOfAConnectionSendsRandomIds() throws SQLException {
    List<String> ids = new ArrayList<>();
    try (SqlSession other = SqlSession.open(url)) {
      sql.call("escrow_inbox_begin", "g", MESSAGE);
      sql.rollback();
      receive(other, Form.SQL, "g", "A", new byte[1]);
      other.commit();
      ids.add(send());

      sql.call("escrow_step_begin", command(1, "do"));
      sql.rollback();
      serveInSql(other, false, command(1, "do"));
      ids.add(send());
    }
    receive(sql, Form.SQL, "g", "B", new byte[1]);
    sql.commit();
    ids.add(send());

    assertThat(ids).noneMatch(DerivedIds::isDerived);
  }

  private String send() throws SQLException {
    return sql.call("escrow_send", "t", "x", null).getFirst();
  }

  @Test
  void aCompressedDeliveryIsRecognizedByItsId() throws SQLException {
    receive(sql, Form.JAVA, "g", "A", new byte[9]);

    assertThat(
            sql.call(
                "escrow_inbox_begin",
                "g",
                json("{'uniqueId':'A','bodyBase64':'AA==','packed':'zstd'}")))
        .containsExactly("0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          false | do do settle          | 5,5,5                   | do null
          false | do undo undo do       | 5,null,null,closed      | do null,undo 5
          false | undo do               | null,closed             | ''
          false | settle do undo        | closed,closed,null      | ''
          false | refuse do undo settle | refused,refused,null,refused | ''
          false | do refuse             | 5,5                     | do null
          false | do confirm undo       | 5,null,conflict         | do null
          true  | do confirm confirm do | reserved,null,null,reserved | do null,confirm 5
          true  | do undo confirm       | reserved,null,conflict  | do null,undo 5
          true  | confirm do settle     | conflict,reserved,reserved | do null
          """)
  void aStepBehavesTheSameInEveryMixOfForms(
      boolean reserving, String commands, String replies, String effects) throws Exception {
    String[] actions = commands.split(" ", -1);
    for (int mix = 0; mix < 1 << actions.length; mix++) {
      List<String> actual = new ArrayList<>();
      for (int i = 0; i < actions.length; i++) {
        actual.add(outcome(Form.values()[(mix >> i) & 1], reserving, command(mix, actions[i])));
      }
      assertThat(String.join(",", actual)).as("mix %s", mix).isEqualTo(replies);
      assertThat(String.join(",", sql.take("name", "effect")).split(",", -1))
          .as("mix %s", mix)
          .containsExactlyInAnyOrder(effects.split(",", -1));
    }
  }

  private String outcome(Form form, boolean reserving, String command) throws Exception {
    JsonNode reply;
    try {
      if (form == Form.SQL) {
        serveInSql(sql, reserving, command);
      }
      reply =
          JSON.readTree(
              form == Form.SQL
                  ? sql.take("body", "escrow_outbox").getFirst()
                  : serveInJava(sql, reserving, command));
    } catch (SQLException | IllegalStateException e) {
      assertThat(e).hasMessageContaining("conflicts with the requested action");
      sql.rollback();
      return "conflict";
    }
    assertThat(reply.path("token").asString()).isEqualTo("T");
    assertThat(reply.path("attempt").asInt()).isEqualTo(2);
    assertThat(sql.run("select answer from escrow_step where step_id = 'database-id'"))
        .containsExactly(reply.path("service").asString());
    if (reply.has("refused")) {
      return Map.of(REFUSAL, "refused", "closed before it was done", "closed")
          .get(reply.path("refused").asString());
    }
    return reply.has("confirm") ? "reserved" : reply.path("done").toString();
  }

  @ParameterizedTest
  @CsvSource({"JAVA", "SQL"})
  void simultaneousDeliveriesHaveOneEffect(Form other) throws Exception {
    CyclicBarrier together = new CyclicBarrier(2);
    try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
      Future<Integer> first = threads.submit(consumer(Form.SQL, together));
      Future<Integer> second = threads.submit(consumer(other, together));
      assertThat(first.get() + second.get()).isEqualTo(20);
    }
    assertThat(sql.take("name", "effect")).hasSize(20);
  }

  /** Returns a task that handles 20 messages and 20 commands, and counts the new messages. */
  private Callable<Integer> consumer(Form form, CyclicBarrier together) {
    return () -> {
      int fresh = 0;
      try (SqlSession session = SqlSession.open(url)) {
        for (int i = 0; i < 20; i++) {
          together.await(1, TimeUnit.MINUTES);
          fresh += receive(session, form, "g", "k" + i, new byte[1]) ? 1 : 0;
          session.commit();
          String command = command(i, "do");
          if (form == Form.SQL) {
            serveInSql(session, false, command);
          } else {
            // On PostgreSQL, Java writes the row last, and rolls back if the primary key refuses
            // it.
            assertThat(catchThrowable(() -> serveInJava(session, false, command)))
                .satisfiesAnyOf(
                    e -> assertThat(e).isNull(),
                    e -> assertThat(e).hasMessageContaining("escrow_step_pkey"));
          }
        }
      }
      return fresh;
    };
  }

  @Test
  void autoCommitRecordsNothing() throws SQLException {
    sql.connection().setAutoCommit(true);

    assertThatThrownBy(() -> sql.call("escrow_inbox_begin", "g", MESSAGE))
        .hasMessageContaining("auto-commit");
    assertThatThrownBy(() -> sql.call("escrow_step_begin", command(1, "do")))
        .hasMessageContaining("auto-commit");
    assertThat(sql.run("select 1 from escrow_inbox union select 1 from escrow_step")).isEmpty();
  }

  @Test
  void theEndDetectsALostTransaction() throws SQLException {
    sql.call("escrow_inbox_begin", "g", MESSAGE);
    sql.rollback();
    assertRefused("rolled back", () -> sql.call("escrow_inbox_finish", true));

    sql.call("escrow_step_begin", command(1, "do"));
    sql.rollback();
    assertRefused(
        "rolled back", () -> sql.call("escrow_step_finish", command(1, "do"), "do", null));

    sql.call("escrow_step_begin", command(1, "do"));
    assertRefused(
        "escrow_step_begin", () -> sql.call("escrow_step_finish", command(2, "do"), "do", null));
  }

  @Test
  void aMisreadResultFailsAndRecordsNothing() throws SQLException {
    for (Boolean misread : Arrays.asList(null, false)) {
      sql.call("escrow_inbox_begin", "g", MESSAGE);
      assertRefused("your driver", () -> sql.call("escrow_inbox_finish", misread));
    }
    for (String procedure : List.of("escrow_step_finish", "escrow_step_finish_reserved")) {
      for (String misread : Arrays.asList(null, "none", "undo")) {
        sql.call("escrow_step_begin", command(1, "do"));
        assertRefused("was do", () -> sql.call(procedure, command(1, "do"), misread, null));
      }
    }
    assertThat(receive(sql, Form.SQL, "g", "A", "x".getBytes(UTF_8))).isTrue();
    sql.commit();
    sql.call("escrow_inbox_begin", "g", MESSAGE);
    assertRefused("your driver", () -> sql.call("escrow_inbox_finish", true));
    assertRefused("rolled back", () -> sql.call("escrow_inbox_finish", false));
  }

  @Test
  void aStepWithoutItsEndDoesNotRunTwice() throws SQLException {
    sql.call("escrow_step_begin", command(1, "do"));

    // PostgreSQL refuses the commit; MySQL and MariaDB refuse the repetition.
    assertRefused(
        "escrow_step_finish",
        () -> {
          sql.commit();
          sql.call("escrow_step_begin", command(1, "do"));
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"escrow_step_refuse", "escrow_step_fail"})
  void aRefusalOrFailureCannotKeepTheEffect(String procedure) throws SQLException {
    sql.call("escrow_step_begin", command(1, "do"));
    sql.run("insert into effect values ('partial')");

    assertThatThrownBy(() -> sql.call(procedure, command(1, "do"), "no"))
        .hasMessageContaining("roll back");
    sql.run("commit");
    assertThat(sql.take("name", "effect")).isEmpty();
  }

  @Test
  void aCommandThatCannotBeRefusedFailsAndStaysOpen() throws SQLException {
    sql.call("escrow_step_refuse", command(1, "do").replace("before-pivot", "after-pivot"), "no");
    sql.call("escrow_step_refuse", command(1, "undo"), "no");
    sql.call("escrow_step_fail", command(1, "do"), "no");

    assertThat(sql.take("body", "escrow_outbox"))
        .hasSize(3)
        .allMatch(it -> it.contains(json("'failed':'no'")));
    assertThat(sql.call("escrow_step_begin", command(1, "do"))).containsExactly("do", "null", "0");
  }

  @Test
  void anUndoGetsTheExactAnswerOrFails() throws SQLException {
    String answer = json("{'z':0.12345678901234567890123,'a':'\\u0000😀'}");
    String undo = command(1, "undo").replace("}", json(",'answer':") + answer + "}");
    assertRefused("has no row", () -> sql.call("escrow_step_begin", undo));

    sql.call("escrow_step_begin", command(1, "do"));
    sql.call("escrow_step_finish_reserved", command(1, "do"), "do", answer);
    sql.commit();
    assertThat(sql.call("escrow_step_begin", delivery("A", undo.getBytes(UTF_8))))
        .containsExactly("undo", answer, "1");
    sql.rollback();

    sql.run("update escrow_step set state = 'BEGUN'");
    assertRefused("only the Java libraries", () -> sql.call("escrow_step_begin", undo));
  }

  @Test
  void cleaningKeepsAMarginAndOtherGroups() throws SQLException {
    receive(sql, Form.JAVA, "g", "java", new byte[1]);
    receive(sql, Form.SQL, "g", "sql", new byte[1]);
    receive(sql, Form.SQL, "G", "other", new byte[1]);
    serveInSql(sql, false, command(1, "do"));
    for (String table : List.of("escrow_inbox", "escrow_step")) {
      sql.run(
          "update " + table + " set processed_at_ms = processed_at_ms - ?",
          Duration.ofDays(2).toMillis());
    }

    assertThat(sql.call("escrow_inbox_clean", "g", Duration.ofHours(25).toMillis()))
        .containsExactly("0");
    assertThat(sql.call("escrow_step_clean", Duration.ofHours(25).toMillis())).containsExactly("0");
    assertThat(sql.call("escrow_inbox_clean", "g", Duration.ofHours(23).toMillis()))
        .containsExactly("2");
    assertThat(sql.call("escrow_step_clean", Duration.ofHours(23).toMillis())).containsExactly("1");
    assertThat(sql.run("select message_key from escrow_inbox where consumer_group <> ''"))
        .containsExactly("other");
    assertThat(sql.take("step_id", "escrow_step")).containsExactly("database-id");
  }

  @Test
  void javaCleansMoreThanOneBatchOfTheSameMillisecond() throws SQLException {
    sql.run(
        IntStream.range(0, 1001)
            .mapToObj("('g', '%s', 5, null)"::formatted)
            .collect(Collectors.joining(",", "insert into escrow_inbox values ", "")));
    receive(sql, Form.SQL, "g", "young", new byte[1]);
    sql.commit();

    assertThat(
            Inbox.create()
                .clean(new SingleConnectionDataSource(sql.connection(), true), Duration.ofDays(1)))
        .isEqualTo(1001);
  }

  @Test
  void cleaningResumesWithinAMillisecondAndAfterARollback() throws SQLException {
    sql.run(
        IntStream.range(0, 1001)
            .mapToObj("('g', '%s', 5, null)"::formatted)
            .collect(
                Collectors.joining(
                    ",", "insert into escrow_inbox values ('h', 'k', 1, null),", "")));
    sql.commit();
    sql.call("escrow_inbox_clean", "h", 0);
    sql.rollback();

    for (String deleted : List.of("1000", "1", "0")) {
      assertThat(sql.call("escrow_inbox_clean", "g", 0)).containsExactly(deleted);
    }
    assertThat(sql.call("escrow_inbox_clean", "h", 0)).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource({"SQL,do", "JAVA,do", "JAVA,settle"})
  void cleaningKeepsAStepWhoseCommandWasRepeatedLater(Form form, String action) throws Exception {
    outcome(form, false, command(1, "do"));
    sql.run("update escrow_step set processed_at_ms = 1 where state = 'DONE'");
    sql.commit();
    outcome(form, false, command(1, action));

    assertThat(sql.call("escrow_step_clean", 0)).containsExactly("0");
    assertThat(outcome(form, false, command(1, action))).isEqualTo("5");
    assertThat(sql.take("name", "effect")).hasSize(1);
  }

  @Test
  void aReplayedCommandThatWasDoneCannotBeGivenBackToTheServer() throws SQLException {
    assertRefused("retry it", () -> sql.call("escrow_step_fail", replayed("do", "DONE"), "no"));
    assertRefused("retry it", () -> sql.call("escrow_step_refuse", replayed("undo", "DONE"), "no"));
    assertRefused("has no row", () -> sql.call("escrow_step_begin", replayed("settle", "DONE")));

    assertThat(sql.call("escrow_step_begin", replayed("do", "DONE"))).startsWith("do");
  }

  @ParameterizedTest
  @ValueSource(strings = {"do", "undo", "confirm"})
  void aSkippedCommandClosesItsStepWithoutAReply(String action) throws Exception {
    assertThat(sql.call("escrow_step_begin", replayed(action, "SKIP"))).startsWith("none");
    sql.call("escrow_step_finish", replayed(action, "SKIP"), "none", null);

    assertThat(sql.take("body", "escrow_outbox")).isEmpty();
    assertThat(outcome(Form.JAVA, false, command(1, "do"))).isEqualTo("closed");
  }

  @Test
  void aCommandOfADeletedSagaPassesOnlyAsADuplicate() throws SQLException {
    assertRefused("reconcile", () -> sql.call("escrow_step_begin", replayed("do", "UNKNOWN")));
    serveInSql(sql, false, command(1, "do"));

    assertThat(sql.call("escrow_step_begin", replayed("do", "UNKNOWN"))).startsWith("none");
  }

  private static String replayed(String action, String outcome) {
    return JSON.writeValueAsString(
        Map.of("body", command(1, action), "properties", Map.of("EMQ_SAGA_OUTCOME", outcome)));
  }

  @ParameterizedTest
  @EnumSource
  void mutatedJsonIsRefusedOrStoredFaithfully(RoutineFuzzer.Input input) throws SQLException {
    assertThat(new RoutineFuzzer(sql, new Random(SEED)).faults(input))
        .as("seed %s", SEED)
        .isEmpty();
  }

  private void assertRefused(String problem, ThrowingCallable call) throws SQLException {
    assertThatThrownBy(call)
        .hasMessageContaining(problem)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("22023"));
    sql.rollback();
  }

  /** Returns whether the message is new. The Java form is the call that a Spring listener makes. */
  private static boolean receive(
      SqlSession session, Form form, String group, String id, byte[] body) throws SQLException {
    if (form == Form.JAVA) {
      return !Inbox.create()
          .insertEach(session.connection(), group, Map.of(id, body))
          .newKeys()
          .isEmpty();
    }
    boolean isNew = session.call("escrow_inbox_begin", group, delivery(id, body)).contains("1");
    session.call("escrow_inbox_finish", isNew);
    return isNew;
  }

  private static String serveInJava(SqlSession session, boolean reserving, String command)
      throws Exception {
    return new JavaDebitStep(new SingleConnectionDataSource(session.connection(), true), reserving)
        .reply(command);
  }

  /** The SQL form of {@link JavaDebitStep}. */
  private static void serveInSql(SqlSession session, boolean reserving, String command)
      throws SQLException {
    String message = delivery("A", command.getBytes(UTF_8));
    String cents = JSON.readTree(command).path("command").toString();
    List<String> step = session.call("escrow_step_begin", message);
    if (!step.getFirst().equals("none")) {
      session.run("insert into effect values (?)", step.getFirst() + " " + step.get(1));
    }
    if (step.getFirst().equals("do") && cents.startsWith("-")) {
      session.rollback();
      session.call("escrow_step_refuse", message, REFUSAL);
    } else {
      String finish = reserving ? "escrow_step_finish_reserved" : "escrow_step_finish";
      session.call(finish, message, step.getFirst(), cents);
    }
    session.commit();
  }

  /**
   * Returns a command. The action {@code refuse} stands for a {@code do} with a negative amount.
   */
  private static String command(int id, String action) {
    return json(
        "{'saga':'s','key':'k','step':'debit','id':'%032x','action':'%s','place':'before-pivot','token':'T','attempt':2,'command':%s}"
            .formatted(id, action.replace("refuse", "do"), action.equals("refuse") ? -5 : 5));
  }

  /**
   * Returns a message as HTTP delivers it. Python escapes non-ASCII characters, and Node.js does
   * not.
   */
  private static String delivery(String id, byte[] body) {
    String text = new String(body, UTF_8);
    return (body.length % 2 == 0
            ? JSON.writer()
            : JSON.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII))
        .writeValueAsString(
            Arrays.equals(text.getBytes(UTF_8), body)
                ? Map.of("uniqueId", id, "body", text)
                : Map.of(
                    "uniqueId",
                    id,
                    "body",
                    "in another charset",
                    "bodyBase64",
                    Base64.getEncoder().encodeToString(body)));
  }

  private static String awkwardText(Random random) {
    List<String> parts =
        List.of(
            "\\", "\\", "u0000", "u0001", "\0", "\1", "0", "1", "\"", "'", "ü", "😀", " ", "\n",
            "/");
    return random.ints(12, 0, parts.size()).mapToObj(parts::get).collect(Collectors.joining());
  }

  private static String json(String singleQuoted) {
    return singleQuoted.replace('\'', '"');
  }
}
