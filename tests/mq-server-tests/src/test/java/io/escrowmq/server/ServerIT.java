package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.apache.catalina.valves.RemoteIpValve;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** One server for all cases: REST, health, metrics, the endpoints file, the command line client. */
final class ServerIT {

  @TempDir private static Path directory;
  private static RunningServer server;

  @BeforeAll
  static void start() {
    // In Kubernetes, Spring Boot has other defaults.
    server =
        RunningServer.start(
            directory,
            "--spring.main.cloud-platform=kubernetes",
            "--escrowmq.security.allowed-hosts=*.listed.example");
  }

  @Test
  void pagesOfStrangersNeitherReadNorChange() throws Exception {
    new CrossSiteRequestChecks(URI.create(server.url())).checkWithoutUsers();
  }

  @AfterAll
  static void stop() {
    server.close();
    assertThat(directory.resolve("endpoints.json")).doesNotExist();
  }

  @Test
  void healthIsUpWithDetails() throws Exception {
    HttpResponse<String> response = server.get("/actuator/health");
    assertThat(response.statusCode()).isEqualTo(200);
    JsonNode health = server.json("/actuator/health");
    assertThat(health.path("status").asString()).isEqualTo("UP");
    assertThat(health.at("/components/storage/details/state").asString()).isEqualTo("up");
    assertThat(health.at("/components/storage/details/survives").isArray()).isTrue();
    assertThat(health.at("/components/node/details/protocols/remoting").asBoolean()).isTrue();
  }

  @Test
  void onlyHealthInfoAndMetricsAreExposed() throws Exception {
    assertThat(server.json("/actuator").path("_links").propertyNames())
        .containsExactlyInAnyOrder("self", "health", "health-path", "info", "prometheus");
    assertThat(server.get("/actuator/env").statusCode()).isEqualTo(404);
  }

  @Test
  void metricsHaveTheNodeAndTheJvm() throws Exception {
    SampleSend.send(server.node().broker(), "metrics", "k", "b").get(60, TimeUnit.SECONDS);
    assertThat(server.get("/actuator/prometheus").body())
        .contains("escrowmq_up 1.0")
        .contains("# TYPE escrowmq_broker_sent_messages_total counter")
        .contains("rocketmq_messages_in_total")
        .contains("escrowmq_remoting_")
        .contains("escrowmq_storage_")
        .contains("jvm_memory_used_bytes");
  }

  @Test
  void everyMetricOfTheNodeSaysWhatItIs() throws Exception {
    String metrics = server.get("/actuator/prometheus").body();
    assertThat(metrics)
        .contains("# TYPE escrowmq_broker_acknowledge_seconds histogram")
        .contains("escrowmq_broker_slow_sends_total{cause=\"disk\"}")
        .contains("# HELP escrowmq_broker_topics Topics, those of the system included.");
    assertThat(
            metrics
                .lines()
                .filter(line -> line.startsWith("# TYPE escrowmq_"))
                .map(type -> type.split(" ", -1)[2])
                .filter(name -> !metrics.contains("# HELP " + name + " ")))
        .as("in metrics.properties")
        .isEmpty();
  }

  @Test
  void metricsHaveTheDiskOfTheMessagesAndTheLagOfGroups() throws Exception {
    SampleSend.send(server.node().broker(), "lagging", "k", "b").get(60, TimeUnit.SECONDS);
    server.node().broker().offsets().commit("slow", new QueueId("lagging", 0), 0);
    assertThat(server.get("/actuator/prometheus").body())
        .contains("disk_free_bytes{path=\"" + directory + "\"}")
        .contains("rocketmq_consumer_lag_messages{consumer_group=\"slow\",topic=\"lagging\"} 1.0")
        .containsPattern("escrowmq_consumer_lag_max_messages [1-9]");
  }

  /**
   * If the server trusted X-Forwarded-For, a client could forge its address for users' address
   * restrictions and the audit log.
   */
  @Test
  void aClientCannotSayWhereItComesFrom() {
    TomcatWebServer http =
        (TomcatWebServer) ((WebServerApplicationContext) server.context()).getWebServer();
    assertThat(http.getTomcat().getEngine().getPipeline().getValves())
        .noneMatch(RemoteIpValve.class::isInstance);
  }

