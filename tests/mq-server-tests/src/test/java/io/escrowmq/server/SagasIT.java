package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.saga.CancelResult;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import io.escrowmq.server.overview.BrokerInspection;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Tests the permissions to start, view and manage sagas. */
final class SagasIT {
  private static final String SAGAS = "/api/v1/sagas";
  private static final JsonMapper JSON = new JsonMapper();
  private static final String START =
      """
      {"saga":"travel","key":"%s","steps":[{"name":"flight","command":"PASSPORT"},{"name":"%s","command":2}]}\
      """;

  private final HttpClient client = HttpClient.newHttpClient();
  private RunningServer server;

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  private BrokerServices broker() {
    return server.node().broker();
  }

  private void user(
      String name, Set<Role> roles, Action action, Decision decision, String... topics) {
    Authority authority = broker().authority();
    authority
        .users()
        .create(
            new User(
                name, new Secret(name + "-secret"), User.Type.NORMAL, User.Status.ENABLED, roles));
    List<PolicyEntry> entries =
        Stream.of(topics)
            .flatMap(it -> ResourcePattern.parse(it.contains(":") ? it : "Topic:" + it).stream())
            .map(it -> new PolicyEntry(it, Set.of(action), List.of(), decision))
            .toList();
    authority.acls().put(new Acl(name, entries, List.of()));
  }

