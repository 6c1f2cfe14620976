package io.escrowmq.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/**
 * Tests that effects happen once, despite duplicate deliveries and crashes. Extended for each
 * database.
 */
abstract class InboxContract {

  private static final String GROUP = "credit-service";

  private final Inbox inbox = Inbox.create();

  /** Returns a new, empty database. */
  abstract DataSource empty() throws SQLException;

  /** Returns the database's JDBC product name. */
  abstract String product();

  private DatabaseVendor vendor() {
    return DatabaseVendor.find(product()).orElseThrow();
  }

  DataSource fresh() throws SQLException {
    DataSource source = empty();
    run(source, "create table effect (message varchar(100), worker varchar(100))");
    for (String statement : Inbox.ddl(product()).split(";\n", 2)) {
      run(source, statement);
    }
    return source;
  }

  @Test
  void onceEachPassesOnlyNewMessagesAndRollsBackAfterAFailure() throws Exception {
    byte[] content = {1};
    List<String> processed = new ArrayList<>();
    BatchWork<RuntimeException> work = (connection, keys) -> processed.addAll(keys);
    Map<String, byte[]> first = new TreeMap<>(Map.of("a", content, "b", content));
    Map<String, byte[]> second = new TreeMap<>(Map.of("0", content, "b", content, "c", content));
    try (Connection open = fresh().getConnection()) {
      open.setAutoCommit(false);
      assertThat(inbox.onceEach(open, GROUP, first, work)).containsExactly("a", "b");
      open.commit();
      assertThatThrownBy(() ->
              inbox.onceEach(
                  open,
                  GROUP,
                  second,
                  (connection, keys) -> {
                    throw new IllegalStateException("failed");
                  }))
          .hasMessage("failed");
      open.commit();
      assertThat(inbox.onceEach(open, GROUP, second, work)).containsExactly("0", "c");
      assertThat(inbox.onceEach(open, GROUP, first, work)).isEmpty();
      assertThatThrownBy(
              () -> inbox.onceEach(open, GROUP, Map.of("a", new byte[0], "d", content), work))
          .isInstanceOf(ReusedKeyException.class);
    }
    assertThat(processed).containsExactly("a", "b", "0", "c");
  }

  @Test
  void aBatchAndSingleMessagesAgreeOnKeysWithArraySyntax() throws Exception {
    Map<String, byte[]> contents = new TreeMap<>();
    for (String key : List.of("NULL", "{a,b}", "\"a\"", "a\\", " a", "a'")) {
      contents.put(key, new byte[contents.size()]);
    }
    try (Connection open = fresh().getConnection()) {
      open.setAutoCommit(false);
      assertThat(inbox.insertEach(open, GROUP, contents).newKeys()).isEqualTo(contents.keySet());
      for (Map.Entry<String, byte[]> message : contents.entrySet()) {
        assertThat(inbox.once(open, GROUP, message.getKey(), message.getValue(), c -> {}))
            .isFalse();
      }
    }
  }

  @Test
  void theLargestBatchFindsItsDuplicate() throws Exception {
    DataSource source = fresh();
    inbox.once(source, GROUP, "m700", new byte[1], c -> {});
    try (Connection open = source.getConnection()) {
      open.setAutoCommit(false);
      InboxBatch rows = inbox.insertEach(open, GROUP, messages(Inbox.MAX_BATCH_SIZE));

      assertThat(rows.newKeys()).hasSize(Inbox.MAX_BATCH_SIZE - 1).doesNotContain("m700");
      rows.verify(open);
      open.rollback();
      inbox.insertEach(open, GROUP, Map.of("in the next transaction", new byte[1]));
      assertThatThrownBy(() -> rows.verify(open)).hasMessageContaining("was rolled back");
    }
  }