  @Test
  void endpointsFileNamesEveryListener() throws Exception {
    JsonNode endpoints =
        new JsonMapper().readTree(Files.readString(directory.resolve("endpoints.json")));
    assertThat(endpoints.propertyNames())
        .contains("nameServer", "remoting", "http", "pid", "version");
    assertThat("http://" + endpoints.path("http").asString()).isEqualTo(server.url());
    assertThat(endpoints.path("url").asString()).isEqualTo(server.url());
    assertThat(endpoints.path("nameServer").asString()).matches("127\\.0\\.0\\.1:[1-9]\\d+");
    assertThat(endpoints.path("pid").asLong()).isEqualTo(ProcessHandle.current().pid());
  }

  @Test
  void topicsLiveOverRest() throws Exception {
    HttpResponse<String> created =
        server.request("POST", "/api/v1/topics", "{\"name\":\"orders\",\"queues\":2}");
    assertThat(created.statusCode()).isEqualTo(201);
    assertThat(server.request("POST", "/api/v1/topics", "{\"name\":\"orders\"}").statusCode())
        .isEqualTo(409);
    SampleSend.send(server.node().broker(), "orders", "k1", "b").get(60, TimeUnit.SECONDS);
    JsonNode described = server.json("/api/v1/topics/orders");
    assertThat(described.path("messages").asLong()).isEqualTo(1);
    assertThat(described.path("queues").size()).isEqualTo(2);
    HttpResponse<String> changed =
        server.request("PUT", "/api/v1/topics/orders", "{\"queues\":3,\"writable\":false}");
    assertThat(changed.statusCode()).isEqualTo(200);
    assertThat(server.json("/api/v1/topics/orders").at("/topic/writable").asBoolean()).isFalse();
    assertThat(server.json("/api/v1/topics/orders").at("/topic/readQueues").asInt()).isEqualTo(3);
    assertThat(server.request("DELETE", "/api/v1/topics/orders?expected=1", "").statusCode())
        .isEqualTo(204);
    assertThat(server.get("/api/v1/topics/orders").statusCode()).isEqualTo(404);
  }

  @Test
  void fewerQueuesHideNoMessage() throws Exception {
    server.request("POST", "/api/v1/topics", "{\"name\":\"shrinks\",\"queues\":8}");
    BrokerServices broker = server.node().broker();
    SampleSend.send(broker, "shrinks", 5, "k", "b").get(60, TimeUnit.SECONDS);
    String fewer = "{\"queues\":1}";
    assertThat(server.request("PUT", "/api/v1/topics/shrinks", fewer).body())
        .contains("\"readQueues\":6", "\"writeQueues\":1", "up to 5 stay readable");
    assertThat(server.json("/api/v1/topics/shrinks").path("messages").asLong()).isEqualTo(1);
    assertThat(server.request("PUT", "/api/v1/topics/shrinks", "{\"readQueues\":2}").body())
        .contains("\"readQueues\":6", "stay readable");
    broker.offsets().commit("reader", new QueueId("shrinks", 5), 1);
    assertThat(server.request("PUT", "/api/v1/topics/shrinks", fewer).body())
        .contains("\"readQueues\":6");
  }