  private HttpResponse<String> as(String user, String path, String body) throws Exception {
    String login =
        Base64.getEncoder().encodeToString((user + ":" + user + "-secret").getBytes(UTF_8));
    return client.send(
        HttpRequest.newBuilder(URI.create(server.url() + path))
            .header("Authorization", "Basic " + login)
            .header("Content-Type", "application/json")
            .method(body.isEmpty() ? "GET" : "POST", HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private String started(String key) {
    SagaDesk.Query query =
        new SagaDesk.Query(Set.of(SagaStatus.values()), "travel", key, 1, Optional.empty());
    return await()
        .until(
            () -> broker().operations().sagaAdmin().list(query).entries(),
            found -> !found.isEmpty())
        .getFirst()
        .id();
  }

  @Test
  void rightsHoldForWhatASagaSendsAndDecisionsTakeFourEyes(@TempDir Path directory)
      throws Exception {
    server =
        RunningServer.start(
            directory,
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret",
            "--escrowmq.transactions.four-eyes=true");
    user(
        "agency",
        Set.of(),
        Action.PUB,
        Decision.ALLOW,
        SagaDesk.TOPIC,
        "flight",
        "hotel",
        "travel-ended",
        "Group:agency");
    user("ann", Set.of(Role.SETTLE), Action.GET, Decision.ALLOW, "hotel");
    user("bob", Set.of(Role.SETTLE), Action.GET, Decision.ALLOW, "flight");
    user("eve", Set.of(Role.SETTLE), Action.ALL, Decision.DENY, "flight");

    user("otto", Set.of(Role.OPERATE), Action.GET, Decision.ALLOW, "flight");
    startsAreCheckedOnEveryWay();
    String forged = "{\"token\":\"%1$s-0-do-%1$s\",\"done\":1}".formatted("0".repeat(32));
    assertThat(
            as(
                    "otto",
                    "/api/v1/messages",
                    JSON.writeValueAsString(Map.of("topic", SagaDesk.TOPIC, "body", forged)))
                .statusCode())
        .isEqualTo(403);
    String saga = SAGAS + "/" + started("t-1");
    assertThat(as("bob", saga, "").body()).contains("PASSPORT");
    user("night", Set.of(Role.MAINTAIN), Action.GET, Decision.ALLOW);
    assertThat(as("night", saga, "").body()).contains("flight").doesNotContain("PASSPORT");
    assertThat(as("eve", saga, "").statusCode()).isEqualTo(403);
    assertThat(as("eve", SAGAS, "").body()).doesNotContain("t-1");
    assertThat(as("eve", "/api/v1/messages/EMQ_SAGA/0/0", "").body()).doesNotContain("PASSPORT");

    String done =
        "{\"step\":\"flight\",\"outcome\":\"done\",\"answer\":\"{}\",\"reason\":\"by phone\"}";
    assertThat(as("eve", saga + "/answer", done).statusCode()).isEqualTo(403);
    assertThat(as("ann", saga + "/turn-back", "{\"reason\":\"no\"}").statusCode()).isEqualTo(202);
    assertThat(as("bob", saga + "/answer", done).body())
        .contains("ann proposed a different action");
    assertThat(as("bob", saga + "/withdraw", "{\"reason\":\"it is booked\"}").statusCode())
        .isEqualTo(200);
    onlyTwoCurrentOperatorsCount(saga, done);
    assertThat(as("ann", saga + "/answer", done).body())
        .contains("a second operator must confirm it");
    assertThat(as("bob", saga + "/answer", done.replace("{}", "7")).statusCode()).isEqualTo(409);
    assertThat(as("bob", saga + "/answer", done).statusCode()).isEqualTo(200);
    assertThat(JSON.readTree(as("bob", saga, "").body()).at("/saga/steps/1/state").asString())
        .isEqualTo("DOING");
    assertThat(as("admin", "/api/v1/audit?action=saga.", "").body())
        .contains("saga.propose", "saga.steer", "by phone");
    onlyAUserWhoMayStartASagaQueriesAndCancelsIt();
    assertThat(as("admin", "/api/v1/audit?action=saga.cancel", "").body()).contains("agency");
  }

  /** Leaves the proposal of ann pending. */
  private void onlyTwoCurrentOperatorsCount(String saga, String done) throws Exception {
    user("gone", Set.of(Role.SETTLE), Action.GET, Decision.ALLOW);
    assertThat(as("gone", saga + "/answer", done).statusCode()).isEqualTo(202);
    broker().authority().users().delete("gone");
    assertThat(as("ann", saga + "/answer", done).statusCode()).isEqualTo(202);
    SagaWish same = new SagaWish(SagaWish.Kind.DONE, "flight", "{}");
    assertThat(broker().operations().sagaAdmin().steer(started("t-1"), same, "sso/ann", "again"))
        .asString()
        .contains("a second operator must confirm it");
  }

  private void onlyAUserWhoMayStartASagaQueriesAndCancelsIt() {
    user("service", Set.of(), Action.PUB, Decision.ALLOW, SagaDesk.TOPIC, "flight", "hotel");
    user("rival", Set.of(), Action.PUB, Decision.ALLOW, SagaDesk.TOPIC, "flight", "travel-ended");
    Saga<String> travel = Saga.of("travel", String.class).step("flight", it -> it);
    Map.of("service", "Topic:travel-ended", "rival", "Topic:hotel")
        .forEach((user, missing) -> {
          try (EscrowClient other =
              EscrowClient.at(address()).user(user, user + "-secret").start()) {
            EscrowSagas sagas = new EscrowSagas(other, new TextJson());
            assertThatThrownBy(() -> sagas.state(travel, "t-1")).hasMessageContaining(missing);
            assertThatThrownBy(() -> sagas.awaitEnd(travel, "t-1", Duration.ofMinutes(1)))
                .hasMessageContaining(missing);
            assertThatThrownBy(() -> sagas.cancel(travel, "t-1", "no"))
                .hasMessageContaining(missing);
          }
        });
    try (EscrowClient agency = EscrowClient.at(address()).user("agency", "agency-secret").start()) {
      assertThat(new EscrowSagas(agency, new TextJson()).cancel(travel, "t-1", "ill"))
          .isEqualTo(CancelResult.ACCEPTED);
    }
  }

  @Test
  void plainJavaCancelsInItsTransactions(@TempDir Path directory) throws Exception {
    server = RunningServer.start(directory);
    Saga<String> travel = Saga.of("travel", String.class).step("flight", it -> it);
    JdbcDataSource source = new JdbcDataSource();
    source.setURL("jdbc:h2:mem:" + UUID.randomUUID());
    OutboxTable outbox = OutboxTable.create();
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement();
        EscrowClient agency =
            EscrowClient.at(address()).transactions("agency", _ -> Outcome.UNKNOWN).start()) {
      for (ApplicationTable table :
          List.of(ApplicationTable.OUTBOX, ApplicationTable.OUTBOX_SENT)) {
        for (String ddl : TableSchema.DEFAULT.statements(DatabaseVendor.H2, table)) {
          statement.execute(ddl);
        }
      }
      connection.setAutoCommit(false);
      EscrowSagas sagas = new EscrowSagas(agency, new TextJson());
      assertThatThrownBy(() -> sagas.cancel(connection, travel, "row", "ill"))
          .hasMessageContaining("setOutbox");
      sagas.setOutbox(outbox::send);

      Transaction half = agency.begin("half");
      sagas.cancel(half, travel, "half", "ill");
      half.commit();
      for (String key : List.of("kept", "row", "half")) {
        sagas.start(connection, travel, key, "x");
      }
      sagas.cancel(connection, travel, "row", "ill");
      connection.commit();
      sagas.cancel(connection, travel, "kept", "ill");
      connection.rollback();

      try (OutboxRelay relay = OutboxRelay.start("agency", source, outbox, agency)) {
        assertThat(relay.flush(Duration.ofMinutes(1))).isZero();
      }
      sagas.serve(
          Step.of("flight", String.class, String.class, (_, call) -> failUnlessKept(call))
              .undo((_, _, _) -> {})
              .outside());
      assertThat(List.of("kept", "row", "half"))
          .map(key -> sagas.awaitEnd(travel, key, Duration.ofMinutes(1)).orElseThrow().cause())
          .containsExactly(null, SagaEnd.Cause.CANCELLED, SagaEnd.Cause.CANCELLED);
    }
  }

  private static String failUnlessKept(StepCall call) throws IOException {
    if (!call.key().equals("kept")) {
      throw new IOException("the airline is busy");
    }
    return "booked";
  }

  @Test
  void aMisspeltStepIsFoundAndAnsweredFor(@TempDir Path directory) {
    server = RunningServer.start(directory);
    String data = "--data=" + directory;
    try (EscrowClient agency = EscrowClient.at(address()).start()) {
      agency.listen(Listening.to("hotel", "hotel").byQueue(), _ -> {});
      agency.send(
          Outgoing.to(SagaDesk.TOPIC, START.formatted("t-1", "hotel").replace("flight", "flihgt")));
      agency.send(
          Outgoing.to(SagaDesk.TOPIC, START.formatted("t-2", "car").replace("flight", "hotel")));
      started("t-2");
      assertThat(unserved(Duration.ofMinutes(-1))).isEmpty();
      await().until(() -> unserved(Duration.ofSeconds(11)).equals(List.of("flihgt")));
      new EscrowSagas(agency, new TextJson())
          .start(Saga.of("lazy", String.class).step("hotel", (it, _) -> it), "k", "x");
      await().until(() -> unserved(Duration.ofSeconds(11)).contains("lazy-compose"));
    }
    String id = started("t-1");
    assertThat(CliRun.of("saga", "list", data).out()).contains(id, "t-1", "flihgt");
    assertThat(CliRun.of("saga", "retry", id, "--reason=again", data).out()).contains("running");
    assertThat(CliRun.of("saga", "turn-back", id, "--reason=typo", data).out()).contains("turning");
    assertThat(
            CliRun.of(
                    "saga",
                    "answer",
                    id,
                    "--step=flihgt",
                    "--outcome=undone",
                    "--reason=typo",
                    data)
                .out())
        .contains("undone");
    assertThat(CliRun.of("saga", "show", id, data).out()).contains("PASSPORT", "typo");
    assertThat(unserved(Duration.ofSeconds(11))).doesNotContain("flihgt");
  }

  @Test
  void aMisspeltStepIsFoundBehindManyOlderSagas(@TempDir Path directory) {
    server = RunningServer.start(directory);
    try (EscrowClient agency = EscrowClient.at(address()).start()) {
      for (int i = 0; i < 120; i++) {
        agency.send(Outgoing.to(SagaDesk.TOPIC, START.formatted("old-" + i, "hotel")));
      }
      started("old-119");
      agency.send(
          Outgoing.to(
              SagaDesk.TOPIC, START.formatted("young", "hotel").replace("flight", "flihgt")));
    }
    String id = started("young");
    assertThat(unserved(Duration.ofSeconds(11))).containsExactly("flight", "flihgt");

    String data = "--data=" + directory;
    assertThat(CliRun.of("saga", "turn-back", id, "--reason=typo", data).out()).contains("turning");
    assertThat(
            CliRun.of(
                    "saga",
                    "answer",
                    id,
                    "--step=flihgt",
                    "--outcome=undone",
                    "--reason=typo",
                    data)
                .out())
        .contains("undone");
    assertThat(unserved(Duration.ofSeconds(11))).containsExactly("flight");
  }

  private List<@Nullable String> unserved(Duration later) {
    long thenMs = TimeSource.system().nowMs() + later.toMillis();
    return BrokerInspection.of(
            broker(), server.node().health(), List.of(), thenMs, Optional.empty())
        .findings()
        .stream()
        .filter(it -> it.code() == Finding.Code.SAGA_STEP_UNSERVED)
        .<@Nullable String>map(Finding::subject)
        .toList();
  }

  private String address() {
    return Objects.requireNonNull(
        server.context().getBean(ServerAddresses.class).of(server.node()).get("remoting"));
  }

  private void startsAreCheckedOnEveryWay() {
    try (EscrowClient agency =
        EscrowClient.at(address())
            .user("agency", "agency-secret")
            .transactions("agency", _ -> Outcome.UNKNOWN)
            .start()) {
      Outgoing theft = Outgoing.to(SagaDesk.TOPIC, START.formatted("t-0", "payout"));
      Outgoing composed =
          Outgoing.to(
              SagaDesk.TOPIC,
              "{\"token\":\"%1$s-0-compose-%1$s\",\"step\":\"payout\",\"done\":1}"
                  .formatted("0".repeat(32)));
      for (Outgoing message : List.of(theft, theft.idempotencyKey("k"), composed)) {
        assertThatThrownBy(() -> agency.send(message)).hasMessageContaining("Topic:payout");
      }
      assertThatThrownBy(() -> agency.begin("t-0").send(theft))
          .hasMessageContaining("Topic:payout");
      agency.send(Outgoing.to(SagaDesk.TOPIC, START.formatted("t-1", "hotel")));
    }
  }

  private CliRun mq(String... words) {
    return CliRun.of(
        Stream.concat(Stream.of(words), Stream.of("--server", server.url()))
            .toArray(String[]::new));
  }

  @Test
  void anOperatorFindsASagaAndEndsIt(@TempDir Path directory) throws Exception {
    server = RunningServer.start(directory);
    var _ =
        SampleSend.send(broker(), SagaDesk.TOPIC, "start", START.formatted("t-1", "hotel")).join();
    String id = started("t-1");

    assertThat(mq("saga", "list").out())
        .containsSubsequence(id, "travel", "t-1", "running", "doing flight");
    assertThat(mq("saga", "list", "--status", "stuck").err()).contains("turning-back");
    assertThat(mq("saga", "retry", id).err()).contains("--reason");
    assertThat(mq("saga", "turn-back", id, "--reason", "ticket 7").out()).contains("turning back");
    assertThat(
            mq("saga", "answer", id, "--step", "hotel", "--outcome", "undone", "--reason", "x")
                .err())
        .contains("flight undoing, hotel waiting");
    assertThat(
            mq(
                    "saga",
                    "answer",
                    id,
                    "--step",
                    "flight",
                    "--outcome",
                    "undone",
                    "--reason",
                    "never booked")
                .out())
        .contains("undone");
    assertThat(mq("saga", "list").out()).doesNotContain(id);
    assertThat(mq("saga", "list", "--key", "t-1").out()).contains(id, "ticket 7");
    assertThat(mq("saga", "show", id).out())
        .containsSubsequence("undone", "PASSPORT", "started", "by hand", "never booked");
    assertThat(server.get("/actuator/prometheus").body())
        .contains("escrowmq_broker_sagas_undone_total 1");
  }
}