  static Map<String, byte[]> messages(int count) {
    Map<String, byte[]> contents = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      contents.put("m" + i, new byte[1]);
    }
    return contents;
  }

  @Test
  void cleaningAGroupKeepsItsYoungRowsAndOtherGroups() throws Exception {
    DataSource source = fresh();
    Inbox earlier = inbox.withClock(Clock.offset(Clock.systemUTC(), Duration.ofDays(-8)));
    try (Connection open = source.getConnection()) {
      open.setAutoCommit(false);
      earlier.insertEach(open, GROUP, messages(1010));
      earlier.insertEach(open, GROUP, Map.of("\u4ed8", new byte[1]));
      earlier.insertEach(open, "other", messages(3));
      inbox.insertEach(open, GROUP, Map.of("young", new byte[1]));
      open.commit();
    }

    assertThat(inbox.clean(source, GROUP, Duration.ofDays(7))).isEqualTo(1011);
    assertThat(inbox.once(source, GROUP, "young", new byte[1], c -> {})).isFalse();
    assertThat(inbox.once(source, "other", "m1", new byte[1], c -> {})).isFalse();
  }

  @Test
  void theTablesWorkInAnotherSchema() throws Exception {
    DataSource source = empty();
    run(source, "create schema messaging");
    for (ApplicationTable table : List.of(ApplicationTable.INBOX, ApplicationTable.STEP)) {
      for (String statement : TableSchema.of("messaging").statements(vendor(), table)) {
        run(source, statement);
      }
    }
    Fence fence = Fence.inSchema("messaging");
    Work<SQLException> step = c -> assertThat(fence.databaseId(c, "7")).isEqualTo("7");

    assertThat(Inbox.inSchema("messaging").once(source, GROUP, "m1", new byte[1], step)).isTrue();
    assertThat(Inbox.inSchema("messaging").once(source, GROUP, "m1", new byte[1], step)).isFalse();
    assertThatThrownBy(() -> inbox.once(source, GROUP, "m1", new byte[1], step))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(SqlErrors.isMissingTable(e)).isTrue());
  }

  /** Three deliveries of one step: the first rolls back while the other two wait for its row. */
  @Test
  void ofAllWhoComeToAStepOneFindsItNew() throws Exception {
    DataSource steps = empty();
    for (String command : Fence.ddl(product()).strip().split(";", 0)) {
      run(steps, command);
    }
    Fence fence = Fence.create();
    Fence.Row done = new Fence.Row(Fence.State.DONE, "\"😀" + "x".repeat(250_000) + "\"");
    Callable<Fence.Row> delivery =
        () -> {
          try (Connection connection = steps.getConnection()) {
            connection.setAutoCommit(false);
            Fence.Row found = fence.lock(connection, "s1");
            fence.write(connection, "s1", done);
            connection.commit();
            return found;
          }
        };
    try (Connection first = steps.getConnection()) {
      first.setAutoCommit(false);
      assertThat(fence.lock(first, "s1").state()).isEqualTo(Fence.State.NEW);
      List<FutureTask<Fence.Row>> others =
          List.of(new FutureTask<>(delivery), new FutureTask<>(delivery));
      others.forEach(other -> new Thread(other).start());
      assertThatThrownBy(() -> others.get(0).get(100, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
      first.rollback();

      assertThat(
              List.of(
                  afterDeadlock(others.get(0), delivery), afterDeadlock(others.get(1), delivery)))
          .containsExactlyInAnyOrder(new Fence.Row(Fence.State.NEW, "null"), done);
    }
    assertThat(fence.clean(steps, Duration.ofHours(1))).isZero();
    assertThat(fence.clean(steps, Duration.ofHours(-1))).isOne();
  }

  /**
   * Returns the attempt's result, and repeats the attempt after a deadlock. If two transactions
   * wait for an inserted row that is then rolled back, InnoDB may abort one of them.
   */
  private static Fence.Row afterDeadlock(Future<Fence.Row> attempt, Callable<Fence.Row> again)
      throws Exception {
    try {
      return attempt.get(1, TimeUnit.MINUTES);
    } catch (ExecutionException e) {
      assertThat(e.getCause()).isInstanceOf(SQLTransactionRollbackException.class);
      return again.call();
    }
  }

  /**
   * Tests the script that migration tools find on the class path. They may run the script more than
   * once.
   */
  @Test
  void theScriptForFlywayMakesBothTables() throws Exception {
    DataSource source = empty();
    String script = flywayScript();
    boolean repeatable = vendor() != DatabaseVendor.ORACLE && vendor() != DatabaseVendor.SQL_SERVER;
    for (int run = 0; run < (repeatable ? 2 : 1); run++) {
      for (String statement : script.split(";\n", -1)) {
        if (!statement.isBlank()) {
          run(source, statement);
        }
      }
    }
    run(source, "create table effect (message varchar(100), worker varchar(100))");
    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "a"))).isTrue();
    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "b"))).isFalse();
    run(source, "insert into escrow_tx (tx_id, state) values ('t', 'c')");
  }

  private String flywayScript() throws IOException {
    String name = "/escrowmq/flyway/" + vendor().id() + "/R__escrowmq.sql";
    try (InputStream script = InboxContract.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(script, name).readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.startsWith("--"))
          .collect(Collectors.joining("\n", "", "\n"));
    }
  }

  static DataSource connectingTo(String url) {
    return proxy(DataSource.class, (self, method, arguments) -> DriverManager.getConnection(url));
  }

  @Test
  void aMessageThatComesAgainHasNoEffectsAgain() throws Exception {
    DataSource source = fresh();

    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "a"))).isTrue();
    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "b"))).isFalse();
    assertThat(inbox.once(source, "other-group", "m1", new byte[1], c -> effect(c, "m1", "c")))
        .isTrue();
    assertThat(inbox.once(source, GROUP, "M1", new byte[1], c -> effect(c, "M1", "d"))).isTrue();

    assertThat(effects(source)).containsExactlyInAnyOrder("m1/a", "m1/c", "M1/d");
  }

  @Test
  void aSagasEndWithOtherDetailsIsADuplicate() throws Exception {
    DataSource source = fresh();
    String id = "F0DE5A6A" + "0".repeat(24);

    assertThat(inbox.once(source, GROUP, id, new byte[] {1}, c -> effect(c, "m1", "a"))).isTrue();
    assertThat(inbox.once(source, GROUP, id, new byte[] {2}, c -> effect(c, "m1", "b"))).isFalse();
  }

  /** A producer that sends one message object several times gives all of them the same id. */
  @Test
  void aKnownKeyWithOtherContentIsNoDuplicate() throws Exception {
    DataSource source = fresh();
    byte[] content = {1, 2, 3};

    assertThat(inbox.once(source, GROUP, "m1", content, c -> effect(c, "m1", "a"))).isTrue();
    assertThat(inbox.once(source, GROUP, "m1", content.clone(), c -> effect(c, "m1", "b")))
        .isFalse();
    assertThatThrownBy(
            () -> inbox.once(source, GROUP, "m1", new byte[] {4}, c -> effect(c, "m1", "c")))
        .isInstanceOf(ReusedKeyException.class)
        .hasMessageContaining("m1")
        .hasMessageContaining("Use a business key");
    assertThat(inbox.once(source, GROUP, "m2", new byte[1], c -> effect(c, "m2", "e"))).isTrue();
    run(source, "update escrow_inbox set content_hash = null"); // a row without content matches any
    assertThat(inbox.once(source, GROUP, "m2", content, c -> effect(c, "m2", "f"))).isFalse();
    assertThat(effects(source)).containsExactlyInAnyOrder("m1/a", "m2/e");
  }

  @Test
  void aTableWithoutTheContentColumnKeepsItsRowsAndNamesTheRemedy() throws Exception {
    DataSource source = fresh();
    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "a"))).isTrue();
    run(source, "alter table escrow_inbox drop column content_hash");

    String add = "alter table escrow_inbox add content_hash varchar(64)";
    assertThatThrownBy(() -> inbox.once(source, GROUP, "m2", new byte[1], c -> {}))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining(add);
    run(source, add);
    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> {})).isFalse();
    assertThat(inbox.once(source, GROUP, "m2", new byte[1], c -> {})).isTrue();
  }

  @Test
  void keysAreComparedAsTheyAre() throws Exception {
    DataSource source = fresh();
    List<String> keys =
        List.of("k", "k ", "K", "\u00e9", "e\u0301", "\u4ed8".repeat(255), "\u4ed8".repeat(254));
    for (String key : keys) {
      assertThat(inbox.once(source, GROUP, key, new byte[1], c -> {})).as(key).isTrue();
    }
    for (String key : keys) {
      assertThat(inbox.once(source, GROUP, key, new byte[1], c -> {})).as(key).isFalse();
    }
  }

  @Test
  void workThatFailsLeavesNothingAndMayBeDoneAgain() throws Exception {
    DataSource source = fresh();

    assertThatThrownBy(() ->
            inbox.once(
                source,
                GROUP,
                "m1",
                new byte[1],
                c -> {
                  effect(c, "m1", "failed");
                  throw new IllegalStateException("the account is closed");
                }))
        .isInstanceOf(IllegalStateException.class);
    assertThat(effects(source)).isEmpty();
    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "again")))
        .isTrue();
    assertThat(effects(source)).containsExactly("m1/again");
  }

  @Test
  void workThatContinuesAfterItsTransactionEndedFails() throws Exception {
    DataSource source = fresh();
    Work<SQLException> careless =
        c -> {
          effect(c, "m1", "lost");
          CaughtErrors.endTransaction(c);
        };

    assertThatThrownBy(() -> inbox.once(source, GROUP, "m1", new byte[1], careless))
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("was rolled back")
        .hasMessageContaining("let the error propagate");
    try (Connection connection = source.getConnection()) {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
      assertThatThrownBy(() -> inbox.once(connection, GROUP, "m1", new byte[1], careless))
          .hasMessageContaining("was rolled back");
      assertThat(inbox.once(connection, GROUP, "m1", new byte[1], c -> effect(c, "m1", "again")))
          .isTrue();
      connection.commit();
    }
    assertThat(effects(source)).containsExactly("m1/again");
  }

  @Test
  void workCannotCommitItsFirstHalf() throws Exception {
    DataSource source = fresh();
    List<Work<SQLException>> commits =
        new ArrayList<>(
            List.of(
                Connection::commit,
                c -> c.setAutoCommit(true),
                c -> run(c, " COMMIT"),
                c -> c.prepareStatement("select 1").getConnection().commit()));
    if (vendor() != DatabaseVendor.POSTGRESQL && vendor() != DatabaseVendor.SQL_SERVER) {
      commits.add(c -> run(c, "create table scratch (id int)"));
    }
    for (Work<SQLException> commit : commits) {
      Work<SQLException> work =
          c -> {
            effect(c, "m1", "half");
            commit.on(c);
            throw new IllegalStateException("before the second half");
          };
      assertThatThrownBy(() -> inbox.once(source, GROUP, "m1", new byte[1], work))
          .hasMessageContaining("must not commit");
    }

    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "whole")))
        .isTrue();
    assertThat(effects(source)).containsExactly("m1/whole");
  }

  @Test
  void theRowOfAnotherDeliveryDoesNotHideARollback() throws Exception {
    DataSource source = fresh();
    Inbox later = inbox.withClock(Clock.offset(Clock.systemUTC(), Duration.ofSeconds(1)));
    Work<SQLException> overtaken =
        c -> {
          c.rollback();
          assertThat(
                  later.once(
                      source, GROUP, "m1", new byte[1], other -> effect(other, "m1", "second")))
              .isTrue();
          effect(c, "m1", "rest of the first");
        };

    assertThatThrownBy(() -> inbox.once(source, GROUP, "m1", new byte[1], overtaken))
        .hasMessageContaining("was rolled back");
    assertThat(effects(source)).containsExactly("m1/second");
  }

  @Test
  void workThatFailsIsNotCommittedIfTheRollbackFailsToo() throws Exception {
    DataSource source = fresh();
    Work<SQLException> failing =
        c -> {
          effect(c, "m1", "partial");
          throw new IllegalStateException("after the first effect");
        };

    assertThatThrownBy(
            () -> inbox.once(withFailingRollbacks(source), GROUP, "m1", new byte[1], failing))
        .hasMessage("after the first effect");

    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "again")))
        .isTrue();
    assertThat(effects(source)).containsExactly("m1/again");
  }

  private static DataSource withFailingRollbacks(DataSource source) {
    return proxy(
        DataSource.class,
        (dataSource, getConnection, none) -> {
          Connection connection = source.getConnection();
          return proxy(
              Connection.class,
              (self, method, arguments) -> {
                if (method.getName().equals("rollback")) {
                  throw new SQLException("the rollback timed out");
                }
                return method.invoke(connection, arguments);
              });
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            InboxContract.class.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Test
  void aCallerThatCommitsAfterAFailureDoesNotLoseTheMessage() throws Exception {
    DataSource source = fresh();
    try (Connection connection = source.getConnection()) {
      connection.setAutoCommit(false);
      assertThatThrownBy(() ->
              inbox.once(
                  connection,
                  GROUP,
                  "m1",
                  new byte[1],
                  c -> {
                    throw new IllegalStateException("before any effect");
                  }))
          .isInstanceOf(IllegalStateException.class);
      connection.commit();
      assertThatThrownBy(
              () -> inbox.once(connection, GROUP, "m2", new byte[1], c -> run(c, "select no_such")))
          .isInstanceOf(SQLException.class);
      connection.commit();
    }

    assertThat(inbox.once(source, GROUP, "m1", new byte[1], c -> effect(c, "m1", "later")))
        .isTrue();
    assertThat(inbox.once(source, GROUP, "m2", new byte[1], c -> effect(c, "m2", "later")))
        .isTrue();
  }

  @Test
  void aDuplicateWaitsForTheFirstAndTakesOverIfThatRollsBack() throws Exception {
    DataSource source = fresh();
    for (boolean commits : List.of(true, false)) {
      String key = "waits-" + commits;
      ExecutorService second = Executors.newSingleThreadExecutor();
      try (Connection first = source.getConnection()) {
        first.setAutoCommit(false);
        assertThat(inbox.once(first, GROUP, key, new byte[1], c -> effect(c, key, "first")))
            .isTrue();
        CountDownLatch begun = new CountDownLatch(1);
        Future<Boolean> answer =
            second.submit(() -> {
              begun.countDown();
              return inbox.once(source, GROUP, key, new byte[1], c -> effect(c, key, "second"));
            });
        begun.await();
        assertThatThrownBy(() -> answer.get(300, TimeUnit.MILLISECONDS))
            .isInstanceOf(java.util.concurrent.TimeoutException.class);
        if (commits) {
          first.commit();
        } else {
          // What the database does when the first one's process dies.
          first.rollback();
        }
        assertThat(answer.get(1, TimeUnit.MINUTES)).isEqualTo(!commits);
      } finally {
        second.shutdown();
      }
    }
    assertThat(effects(source)).containsExactlyInAnyOrder("waits-true/first", "waits-false/second");
  }

  @Test
  void manyConsumersWithManyDuplicatesAndCrashes() throws Exception {
    DataSource source = fresh();
    long seed = Long.getLong("escrowmq.seed", Instant.now().toEpochMilli());
    System.out.println(getClass().getSimpleName() + " seed " + seed);
    int messages = 60;
    ExecutorService consumers = Executors.newFixedThreadPool(6);
    List<Callable<Boolean>> deliveries = new ArrayList<>();
    for (int consumer = 0; consumer < 6; consumer++) {
      Random random = new Random(seed + consumer);
      String name = "c" + consumer;
      deliveries.add(() -> {
        for (int delivery = 0; delivery < messages * 3; delivery++) {
          deliver(source, "m" + random.nextInt(messages), name, random.nextInt(4) == 0);
        }
        return true;
      });
    }
    try {
      for (Future<Boolean> done : consumers.invokeAll(deliveries)) {
        assertThat(done.get()).isTrue();
      }
    } finally {
      consumers.shutdown();
    }
    for (int i = 0; i < messages; i++) {
      deliver(source, "m" + i, "last", false);
    }
    List<String> all =
        effects(source).stream().map(text -> text.substring(0, text.indexOf('/'))).toList();
    assertThat(all).as("seed " + seed).doesNotHaveDuplicates().hasSize(messages);
  }

  @Test
  void oldRowsGoAndYoungOnesStay() throws Exception {
    DataSource source = fresh();
    Instant now = Instant.now();
    Inbox earlier = inbox.withClock(Clock.fixed(now.minus(Duration.ofDays(8)), ZoneOffset.UTC));
    try (Connection connection = source.getConnection()) {
      connection.setAutoCommit(false);
      for (int i = 0; i < 2500; i++) {
        assertThat(earlier.once(connection, GROUP, "old" + i, new byte[1], c -> {})).isTrue();
      }
      connection.commit();
    }
    assertThat(inbox.once(source, GROUP, "young", new byte[1], c -> {})).isTrue();

    Inbox ahead = inbox.withClock(Clock.fixed(now.plus(Duration.ofDays(30)), ZoneOffset.UTC));
    assertThat(ahead.clean(source, Duration.ofDays(9))).as("by a wrong clock").isZero();
    assertThat(inbox.clean(source, Duration.ofDays(7))).isEqualTo(2500);
    assertThat(inbox.once(source, GROUP, "young", new byte[1], c -> {})).isFalse();
    assertThat(inbox.once(source, GROUP, "old1", new byte[1], c -> {})).isTrue();
  }

  @Test
  void whatCannotBeAtomicIsRefused() throws Exception {
    DataSource source = fresh();
    try (Connection connection = source.getConnection()) {
      assertThatThrownBy(() -> inbox.once(connection, GROUP, "m1", new byte[1], c -> {}))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("auto-commit");
    }
    assertThatThrownBy(() -> inbox.once(source, GROUP, "k".repeat(256), new byte[1], c -> {}))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("256");
    assertThatThrownBy(() -> Inbox.inSchema("bank;drop"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  /**
   * Processes one delivery. A simulated crash closes the connection between the effects and the
   * commit.
   */
  private void deliver(DataSource source, String key, String worker, boolean crash)
      throws SQLException {
    try (Connection connection = source.getConnection()) {
      connection.setAutoCommit(false);
      boolean unused = inbox.once(connection, GROUP, key, new byte[1], c -> effect(c, key, worker));
      if (crash) {
        connection.rollback();
      } else {
        connection.commit();
      }
    }
  }

  private static void effect(Connection connection, String message, String worker)
      throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement("insert into effect values (?, ?)")) {
      statement.setString(1, message);
      statement.setString(2, worker);
      statement.executeUpdate();
    }
  }

  private static List<String> effects(DataSource source) throws SQLException {
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select message, worker from effect")) {
      List<String> found = new ArrayList<>();
      while (row.next()) {
        found.add(row.getString(1) + "/" + row.getString(2));
      }
      return found;
    }
  }

  static void run(DataSource source, String sql) throws SQLException {
    try (Connection connection = source.getConnection()) {
      run(connection, sql);
    }
  }

  static void run(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      // H2 lacks these two clauses of SQL Server's script.
      statement.execute(sql.replaceAll(" collate Latin1\\w+| (non)?clustered", ""));
    }
  }
}
