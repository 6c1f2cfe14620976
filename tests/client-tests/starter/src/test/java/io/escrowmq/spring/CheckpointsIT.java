package io.escrowmq.spring;

import static io.escrowmq.spring.SendingApplication.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.receiver.InboxReceiver;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.LocalTransactions;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.sagas.SagaServices;
import io.escrowmq.tables.ApplicationTable;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/** Restores the database of running applications. The tests wait for checkpoints in real time. */
@ExtendWith(TestServer.class)
final class CheckpointsIT {

  private static final List<String> TABLES =
      List.of("ledger", "escrow_inbox", "escrow_inbox_checkpoint", "escrow_step");
  private static final String KEEPS = "\"keepUnfinished\":true";
  private static final AtomicInteger NUMBERS = new AtomicInteger();

  private final String name = "restored" + NUMBERS.incrementAndGet();
  private final TestServer.Running running;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final List<Received> forwarded = new CopyOnWriteArrayList<>();
  private final EscrowClient client;

  /** Records each text with the number of earlier entries, and forwards the text. */
  record Ledger(JdbcTemplate sql, EscrowTemplate template, Environment settings) {
    void credit(String text) {
      book(text);
      forward(text);
    }

    void book(String text) {
      sql.update(
          "insert into ledger values (?, ?)",
          text,
          sql.queryForObject("select count(*) from ledger", Integer.class));
    }

    void forward(String text) {
      template.send(settings.getProperty("name") + "-next", text);
    }
  }

  record InOrder(Ledger ledger) {
    @EscrowListener(topic = "${name}", group = "${name}", ordered = true)
    void receive(String text) {
      ledger.credit(text);
    }
  }

  record Rebuilding(Ledger ledger) {
    @EscrowListener(topic = "${name}", group = "${name}")
    void receive(String text) {
      ledger.credit(text);
    }

    @OnRebuild("${name}")
    void clear() {
      ledger.sql().update("delete from ledger");
    }
  }

  record InBatches(Ledger ledger) {
    @EscrowListener(topic = "${name}", group = "${name}", batch = 8)
    void receive(List<String> texts) {
      texts.forEach(ledger::credit);
    }
  }

