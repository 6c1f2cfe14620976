package io.escrowmq.tables;

import static io.escrowmq.tables.RoutineScenario.BEGIN_INBOX;
import static io.escrowmq.tables.RoutineScenario.OLD_STEP;
import static io.escrowmq.tables.RoutineScenario.SEND;
import static io.escrowmq.tables.RoutineScenario.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.OutboxTable;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * No routine changes the caller's session or what the caller reads. The caller has only the
 * manual's privileges, and its default schema is another one with the same tables.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class GuestRoutinesContract {
  private static final Pattern ROUTINE_CALL = Pattern.compile("escrow\\w+(?=\\()");

  private RoutineDatabase database;
  private RoutineDatabase decoy;
  private String url;
  private SqlSession caller;
  private SqlSession other;

  /** Returns the administrator's URL of an empty schema. */
  protected abstract String newSchema(Path name);

  /** Returns the URL by which the application connects, for at least two transactions at once. */
  protected String routeOf(String directUrl) throws IOException {
    return directUrl;
  }

  @BeforeAll
  void install(@TempDir Path name) throws IOException, SQLException {
    database = RoutineDatabase.create(newSchema(name));
    database.install();
    decoy = RoutineDatabase.create(newSchema(name.resolve("decoy")));
    decoy.grantTo(database.user());
    database.execute(
        "create table announced (id int)", "grant insert on announced to " + database.user());
    database.execute(database.isPostgres() ? postgresObjects() : mySqlObjects());
    url = routeOf(database.applicationUrl());
  }

  private List<String> postgresObjects() {
    return List.of(
        qualified(
            "create function announce() returns trigger language plpgsql as $$ begin perform ~escrow_outbox_add('t', 'x'); return null; end $$"),
        "create trigger announce after insert on announced for each row execute function announce()");
  }

  /** The trigger's definer has the fewest privileges that the manual allows. */
  private List<String> mySqlObjects() {
    String definer = "own_" + database.user();
    return List.of(
        "create user " + definer,
        "grant trigger, execute on * to " + definer,
        "grant insert on escrow_outbox to " + definer,
        "grant select on escrow_inbox to " + definer,
        "grant select on escrow_step to " + definer,
        "create definer = "
            + definer
            + " trigger announce after insert on announced for each row"
            + " begin declare id text; call escrow_outbox_add('t', 'x', '{\"orderingKey\":\"k\"}', id); end");
  }

  @BeforeEach
  void connect() throws SQLException {
    database.execute(
        Stream.concat(
                Stream.of("effect", "escrow_inbox", "escrow_step", "escrow_outbox")
                    .map(table -> "delete from " + table),
                RoutineScenario.OLD_ROWS.stream())
            .toList());
    caller = SqlSession.open(url);
    other = SqlSession.open(url);
    if (!database.isPostgres()) {
      caller.connection().setCatalog(decoy.schema());
      caller.run("set @mine = 1, innodb_lock_wait_timeout = 1");
      other.run("set innodb_lock_wait_timeout = 1");
    }
  }

  @AfterEach
  void disconnect() throws SQLException {
    for (SqlSession session : List.of(caller, other)) {
      session.rollback();
      session.close();
    }
  }

  List<RoutineScenario> scenarios() {
    return RoutineScenario.all(database.vendor());
  }

  /** Cleaning and verifying are plain queries, because a locking read would block others. */
  Stream<RoutineScenario> scenariosInTheCallersTransaction() {
    return scenarios().stream().filter(it -> !it.needsOwnTransaction());
  }

  @Test
  void theScenariosReachEveryInstalledRoutineAndTrigger() throws SQLException {
    Map<String, String> bodies = installedRoutines();
    Set<String> direct = calledBy(scenarios().stream().flatMap(it -> it.statements().stream()));
    direct.addAll(calledBy(Stream.of(bodies.remove("announce"))));
    Set<String> reached = new HashSet<>(direct);
    int before;
    do {
      before = reached.size();
      reached.addAll(calledBy(reached.stream().map(it -> bodies.getOrDefault(it, ""))));
    } while (reached.size() > before);

    assertThat(bodies.keySet()).hasSizeGreaterThan(30).isSubsetOf(reached);
    assertThat(bodies.keySet())
        .filteredOn(name -> !name.startsWith("escrow_internal_"))
        .isSubsetOf(direct);
  }

  /** Returns the bodies of the routines and triggers, by name. */
  private Map<String, String> installedRoutines() throws SQLException {
    List<String> cells =
        database.query(
            "select concat(routine_name), routine_definition from information_schema.routines where routine_schema = ?"
                + " union all select concat(trigger_name), action_statement from information_schema.triggers where trigger_schema = ?",
            database.schema(),
            database.schema());
    Map<String, String> bodies = new HashMap<>();
    for (int i = 0; i < cells.size(); i += 2) {
      bodies.merge(cells.get(i), cells.get(i + 1), String::concat);
    }
    return bodies;
  }

  private static Set<String> calledBy(Stream<String> texts) {
    return texts
        .flatMap(text -> ROUTINE_CALL.matcher(text).results())
        .map(MatchResult::group)
        .collect(Collectors.toCollection(HashSet::new));
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void theSessionStaysAsItWas(RoutineScenario scenario) throws SQLException {
    run(caller, "insert into ~effect (id, name) values (default, 'own')");
    Map<String, String> outside = SessionProbe.of(caller.connection());
    caller.commit();
    assertThat(outside.get(SessionProbe.LAST_ID)).isNotNull().isNotEqualTo("0");

    begin(caller, "serializable");
    Map<String, String> inside = SessionProbe.of(caller.connection());
    for (String statement : scenario.statements()) {
      run(caller, statement);
      Map<String, String> state = SessionProbe.of(caller.connection());
      state.keySet().removeIf(name -> name.matches("(@|cursor )escrow_.*|advisory lock .*"));
      assertSame(state, inside);
    }
    Map<String, String> finished = SessionProbe.of(caller.connection());
    finished.keySet().removeIf(name -> name.startsWith("advisory lock ")); // of ordering keys
    assertSame(finished, inside);
    caller.commit();

    assertSame(SessionProbe.of(caller.connection()), outside);
    assertThat(
            decoy.query(
                "select 1 from escrow_outbox union select 1 from escrow_inbox union select 1 from escrow_step"))
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("scenariosInTheCallersTransaction")
  void theCallersFirstQuerySeesAllEarlierCommits(RoutineScenario scenario) throws SQLException {
    beginWithDefaultIsolation();
    run(caller, scenario);

    assertSeesACommit();
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void theCallersSnapshotAndSavepointStay(RoutineScenario scenario) throws SQLException {
    begin(caller, "repeatable read");
    run(
        caller,
        "select 1 from ~effect",
        "savepoint mine",
        "insert into ~effect (name) values ('own')");
    assertThat(run(caller, "select name from ~effect")).containsExactly("own");
    run(other, "insert into ~effect (name) values ('later')");
    other.commit();

    run(caller, scenario);

    assertThat(run(caller, "select name from ~effect")).containsExactly("own");
    assertThat(run(caller, "rollback to savepoint mine", "select name from ~effect")).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void otherTransactionsDoNotWait(RoutineScenario scenario) throws SQLException {
    begin(caller, "repeatable read");
    run(caller, scenario);

    begin(other, "repeatable read");
    run(other, "insert into ~effect (name) values ('other')", SEND.replace("\"k\"", "\"other\""));
    for (int id : List.of(1, 3, 6, 9)) {
      run(
          other,
          "call ~escrow_inbox_begin_key('g', '%s', null)".formatted((char) ('A' + id * 6)),
          "call ~escrow_inbox_finish(true)",
          "call ~escrow_step_begin(" + command(id, "do") + ")",
          "call ~escrow_step_finish(" + command(id, "do") + ", 'do', null)");
    }
    other.commit();

    assertThat(database.query("select count(*) from escrow_outbox")).containsExactly("5");
  }

  @Test
  void theSendsOfAKeyWaitForTheCommitOfARoutineOrOfJava() throws Exception {
    Outgoing message = Outgoing.to("t", "x").orderedBy("k");
    try (SqlSession java = SqlSession.open(database.adminUrl());
        SqlSession alone = SqlSession.open(url)) {
      alone.connection().setAutoCommit(true);
      run(caller, SEND);
      Future<String> second =
          assertWaits(() -> OutboxTable.create().send(java.connection(), message));
      caller.commit();
      String secondId = second.get();
      Future<String> third = assertWaits(() -> run(alone, SEND).getFirst());
      java.commit();
      String thirdId = third.get();

      assertThat(database.query("select message_id from escrow_outbox order by id"))
          .hasSize(3)
          .endsWith(secondId, thirdId);
    }
  }

  /** On MySQL, a trigger stops the send between its wait for the key and its insert. */
  @Test
  void aTransactionDoesNotOvertakeASendWithAutoCommit() throws Exception {
    assumeFalse(database.isPostgres(), "PostgreSQL holds the key from before the insert");
    database.execute(
        "create trigger stall before insert on escrow_outbox for each row"
            + " set new.nonce = if(@stalls, get_lock(database(), 60), new.nonce)");
    try (SqlSession alone = SqlSession.open(url)) {
      alone.connection().setAutoCommit(true);
      alone.run("set @stalls = true, innodb_lock_wait_timeout = 1");
      other.run("do get_lock(database(), 0)");
      FutureTask<String> send = new FutureTask<>(() -> run(alone, SEND).getFirst());
      Thread.startVirtualThread(send);
      await().until(() -> isInState("User lock"));
      String first = run(caller, SEND).getFirst();
      other.run("do release_lock(database())");

      assertThatThrownBy(() -> send.get(1_500, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
      caller.commit();

      assertThat(database.query("select message_id from escrow_outbox order by id"))
          .containsExactly(first, send.get());
    } finally {
      caller.rollback();
      database.execute("drop trigger stall");
    }
  }

  private boolean isInState(String state) throws SQLException {
    return !database
        .query("select id from information_schema.processlist where state = ?", state)
        .isEmpty();
  }

  private static Future<String> assertWaits(Callable<String> send) {
    FutureTask<String> task = new FutureTask<>(send);
    Thread.startVirtualThread(task);
    assertThatThrownBy(() -> task.get(300, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    return task;
  }

  @Test
  void aSendGivesNoLastIdToASessionWithoutOne() throws SQLException {
    if (database.isPostgres()) {
      run(caller, "discard sequences", SEND);
      assertThatThrownBy(() -> run(caller, "select lastval()"))
          .hasMessageContaining("not yet defined");
    } else {
      assertThat(run(caller, SEND, "select last_insert_id()")).containsExactly("0");
    }
  }

  @Test
  void cleaningSkipsAStepThatIsRunningAgain() throws SQLException {
    run(other, "call ~escrow_step_begin(" + command(OLD_STEP, "undo") + ")");

    begin(caller, "repeatable read");
    assertThat(run(caller, "call ~escrow_step_clean(0)")).containsExactly("1");

    run(other, "call ~escrow_step_finish(" + command(OLD_STEP, "undo") + ", 'undo', null)");
    other.commit();
    caller.commit();
    assertThat(database.query("select state from escrow_step where step_id <> 'database-id'"))
        .containsExactly("CLOSED");
  }

  @ParameterizedTest
  @MethodSource("beginnings")
  void aSendAfterARollbackNeitherReadsNorWaitsForTheRedelivery(String beginning)
      throws SQLException {
    Map<String, String> before = SessionProbe.of(caller.connection());
    run(caller, beginning);
    caller.rollback();
    run(other, beginning);

    beginWithDefaultIsolation();
    assertThat(run(caller, SEND)).singleElement().matches(id -> !DerivedIds.isDerived(id));

    other.rollback();
    assertSeesACommit();
    assertThat(SessionProbe.of(caller.connection()).keySet())
        .filteredOn(
            name -> !name.equals(SessionProbe.LAST_ID) && !name.startsWith("advisory lock "))
        .isSubsetOf(before.keySet());
  }

  List<String> beginnings() {
    return List.of(BEGIN_INBOX, "call ~escrow_step_begin(" + command(5, "do") + ")");
  }

  @Test
  void anInsertWhoseTriggerSendsReturnsItsOwnKey() throws SQLException {
    database.execute("create table ordered (id serial primary key)");
    database.execute(
        database.isPostgres()
            ? "create trigger announce_order after insert on ordered for each row execute function announce()"
            : "create trigger announce_order after insert on ordered for each row begin declare id text; call escrow_outbox_add('t', 'x', null, id); end");
    try (SqlSession admin = SqlSession.open(database.adminUrl());
        Statement statement = admin.connection().createStatement()) {
      run(admin, SEND, SEND);
      statement.executeUpdate("insert into ordered values (default)", new String[] {"id"});

      ResultSet keys = statement.getGeneratedKeys();
      assertThat(keys.next() ? keys.getLong(1) : 0).isEqualTo(1);
      assertThat(admin.run(database.isPostgres() ? "select lastval()" : "select last_insert_id()"))
          .containsExactly("1");
    } finally {
      database.execute("drop table ordered");
    }
  }

  private void assertSeesACommit() throws SQLException {
    run(other, "insert into ~effect (name) values ('later')");
    other.commit();
    assertThat(run(caller, "select name from ~effect")).containsExactly("later");
  }

  /** Above this level, every statement of PostgreSQL starts the snapshot. */
  private void beginWithDefaultIsolation() throws SQLException {
    begin(caller, database.isPostgres() ? "read committed" : "repeatable read");
  }

  /** Sets nothing for the session, which a pooler would pass on. */
  private void begin(SqlSession session, String isolation) throws SQLException {
    session.run("set transaction isolation level " + isolation);
    if (database.isPostgres()) {
      session.run("set local search_path = " + decoy.schema());
      session.run("set local lock_timeout = '1s'");
    }
  }

  private void run(SqlSession session, RoutineScenario scenario) throws SQLException {
    run(session, scenario.statements().toArray(String[]::new));
  }

  /** Returns the result of the last statement. */
  private List<String> run(SqlSession session, String... statements) throws SQLException {
    List<String> result = List.of();
    for (String statement : statements) {
      result = session.run(qualified(statement));
    }
    return result;
  }

  private String qualified(String statement) {
    return statement.replace("~", database.schema() + ".");
  }

  /** Reports only the entries that differ. */
  private static void assertSame(Map<String, String> actual, Map<String, String> expected) {
    assertThat(actual.entrySet().stream().filter(it -> !expected.entrySet().contains(it)))
        .isEmpty();
    assertThat(expected.keySet().stream().filter(it -> !actual.containsKey(it))).isEmpty();
  }
}
