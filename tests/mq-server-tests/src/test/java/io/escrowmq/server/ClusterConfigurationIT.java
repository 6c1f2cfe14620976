package io.escrowmq.server;

import static io.escrowmq.server.DevicesIT.mq;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Placements, differences between brokers, and guards that count the messages of four shards. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClusterConfigurationIT {
  private static final String FIRST_THREE = "escrowmq-0,escrowmq-1,escrowmq-2";

  @TempDir static Path directory;
  private static RunningServer server;

  @BeforeAll
  static void start() throws Exception {
    String address;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + socket.getLocalPort();
    }
    server =
        RunningServer.start(
            directory.resolve("data"),
            "--escrowmq.storage.type=raft",
            "--escrowmq.storage.raft.members=" + address,
            "--escrowmq.storage.raft.address=" + address,
            "--escrowmq.cluster.shards=4");
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .until(() ->
            cluster().catalog().refresh().isActive()
                && cluster().brokers().stream()
                    .allMatch(it ->
                        cluster().localBroker(it).isPresent()
                            && cluster()
                                .serverOf(it)
                                .filter(owner -> !owner.http().isEmpty())
                                .isPresent()));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static ClusterServer cluster() {
    return (ClusterServer) server.context().getBean(NodeLifecycle.class).require();
  }

  private static String run(String command) {
    String output = mq(server, command.split(" ", -1));
    assertThat(output).as(command).startsWith("0");
    return output;
  }

  private static String rest(int status, String method, String path, String body) throws Exception {
    HttpResponse<String> response =
        server.request(method, "/api/v1/" + path, body.replace('\'', '"'));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    return response.body().replace('"', '\'');
  }

  private static String get(String path) throws Exception {
    return rest(200, "GET", path, "");
  }

  private static String apply(String yaml) throws Exception {
    return run("apply --yes " + Files.writeString(directory.resolve("file.yaml"), yaml));
  }

  private static List<Integer> queues(String topic) {
    return IntStream.range(0, 4)
        .map(cluster().catalog().refresh().topic(topic).orElseThrow().layout()::queuesOf)
        .boxed()
        .toList();
  }

  private static void awaitDifference(String object) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(run("cluster differences")).contains(object));
  }

  @Test
  void ofConcurrentChangesOfOneVersionOnlyOneIsApplied() throws Exception {
    run("topic create raced --queues 1");
    run("group create racers");
    run("quota set --topic raced --messages-in 1");
    assertOneWins(
        "topics/raced", versionIn(rest(200, "PUT", "topics/raced?preview=true", "{}")), "queues");
    assertOneWins("groups/racers", versionIn(get("groups/racers")), "maxRetries");
    assertOneWins(
        "quotas/topics/raced", versionIn(get("quotas").split("'raced'", -1)[1]), "bytesIn");
    rest(412, "DELETE", "groups/racers?version=none", "");
    rest(412, "DELETE", "quotas/topics/raced?version=none", "");

    Stream.of("messages-out", "bytes-out", "messages-in")
        .parallel()
        .forEach(it -> run("quota set --topic raced --" + it + " 7"));
    assertThat(get("quotas")).contains("'messagesIn':7", "'messagesOut':7", "'bytesOut':7");
    run("quota delete --topic raced");
    run("group delete racers --yes");
    run("topic delete raced --yes");
  }

  private static String versionIn(String json) {
    return json.split("'version':'", -1)[1].split("'", -1)[0];
  }

  private static void assertOneWins(String path, String version, String member) throws Exception {
    List<Callable<Integer>> changes =
        Stream.of(2, 3, 4)
            .<Callable<Integer>>map(it ->
                () ->
                    server
                        .request(
                            "PUT",
                            "/api/v1/" + path + "?version=" + version,
                            "{\"%s\":%s}".formatted(member, it))
                        .statusCode())
            .toList();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(threads.invokeAll(changes))
          .as(path)
          .map(Future::get)
          .containsExactlyInAnyOrder(200, 412, 412);
    }
  }

  @Test
  void aGroupsBacklogOnAllShardsNeedsItsNumber() throws Exception {
    run("topic create owed --queues 1");
    run("group create debtors --keep-unfinished");
    run("group reset debtors owed --earliest --yes");
    cluster().brokers().forEach(it -> run("message send owed a --broker " + it));
    String end = "{'keepUnfinished':false,'confirm':true}";
    assertThat(
            List.of(
                rest(409, "PUT", "groups/debtors", end),
                rest(409, "PUT", "groups/debtors?expected=3", end),
                rest(409, "POST", "groups/debtors/offset-resets", "{'topic':'owed','to':'NONE'}"),
                rest(409, "DELETE", "groups/debtors", ""),
                rest(409, "DELETE", "topics/owed", "")))
        .allSatisfy(it -> assertThat(it).contains("lose 4"));
    rest(200, "PUT", "groups/debtors?expected=4", end);
    rest(204, "DELETE", "groups/debtors?expected=4", "");
    run("topic delete owed --yes");
  }

  @Test
  void onlyAResizeMovesATopic() throws Exception {
    run("topic create orders --queues 2 --brokers " + FIRST_THREE);
    assertThat(run("topic update orders --retention 90d")).doesNotContain("Ordering keys");
    assertThat(apply("topics: {orders: {queues: 2, retention: 91d}}")).contains("Applied 1");
    rest(409, "POST", "topics", "{'name':'orders','brokers':['all']}");
    rest(400, "PUT", "topics/orders", "{'brokers':['escrowmq-9']}");
    rest(400, "PUT", "topics/orders?broker=escrowmq-1", "{'brokers':['all']}");
    assertThat(run("topic update orders --queues 4 --brokers all --preview"))
        .contains("from 6 queues", "to 16 queues", "official RocketMQ producers");
    assertThat(queues("orders")).containsExactly(2, 2, 2, 0);

    run("topic update orders --queues 4 --brokers all");
    assertThat(queues("orders")).containsExactly(4, 4, 4, 4);
    cluster()
        .localBroker("escrowmq-3")
        .orElseThrow()
        .sending()
        .send(new SendRequestBuilder("orders").queue(3).build())
        .toCompletableFuture()
        .join();
    String smaller =
        "topics: {orders: {queues: 2, retention: 91d, brokers: [" + FIRST_THREE + "]}}";
    assertThat(apply(smaller)).contains("escrowmq-3 take no new messages");

    assertThat(queues("orders")).containsExactly(2, 2, 2, 0);
    assertThat(apply(smaller)).contains("No changes.");
    assertThat(get("topics/orders?broker=escrowmq-3")).contains("'readQueues':4", "'messages':1");
    assertThat(get("configuration")).contains("brokers: [escrowmq-0, escrowmq-1, escrowmq-2]");
  }

  @Test
  void aNewSecretEnablesADisabledUserNowhere() throws Exception {
    rest(201, "PUT", "users/left?broker=escrowmq-0", "{'secret':'first-secret','enabled':false}");
    awaitDifference("left");

    rest(200, "PUT", "users/left", "{'secret':'second-secret'}");

    assertThat(get("users/left?broker=escrowmq-2")).contains("'enabled':false");
    rest(204, "DELETE", "users/left", "");
  }

  @Test
  void aCreationReachesTheBrokersThatLackTheObject() throws Exception {
    run("topic create partial --queues 1 --brokers escrowmq-1");
    assertThat(run("topic create partial --queues 2")).contains("Ordering keys move");
    assertThat(queues("partial")).containsExactly(2, 1, 2, 2);
    rest(409, "POST", "topics", "{'name':'partial'}");

    apply("groups: {partial: {brokers: [escrowmq-1]}}");
    run("group create partial");
    rest(409, "POST", "groups", "{'name':'partial'}");
  }

  @Test
  void aDeletionCountsTheMessagesOfAllShardsAndIsAuditedOnce() throws Exception {
    run("topic create spread --queues 1 --brokers escrowmq-1,escrowmq-2");
    rest(409, "POST", "topics", "{'name':'spread','brokers':['all']}");
    rest(
        400,
        "PUT",
        "topics/spread?preview=true",
        "{'brokers':['all'],'retention':{'compact':true}}");
    run("message send spread a --broker escrowmq-1");
    run("message send spread b --broker escrowmq-2");

    assertThat(run("topic delete spread --preview")).contains("2 of them unread");
    assertThat(rest(409, "DELETE", "topics/spread?expected=1", "")).contains("lose 2");
    rest(204, "DELETE", "topics/spread?expected=2", "");

    rest(404, "DELETE", "topics/spread", "");
    assertThat(get("audit?subject=spread"))
        .containsOnlyOnce("topic.create")
        .containsOnlyOnce("topic.delete");
  }

  @Test
  void aChangeWidensNoDifferenceAndThePrintedCommandResolvesIt() throws Exception {
    rest(201, "POST", "users/ann?broker=escrowmq-2", "{'secret':'anns-secret'}");
    awaitDifference("user ann");
    rest(409, "POST", "users/ann", "{'secret':'another'}");
    String seen = versionIn(get("configuration/differences").split("'name':'ann'", -1)[1]);
    rest(200, "PUT", "users/ann", "{'roles':['LOOK']}");
    rest(
        412,
        "POST",
        "configuration/resolutions",
        "{'kind':'user','name':'ann','from':'escrowmq-2','version':'" + seen + "'}");

    rest(404, "GET", "users/ann?broker=escrowmq-0", "");
    assertThat(get("users")).contains("'ann'");
    assertThat(get("overview")).containsOnlyOnce("'code':'BROKERS_DIFFER'");
    String command = "cluster resolve user ann --from escrowmq-2";
    assertThat(run("cluster differences")).contains(command).doesNotContain("anns-secret");

    run(command);
    assertThat(get("users/ann?broker=escrowmq-0")).contains("LOOK");
    assertThat(run("cluster differences")).doesNotContain("user ann");
  }

  @Test
  void aResolutionThatShortensARetentionNeedsAConfirmation() {
    run("topic create kept --queues 1");
    run("topic update kept --retention 90d --broker escrowmq-1");
    awaitDifference("topic kept");

    assertThat(mq(server, "cluster", "resolve", "topic", "kept", "--from=escrowmq-0"))
        .contains("shortens the retention");
    run("cluster resolve topic kept --from escrowmq-0 --yes");
    assertThat(run("cluster differences")).doesNotContain("topic kept");
  }

  @Test
  void eachKindChangesOnOneBrokerAndThenOnAll() throws Exception {
    String one = "?broker=escrowmq-3";
    String rules = "transactions/rules/groups/billing";
    run("group create billing");
    rest(409, "POST", "groups", "{'name':'billing'}");
    rest(
        400,
        "PUT",
        "permissions",
        "{'subject':'sso/bob','entries':[{'resource':'Queue:a','actions':['Pub']}]}");
    rest(200, "PUT", "groups/billing" + one, "{'maxRetries':3}");
    rest(200, "PUT", "groups/billing/paused" + one, "{'paused':true}");
    rest(200, "PUT", "quotas/topics/bob" + one, "{'messagesIn':5}");
    rest(200, "PUT", rules + one, "{'limit':3,'operator':'ann@desk'}");
    rest(
        200,
        "POST",
        "permissions/add" + one,
        "{'subject':'sso/bob','entries':[{'resource':'Topic:a','actions':['Pub']}]}");
    List.of(
            "group billing",
            "pause billing",
            "quota topic:bob",
            "check-rules g:billing",
            "permissions sso/bob")
        .forEach(ClusterConfigurationIT::awaitDifference);
    assertThat(get("configuration")).contains("groups/billing differs", "quotas/Topic:bob differs");

    assertThat(apply("{groups: {billing: {}}, quotas: {'Topic:bob': {messages-in: 5}}}"))
        .contains("update groups/billing on escrowmq-3");
    rest(200, "PUT", "groups/billing/paused", "{'paused':false}");
    rest(200, "DELETE", rules + "?operator=ann@desk", "");
    rest(200, "PUT", "permissions", "{'subject':'sso/bob','entries':[]}");

    assertThat(run("cluster differences")).doesNotContain("billing", "bob");
    rest(204, "DELETE", "groups/billing", "");
    rest(404, "GET", "groups/billing", "");
  }

  /** Runs last, because the broker never follows the catalog again. */
  @Test
  @Order(Integer.MAX_VALUE)
  void aChangeNamesTheBrokerThatWillFollow() {
    ((MessageBroker) cluster().localBroker("escrowmq-3").orElseThrow()).catalog().close();

    assertThat(run("topic create late --json"))
        .containsPattern("will follow: .*escrowmq-3")
        .contains("pendingBrokers");
  }
}