  record InCallbacks(Ledger ledger) {
    @EscrowListener(topic = "${name}", group = "${name}", batch = 8, concurrency = 1)
    void receive(List<String> texts) {
      texts.forEach(ledger::book);
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
              texts.forEach(ledger::forward);
            }
          });
    }
  }

  record Sharing(Ledger ledger) {
    @EscrowListener(topic = "${name}", group = "${name}", shareTransaction = true)
    void receive(String text) {
      ledger.credit(text);
    }
  }

  record Leasing(Ledger ledger) {
    @EscrowListener(topic = "${name}", group = "${name}", byPriority = true)
    void receive(String text) {
      ledger.credit(text);
    }
  }

  /** Refuses the text "refused" once, and fails the first replay of every other text. */
  static final class Stepping {
    private final Map<String, Integer> calls = new ConcurrentHashMap<>();
    private final Ledger ledger;

    Stepping(Ledger ledger) {
      this.ledger = ledger;
    }

    @SagaStep(value = "restored-credit", undo = SagaStep.Undoing.NOTHING)
    void credit(String text) {
      int call = calls.merge(text, 1, Integer::sum);
      if (text.equals("refused") && call == 1) {
        throw new StepRefused("not now");
      } else if (!text.equals("refused") && call == 2) {
        throw new IllegalStateException("a deadlock");
      }
      ledger.credit(text);
    }
  }

  record IdleStep(Ledger ledger) {
    @SagaStep(value = "kept-step", undo = SagaStep.Undoing.NOTHING)
    void credit(String text) {
      ledger.book(text);
    }
  }

  static final class FailingSecondCall {
    private final Stepping step;

    FailingSecondCall(Ledger ledger) {
      this.step = new Stepping(ledger);
    }

    @SagaStep(value = "redelivered", undo = SagaStep.Undoing.NOTHING)
    void credit(String text) {
      step.credit(text);
    }
  }

  /** A database whose restore ends all connections. */
  private static final class Database extends DelegatingDataSource implements AutoCloseable {
    private final String url;
    private final DriverManagerDataSource direct;
    private final JdbcTemplate sql;

    Database(String url) throws SQLException {
      this.url = url;
      this.direct = new DriverManagerDataSource(url);
      this.sql = new JdbcTemplate(direct);
      sql.execute("create table if not exists ledger (entry varchar(20), earlier int)");
      for (ApplicationTable table :
          List.of(
              ApplicationTable.INBOX, ApplicationTable.INBOX_CHECKPOINT, ApplicationTable.STEP)) {
        new ApplicationDatabase(direct).create(table);
      }
      open();
    }

    private void open() {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(url);
      pool.setMinimumIdle(1);
      setTargetDataSource(pool);
    }

    Map<String, List<Map<String, Object>>> backUp() {
      TransactionTemplate snapshot = new TransactionTemplate(new JdbcTransactionManager(direct));
      snapshot.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
      return snapshot.execute(status ->
          TABLES.stream()
              .collect(Collectors.toMap(it -> it, it -> sql.queryForList("select * from " + it))));
    }

    void restore(Map<String, List<Map<String, Object>>> backup) {
      close();
      backup.forEach((table, rows) -> {
        sql.execute("truncate table " + table);
        rows.forEach(row ->
            sql.update(
                "insert into " + table + " values (?" + ", ?".repeat(row.size() - 1) + ")",
                row.values().toArray()));
      });
      open();
    }

    List<String> entries() {
      return sql.query(
          "select entry from ledger order by earlier", (row, index) -> row.getString(1));
    }

    @Override
    public void close() {
      ((HikariDataSource) obtainTargetDataSource()).close();
    }
  }

  CheckpointsIT(TestServer.Running running) {
    this.running = running;
    for (String topic : List.of(name, name + "-next")) {
      running
          .server()
          .request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\",\"queues\":2}");
    }
    client = closeLater(EscrowClient.at(running.address()).start());
    client.listen(Listening.to(name + "-next", name + "-next"), forwarded::add);
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private Database postgres(String schema) throws SQLException {
    return closeLater(new Database(running.postgres().url(schema)));
  }

  private Database mySql() throws SQLException {
    DevMySql server = closeLater(DevMySql.start());
    server.execute("create database " + name);
    return closeLater(new Database(server.adminUrl(name)));
  }

  private AnnotationConfigApplicationContext start(
      Database database, Class<?> listener, String mode, String... settings) {
    AnnotationConfigApplicationContext context =
        closeLater(new AnnotationConfigApplicationContext());
    TestPropertyValues.of(
            "name=" + name,
            "escrowmq.client.group=" + name,
            "escrowmq.client.servers=" + running.address(),
            "escrowmq.client.create-tables=always",
            "escrowmq.client.transactions=" + mode)
        .and(settings)
        .applyTo(context);
    context.getBeanFactory().registerSingleton("database", database);
    context.registerBean(JdbcTemplate.class, () -> new JdbcTemplate(database));
    context.register(Ledger.class, listener, EscrowAutoConfiguration.class);
    context.refresh();
    return context;
  }

  private static List<String> texts(int from, int to) {
    return IntStream.range(from, to).mapToObj(it -> "credit-" + it).toList();
  }

  private void send(int from, int to) {
    texts(from, to).forEach(text -> client.send(Outgoing.to(name, text).orderedBy("ann")));
  }

  private void awaitAcknowledged(String group) {
    until(() ->
        !Pattern.compile("\"lag\":[1-9]")
            .matcher(running.server().get("/api/v1/groups/" + group))
            .find());
  }

  /** Loses the credits 5 to 9 after their acknowledgement, and sends five more. */
  private List<String> creditAcrossRestore(
      Database database, Class<?> listener, String mode, int instances) {
    send(0, 5);
    IntStream.range(0, instances).forEach(it -> start(database, listener, mode));
    until(() -> database.entries().size() == 5);
    var backup = database.backUp();
    send(5, 10);
    until(() -> forwarded.stream().map(Received::text).distinct().count() == 10);
    assertThat(running.server().get("/api/v1/groups/" + name)).contains(KEEPS);
    awaitAcknowledged(name);
    database.restore(backup);
    send(10, 15);
    until(() ->
        database.entries().size() >= 15
            && forwarded.size() >= 20
            && forwarded.stream().map(Received::text).distinct().count() == 15);
    assertThat(forwarded.stream().map(Received::id).distinct()).hasSize(15);
    return database.entries();
  }

  @Test
  void lostCreditsAreRepeatedInOrderAndForwardedWithTheSameIds() throws SQLException {
    assertThat(creditAcrossRestore(postgres(name), InOrder.class, "half", 1))
        .isEqualTo(texts(0, 15));
  }

  @Test
  void aRebuildRepeatsEveryMessageOnce() throws SQLException {
    assertRebuild(postgres(name));
  }

  @Test
  @Tag("campaign")
  @Tag("mysql")
  void aGroupIsRebuiltOnMySql() throws SQLException {
    assertRebuild(mySql());
  }

  private void assertRebuild(Database database) {
    send(0, 5);
    start(database, Rebuilding.class, "outbox");
    until(() -> forwarded.size() == 5);
    database.sql.update("update ledger set entry = 'damaged'");

    assertThat(running.server().request("POST", "/api/v1/groups/" + name + "/rebuilds", "{}"))
        .contains("\"applied\":true");

    until(() -> forwarded.size() == 10);
    assertThat(database.entries()).isEqualTo(texts(0, 5));
    assertThat(forwarded.stream().map(Received::id).distinct()).hasSize(5);
  }

  /** Books the text, and records the id of the message that it sends through an outbox. */
  private static void credit(String text, Connection connection, Set<String> sentIds)
      throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into ledger select ?, count(*) from ledger")) {
      insert.setString(1, text);
      insert.executeUpdate();
    }
    sentIds.add(OutboxTable.create().send(connection, Outgoing.to("receipts", text)));
  }

  @Test
  void aPlainJavaReceiverRepeatsLostCreditsWhileItRunsAndAtItsStart() throws SQLException {
    Database database = postgres(name);
    new ApplicationDatabase(database).create(ApplicationTable.OUTBOX);
    Set<String> sentIds = ConcurrentHashMap.newKeySet();
    var empty = database.backUp();
    send(0, 3);
    try (EscrowClient first = EscrowClient.at(running.address()).start()) {
      InboxReceiver.of(first, database)
          .keyedBy(Received::text)
          .listen(
              Listening.to(name, name), (it, connection) -> credit(it.text(), connection, sentIds));
      until(() -> database.entries().size() == 3);
      var backup = database.backUp();
      send(2, 6);
      until(() -> database.entries().size() == 6);
      awaitAcknowledged(name);

      database.restore(backup);

      until(() -> database.entries().size() >= 6);
      assertThat(database.entries()).isEqualTo(texts(0, 6));
    }
    database.restore(empty);

    InboxReceiver.Handler<List<Received>> inBatches =
        (messages, connection) -> {
          for (Received message : messages) {
            credit(message.text(), connection, sentIds);
          }
        };
    closeLater(
        InboxReceiver.of(client, database)
            .keyedBy(Received::text)
            .listen(Listening.to(name, name).byQueue(), 8, inBatches));

    until(() -> database.entries().size() >= 6);
    assertThat(database.entries()).isEqualTo(texts(0, 6));
    assertThat(sentIds).hasSize(6);
  }

  @Test
  void aPlainJavaStepRepeatsLostCreditsWhileItRunsAndAtItsStart() throws SQLException {
    Database database = postgres(name);
    new ApplicationDatabase(database).create(ApplicationTable.OUTBOX);
    Set<String> sentIds = ConcurrentHashMap.newKeySet();
    Step<String, String> step =
        Step.of(
                name,
                String.class,
                String.class,
                (text, call) -> {
                  credit(text, call.connection(), sentIds);
                  return text;
                })
            .nothingToUndo();
    SagaJson json = SagaJson.of(JsonMapper.shared());
    EscrowSagas sagas = new EscrowSagas(client, json);
    Saga<String> saga = Saga.of(name + "-saga", String.class).step(name, it -> it);
    Consumer<String> complete =
        text ->
            assertThat(sagas.startAndAwait(saga, text, text, Duration.ofSeconds(60))).isPresent();
    var empty = database.backUp();
    try (var _ = sagas.serve(step, database)) {
      texts(0, 2).forEach(complete);
      var backup = database.backUp();
      texts(2, 4).forEach(complete);
      awaitAcknowledged(name);

      database.restore(backup);

      until(() -> database.entries().size() >= 4);
      awaitAcknowledged(name);
      assertThat(database.entries()).containsExactlyInAnyOrderElementsOf(texts(0, 4));
    }
    database.restore(empty);

    closeLater(sagas.serve(step, database));

    until(() -> database.entries().size() >= 4);
    assertThat(database.entries()).containsExactlyInAnyOrderElementsOf(texts(0, 4));
    assertThat(sentIds).hasSize(4);
  }

  @Test
  void aStepInTheTransactionsOfAFrameworkNeedsADataSourceForItsCheckpoints() {
    LocalTransactions framework =
        new LocalTransactions() {
          @Override
          public <T> T run(Work<T> work) {
            throw new AssertionError("no command is sent");
          }
        };
    Step<String, String> step =
        Step.of(name, String.class, String.class, (text, _) -> text).nothingToUndo();
    EscrowSagas sagas = new EscrowSagas(client, SagaJson.of(JsonMapper.shared()));

    assertThatThrownBy(() -> sagas.serve(step, framework))
        .hasMessageContainingAll("dataSource()", "serveWithoutCheckpoints");
  }

  @Test
  void anInboxRefusesAPlainListenerUnlessItNeedsNoCheckpoints() throws SQLException {
    Database database = postgres(name);
    List<String> failures = new CopyOnWriteArrayList<>();
    send(0, 1);

    client.listen(
        Listening.to(name, name)
            .onFailure((_, failure) -> {
              failures.add(failure.getMessage());
              return Verdict.retryAfter(Duration.ofMillis(1));
            }),
        message ->
            (failures.isEmpty() ? Inbox.create() : Inbox.create().withoutCheckpoints())
                .once(database, name, message.id(), message.body(), _ -> {}));

    until(() -> !database.sql.queryForList("select 1 from escrow_inbox").isEmpty());
    assertThat(failures).singleElement().asString().contains("InboxReceiver");
  }

  @Test
  void aListenerContinuesWhenTheBrokerLacksItsLastCheckpoints() throws SQLException {
    Database database = postgres(name);
    send(0, 1);
    try (var first = start(database, InOrder.class, "half")) {
      until(() -> database.entries().size() == 1);
    }
    database.sql.update("update escrow_inbox_checkpoint set sequence_no = sequence_no + 10");
    send(1, 2);

    start(database, InOrder.class, "half");

    until(() -> database.entries().size() >= 2);
    assertThat(database.entries()).isEqualTo(texts(0, 2));
  }

  @Test
  void aReplayWithOtherContentBecomesADeadLetterAndBlocksNoQueue() throws SQLException {
    String id = DerivedIds.of("upstream", "", "1", name, 0);
    for (String text : List.of("first", "changed")) {
      client.send(Wire.with(Outgoing.to(name, text).orderedBy("ann"), PropertyCodec.ID, id));
    }
    send(0, 1);
    Database database = postgres(name);

    start(database, InOrder.class, "half");

    until(() -> database.entries().size() == 2);
    assertThat(database.entries()).containsExactly("first", "credit-0");
    assertThat(running.server().get("/api/v1/dead-letters/" + name)).contains(id);
  }

  @Test
  void theInboxOfAnotherClusterReceivesNothingUntilItIsMoved() throws SQLException {
    Database database = postgres(name);
    database.sql.update(
        "insert into escrow_inbox_checkpoint values ('-', '-', 'owner', 0, 2, 0, '-', 'production@mq1')");
    send(0, 1);

    EscrowListeners listeners =
        start(database, InOrder.class, "half").getBean(EscrowListeners.class);

    until(() -> listeners.problems().toString().contains("belongs to the cluster production"));
    assertThat(database.entries()).isEmpty();
    String cluster =
        listeners.problems().toString().replaceFirst("(?s).*move inbox --to (\\w+).*", "$1");
    database.sql.update("update escrow_inbox_checkpoint set message_key = ?", cluster + "@");
    until(() -> database.entries().equals(texts(0, 1)));
  }

  @Test
  void checkpointsAreRefusedWithoutTheirTable() {
    DataSource source = new DriverManagerDataSource(running.postgres().url(name));
    InboxDatabase once =
        InboxDatabase.of(InboxDatabase.among(new BusinessDatabase(source), Map.of(), null));

    assertThat(once.hasCheckpoints()).isTrue();
    assertThatThrownBy(once::checkpointDatabase)
        .hasMessageContaining("escrow_inbox_checkpoint is missing");
  }

  @Test
  @Tag("campaign")
  @Tag("mysql")
  void twoInstancesRecoverOnMySql() throws SQLException {
    assertThat(creditAcrossRestore(mySql(), InOrder.class, "outbox", 2)).isEqualTo(texts(0, 15));
  }

  @ParameterizedTest
  @Tag("campaign")
  @ValueSource(classes = {InBatches.class, Sharing.class, Leasing.class})
  void everyKindOfListenerRecovers(Class<?> listener) throws SQLException {
    assertThat(creditAcrossRestore(postgres(name), listener, "outbox", 2))
        .containsExactlyInAnyOrderElementsOf(texts(0, 15));
  }

  @Test
  @Tag("campaign")
  void messagesFromTheCallbackOfABatchKeepTheirIds() throws SQLException {
    assertThat(creditAcrossRestore(postgres(name), InCallbacks.class, "outbox", 1))
        .containsExactlyInAnyOrderElementsOf(texts(0, 15));
  }

  @Test
  @Tag("campaign")
  void aRedeliveredCommandOfAnEndedSagaIsRetried() throws SQLException {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"redelivered\"}");
    Database database = postgres(name);
    var context = start(database, FailingSecondCall.class, "outbox");
    var saga = Saga.of(name, String.class).step("redelivered", it -> it);
    assertThat(
            context.getBean(Sagas.class).startAndAwait(saga, "1", "done", Duration.ofSeconds(60)))
        .isPresent();
    context.getBean(SagaServices.class).stop();
    // The state after a failover that loses the transaction before its checkpoint.
    database.sql.execute("delete from ledger; delete from escrow_step where state = 'DONE'");
    running
        .server()
        .request(
            "POST",
            "/api/v1/groups/redelivered/offset-resets",
            "{\"topic\":\"redelivered\",\"to\":\"EARLIEST\"}");

    context.getBean(SagaServices.class).start();

    until(() -> database.entries().equals(List.of("done")));
  }

  @Test
  void theGroupOfAStepKeepsItsCommands() throws SQLException {
    Database database = postgres("keeping");
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"kept-step\",\"queues\":1}");
    start(database, IdleStep.class, "outbox");
    until(() -> running.server().get("/api/v1/groups").contains("kept-step"));
    assertThat(running.server().get("/api/v1/groups/kept-step")).contains(KEEPS);
  }

  @Test
  @Tag("campaign")
  void aCopyReceivesNothing() throws SQLException {
    Database production = postgres(name);
    Database copy = postgres(name + "copy");
    start(production, InOrder.class, "outbox");
    copy.restore(production.backUp());

    EscrowListeners staging = start(copy, InOrder.class, "outbox").getBean(EscrowListeners.class);
    send(0, 5);

    until(() ->
        staging.problems().toString().contains("is a copy") && production.entries().size() == 5);
    assertThat(copy.entries()).isEmpty();
    assertThat(Thread.getAllStackTraces().keySet())
        .as("both keep their JVM running")
        .filteredOn(it -> it.getName().equals("escrowmq-checkpoints-" + name) && !it.isDaemon())
        .hasSize(2);
  }

  static final class SameStepName {
    private final Ledger ledger;

    SameStepName(Ledger ledger) {
      this.ledger = ledger;
    }

    @SagaStep(value = "same-name", undo = SagaStep.Undoing.NOTHING)
    void credit(String text) {
      ledger.credit(text);
    }
  }

  @Test
  @Tag("campaign")
  void aSecondServiceWithTheSameStepNameGetsNoCommands() throws SQLException {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"same-name\",\"queues\":8}");
    Database first = postgres(name);
    Database second = postgres(name + "other");
    Sagas sagas = start(first, SameStepName.class, "outbox").getBean(Sagas.class);
    SagaServices refused = start(second, SameStepName.class, "outbox").getBean(SagaServices.class);
    Saga<String> saga = Saga.of(name, String.class).step("same-name", it -> it);

    for (String text : texts(0, 16)) {
      assertThat(sagas.startAndAwait(saga, text, text, Duration.ofSeconds(60))).isPresent();
    }

    until(() -> refused.problems().toString().contains("is a copy"));
    assertThat(first.entries()).hasSize(16);
    assertThat(second.entries()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aNewInstanceContinuesAfterAPlannedSwitchover() throws Exception {
    Optional<Path> programs = ReplicatedPostgres.programs();
    if (programs.isEmpty()) {
      System.out.println(
          "left out: CheckpointsIT (a switchover) needs Debian's package postgresql");
      Assumptions.abort("needs PostgreSQL's own programs");
    }
    ReplicatedPostgres pair = closeLater(new ReplicatedPostgres(programs.get()));
    String keeping = "escrowmq.client.recovery.keep-sent=1h";
    Database former = closeLater(new Database(pair.primaryUrl(name)));
    var blue = start(former, InOrder.class, "outbox", keeping);
    send(0, 5);
    until(() -> forwarded.size() == 5);

    pair.switchOverKeepingSessions();
    Database promoted = closeLater(new Database(pair.primaryUrl(name)));
    start(promoted, InOrder.class, "outbox", keeping);
    send(5, 10);
    blue.close();

    until(() -> forwarded.size() >= 10);
    assertThat(promoted.entries()).isEqualTo(texts(0, 10));
    assertThat(forwarded).map(Received::text).containsExactlyInAnyOrderElementsOf(texts(0, 10));
  }

  @Test
  @Tag("campaign")
  void aLostStepIsRepeatedUnlessItWasRefused() throws SQLException {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"restored-credit\"}");
    Database database = postgres(name);
    Sagas sagas = start(database, Stepping.class, "outbox").getBean(Sagas.class);
    var backup = database.backUp();
    for (String text : List.of("refused", "done")) {
      assertThat(
              sagas.startAndAwait(
                  Saga.of(name, String.class).step("restored-credit", it -> it),
                  text,
                  text,
                  Duration.ofSeconds(60)))
          .isPresent();
    }
    awaitAcknowledged("restored-credit");

    database.restore(backup);

    until(() -> forwarded.size() >= 2);
    awaitAcknowledged("restored-credit");
    assertThat(database.entries()).containsExactly("done");
    assertThat(forwarded.stream().map(Received::id).distinct()).hasSize(1);
  }
}