  @Test
  void groupsSayHowFarTheyAreBehind() throws Exception {
    BrokerServices broker = server.node().broker();
    broker.operations().groups().createOrUpdate(GroupConfig.of("failing", 16));
    for (String key : List.of("a", "b", "c")) {
      SampleSend.send(broker, "failures", key, "b").get(60, TimeUnit.SECONDS);
    }
    QueueId queue = new QueueId("failures", 0);
    Message first = broker.offsets().look(queue, 0, 1).getFirst();
    broker
        .sending()
        .sendBack(new SendBackRequest("failing", first.position(), "", 9, OptionalInt.empty()))
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS);
    broker.offsets().commit("failing", queue, 1);
    JsonNode group = server.json("/api/v1/groups/failing");
    assertThat(group.path("lag").asLong()).isEqualTo(3);
    assertThat(group.path("waitingForRetry").asLong()).isEqualTo(1);
    assertThat(group.path("queues").size()).isEqualTo(4);
    assertThat(server.get("/api/v1/groups").body())
        .contains("{\"name\":\"failing\",\"members\":[],\"lag\":3}");
    assertThat(server.get("/api/v1/groups/nobody").statusCode()).isEqualTo(404);
  }

  @Test
  void messagesAreFoundByKeyAndIds() throws Exception {
    SampleSend.send(server.node().broker(), "found", "key-1", "héllo").get(60, TimeUnit.SECONDS);
    JsonNode byKey = server.json("/api/v1/messages?topic=found&key=key-1");
    assertThat(byKey.path("complete").asBoolean()).isTrue();
    JsonNode message = byKey.path("messages").get(0);
    assertThat(message.path("body").asString()).isEqualTo("héllo");
    assertThat(message.path("keys").get(0).asString()).isEqualTo("key-1");
    assertThat(
            server
                .json("/api/v1/messages?topic=found&id=unique-key-1")
                .at("/messages/0/offset")
                .asLong())
        .isZero();
    String offsetId =
        "7F00000100002A9F" + String.format("%016X", message.path("position").asLong());
    assertThat(server.json("/api/v1/messages?id=" + offsetId).at("/messages/0/topic").asString())
        .isEqualTo("found");
  }

  @Test
  void errorsAreProblemsWithCodeAndHint() throws Exception {
    HttpResponse<String> missing = server.get("/api/v1/topics/nothing-here");
    assertThat(missing.statusCode()).isEqualTo(404);
    assertThat(missing.headers().firstValue("Content-Type"))
        .hasValueSatisfying(type -> assertThat(type).startsWith("application/problem+json"));
    JsonNode problem = new JsonMapper().readTree(missing.body());
    assertThat(problem.path("code").asString()).isEqualTo("TOPIC_NOT_FOUND");
    assertThat(problem.path("hint").asString()).contains("mq topic create");
    assertThat(server.json("/api/v1/messages").path("code").asString())
        .isEqualTo("INVALID_PARAMETER");
    assertThat(server.request("POST", "/api/v1/topics", "{not json").statusCode()).isEqualTo(400);
    assertThat(server.json("/api/v1/unknown").path("code").asString()).isNotEmpty();
    assertThat(server.request("PUT", "/api/v1/topics/bad%20name!", "{}").statusCode())
        .isEqualTo(400);
  }

  @Test
  void anAbsentNumberIsNotReadAsZero() throws Exception {
    HttpResponse<String> ack =
        server.request(
            "POST",
            "/api/v1/groups/g/ack",
            "{\"topic\":\"t\",\"receipts\":[{\"queue\":0,\"popTimeMs\":1,\"generation\":1}]}");
    assertThat(ack.statusCode()).isEqualTo(400);
    assertThat(ack.body()).contains("receipts.0.offset");
  }

  @Test
  void aMemberThatDoesNotExistIsRefusedWithTheNearest() throws Exception {
    HttpResponse<String> misspelt =
        server.request("POST", "/api/v1/topics", "{\"name\":\"misspelt\",\"queue\":2}");
    assertThat(misspelt.statusCode()).isEqualTo(400);
    assertThat(misspelt.body()).contains("'queue'", "Did you mean 'queues'?", "INVALID_REQUEST");
    HttpResponse<String> broken =
        server.request("POST", "/api/v1/topics", "{\"name\":\"misspelt\",\"queues\":4.5}");
    assertThat(broken.statusCode()).isEqualTo(400);
    assertThat(broken.body()).contains("The member 'queues'");
    assertThat(server.get("/api/v1/topics/misspelt").statusCode()).isEqualTo(404);
  }

  @Test
  void clusterSaysWhoAndWhere() throws Exception {
    JsonNode cluster = server.json("/api/v1/cluster");
    assertThat(cluster.path("cluster").asString()).isEqualTo("DefaultCluster");
    assertThat(cluster.at("/endpoints/remoting").asString()).startsWith("127.0.0.1:");
    assertThat(cluster.path("durability").asString()).isEqualTo("DURABLE");
    assertThat(cluster.path("survives").isArray()).isTrue();
    assertThat(cluster.at("/health/canSend").asBoolean()).isTrue();
    assertThat(cluster.path("statistics").isEmpty()).isFalse();
  }

  @Test
  void aServerAloneHasNobodyWhoTakesItsShardsOver() throws Exception {
    assertThat(server.json("/api/v1/cluster/status").path("well").asBoolean()).isTrue();
    HttpResponse<String> refused = server.request("POST", "/api/v1/cluster/drain", "");
    assertThat(refused.statusCode()).isEqualTo(409);
    assertThat(refused.body()).contains("no other server can take over");
    assertThat(server.request("DELETE", "/api/v1/cluster/drain", "").statusCode()).isEqualTo(409);
  }

  @Test
  void anOperatorCreatesAGroupOnce() throws Exception {
    String data = "--data=" + directory;
    CliRun created = CliRun.of("group", "create", "cli%2Egroup", data);
    assertThat(created.code()).as(created.err()).isZero();
    assertThat(CliRun.of("group", "create", "cli%2Egroup", data).code()).isEqualTo(4);
    assertThat(CliRun.of("group", "create", "cli.group", data).code()).isEqualTo(2);
    assertThat(server.request("POST", "/api/v1/groups", "{}").statusCode()).isEqualTo(400);
    assertThat(CliRun.of("group", "show", "cli%2Egroup", data).out()).contains("0 members");
    assertThat(CliRun.of("group", "delete", "cli%2Egroup", "--yes", data).code()).isZero();
  }

  @Test
  void theCommandLineClientDoesTheSame() {
    String data = "--data=" + directory;
    CliRun created = CliRun.of("topic", "create", "cli-topic", "--queues", "2", data);
    assertThat(created.code()).as(created.err()).isZero();
    assertThat(CliRun.of("topic", "create", "cli-topic", data).code()).isEqualTo(4);
    assertThat(CliRun.of("topic", "list", data).out()).contains("cli-topic");
    assertThat(CliRun.of("topic", "show", "cli-topic", data).out()).contains("MAX OFFSET");
    assertThat(CliRun.of("topic", "show", "cli-topic", "--json", data).out())
        .contains("\"writeQueues\" : 2");
    assertThat(CliRun.of("topic", "show", "none", data).code()).isEqualTo(3);
    assertThat(CliRun.of("topic", "delete", "cli-topic", "--yes", data).code()).isZero();
    assertThat(CliRun.of("group", "list", data).code()).isZero();
    assertThat(CliRun.of("cluster", "show", data).out())
        .contains("DefaultCluster")
        .containsPattern("survives +nothing");
    assertThat(CliRun.of("cluster", "status", data).out()).contains("does not share its store");
    CliRun drained = CliRun.of("cluster", "drain", data);
    assertThat(drained.code()).isEqualTo(4);
    assertThat(drained.err()).contains("no other server can take over");
    assertThat(CliRun.of("doctor", data).out()).contains("disk sync");
    CliRun missing = CliRun.of("message", "get", "--topic", "t", "--id", "none", data);
    assertThat(missing.code()).isEqualTo(3);
    assertThat(missing.err()).contains("No visible message");
  }

  @Test
  void usersAndTheirRightsAreManagedFromTheCommandLine() throws IOException {
    String data = "--data=" + directory;
    String secret = "--secret-file=" + Files.writeString(directory.resolve("pw"), "app-secret\n");
    CliRun unasked = CliRun.of("user", "set", "app", data);
    assertThat(unasked.code()).isEqualTo(2);
    assertThat(unasked.err()).contains("no terminal", "--secret-file");
    CliRun made = CliRun.of("user", "set", "app", secret, "--roles", "look,settle", data);
    assertThat(made.out()).as(made.err()).contains("app: normal user, roles: look, settle");
    assertThat(CliRun.of("user", "create", "app", secret, data).code()).isEqualTo(4);
    assertThat(CliRun.of("user", "update", "nobody", secret, data).code()).isEqualTo(3);
    assertThat(CliRun.of("acl", "deny", "sso/Ann", "Topic:pay", "get", data).code()).isZero();
    assertThat(CliRun.of("acl", "allow", "sso/ann", "Topic:pay", "pub", data).code()).isZero();
    assertThat(
            CliRun.of("acl", "delete", "sso/ann", "Topic:pay", "--decision", "allow", data).code())
        .isZero();
    assertThat(CliRun.of("acl", "list", data).out())
        .containsPattern("sso/ann +Topic:pay +deny")
        .doesNotContain("allow");
    CliRun allowed = CliRun.of("acl", "allow", "app", "Topic:orders*", "pub", data);
    assertThat(allowed.out())
        .as(allowed.err())
        .containsPattern("Topic:orders\\* +allow +Pub +everywhere");
    assertThat(CliRun.of("user", "show", "app", data).out()).contains("settle", "Topic:orders*");
    assertThat(CliRun.of("user", "delete", "app", data).code()).as("nobody confirmed").isEqualTo(1);
    assertThat(CliRun.of("user", "delete", "app", "--yes", "--reason", "=left", data).code())
        .isZero();
    CliRun audit = CliRun.of("audit", "--subject", "app", "--limit", "2", data);
    assertThat(audit.out())
        .as(audit.err())
        .containsPattern("rest@127.0.0.1 +user.delete +app .*=left")
        .contains("rights.update", "There are more");
    Path csv = directory.resolve("audit.csv");
    CliRun export = CliRun.of("audit", "export", "--output=" + csv, data);
    assertThat(export.code()).as(export.err()).isZero();
    assertThat(csv)
        .content()
        .startsWith("at,user,from")
        .contains("'=left")
        .doesNotContain("-secret");
  }
}
