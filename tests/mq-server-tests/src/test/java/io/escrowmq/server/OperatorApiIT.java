package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.server.overview.BrokerInspection;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Overview;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the REST routes for groups, clients, topics and the overview's findings. */
final class OperatorApiIT {

  @TempDir private static Path directory;
  private static RunningServer server;
  private static BrokerServices broker;

  @BeforeAll
  static void start() {
    server = RunningServer.start(directory);
    broker = server.node().broker();
  }

  @AfterAll
  static void whoWatchesDoesNotKeepTheServerFromStopping() throws Exception {
    HttpRequest live = HttpRequest.newBuilder(URI.create(server.url() + "/api/v1/live")).build();
    try (HttpClient client = HttpClient.newHttpClient();
        InputStream events = client.send(live, BodyHandlers.ofInputStream()).body()) {
      server.close();
      assertThat(new String(events.readAllBytes(), StandardCharsets.UTF_8)).endsWith("\n\n");
    }
  }

  private static void send(String topic, int messages) throws Exception {
    for (int number = 0; number < messages; number++) {
      SampleSend.send(broker, topic, "k" + number, "body").get(60, TimeUnit.SECONDS);
    }
  }

  private static void group(String name, String topic, long offset) {
    broker.operations().groups().createOrUpdate(GroupConfig.of(name, 16));
    broker.offsets().commit(name, new QueueId(topic, 0), offset);
  }

  /** Sends a message back for a retry. A negative delay level makes it a dead letter. */
  private static void giveBack(String group, String topic, int offset, int delayLevel)
      throws Exception {
    long position = broker.offsets().look(new QueueId(topic, 0), offset, 1).getFirst().position();
    broker
        .sending()
        .sendBack(new SendBackRequest(group, position, "", delayLevel, OptionalInt.empty()))
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS);
  }

  private static List<String> names(JsonNode list) {
    List<String> names = new ArrayList<>();
    list.forEach(entry -> names.add(entry.path("name").asString()));
    return names;
  }

  @Test
  void theOverviewSaysWhatNeedsSomebody() throws Exception {
    send("seen", 3);
    group("see-deserted", "seen", 1);
    group("see-failing", "seen", 3);
    giveBack("see-failing", "seen", 0, 9);
    giveBack("see-failing", "seen", 1, -1);
    try (SampleClient _ = SampleClient.consuming(broker, "see-1", "see-failing", "seen")) {
      JsonNode overview = server.json("/api/v1/overview");
      assertThat(finding(overview, "CONSUMERS_ABSENT", "see-deserted").toString())
          .contains(
              "\"severity\":\"LOOK\"",
              "\"count\":2",
              "\"since\":\"20",
              "\"text\":\"see-deserted has 2 messages to consume and no consumer\"",
              "\"page\":\"groups/see-deserted\"",
              "\"command\":\"./mq group show see-deserted\"");
      CliRun status = CliRun.of("status", "--data=" + directory);
      String clusterId = server.node().broker().offsets().positions().identity().clusterId();
      assertThat(status.out())
          .contains("cluster id: " + clusterId, "store: durable")
          .contains("Warning on ", "see-deserted has 2 messages", "./mq group show see-deserted");
      assertThat(finding(overview, "GROUP_FAILING", "see-failing").path("count").asInt())
          .isEqualTo(1);
      assertThat(finding(overview, "DEAD_LETTERS_OPEN", "see-failing").path("count").asInt())
          .isEqualTo(1);
      assertThat(overview.at("/counts/groups").asInt()).isGreaterThanOrEqualTo(2);
      assertThat(overview.at("/counts/deadLetters").asInt()).isGreaterThanOrEqualTo(1);
    }
  }

  @Test
  void theOverviewNamesTheGroupWhoseTransactionsAreParked() throws Exception {
    String rules = "{\"first\":\"100ms\",\"maxAge\":\"1s\",\"operator\":\"ann@desk-7\"}";
    assertThat(
            server.request("PUT", "/api/v1/transactions/rules/groups/parkers", rules).statusCode())
        .isEqualTo(200);
    String handle = SampleSend.half(broker, "parkers", "parked", "p");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          JsonNode overview = server.json("/api/v1/overview");
          assertThat(finding(overview, "TRANSACTIONS_PARKED", "parkers").toString())
              .contains(
                  "\"text\":\"parkers has 1 parked transaction: ",
                  "\"page\":\"transactions?state=PARKED&group=parkers\"",
                  "\"command\":\"./mq tx list --state parked --group parkers\"");
          assertThat(overview.at("/counts/transactions").asInt()).isEqualTo(1);
        });
    assertThat(server.json("/api/v1/overview").path("well").asBoolean()).isFalse();
    CliRun status = CliRun.of("status", "--data=" + directory);
    assertThat(status.code()).isEqualTo(1);
    assertThat(status.out()).contains("action needed", "Urgent on ", "parkers has 1 parked");
    String why = "{\"reason\":\"its application is back\",\"operator\":\"ann@desk-7\"}";
    HttpResponse<String> rearmed =
        server.request("POST", "/api/v1/transactions/" + handle + "/rearm", why);
    assertThat(rearmed.statusCode()).as(rearmed.body()).isEqualTo(200);
    assertThat(rearmed.body()).contains("\"rearmed\"");
  }

  @Test
  void aDeadLetterThatWasSentAgainConcernsNobody() throws Exception {
    send("mended", 2);
    group("menders", "mended", 2);
    server.node().broker().offsets().commit("menders", new QueueId("%RETRY%menders", 0), 0);
    giveBack("menders", "mended", 0, -1);
    giveBack("menders", "mended", 1, -1);
    assertThat(lettersOfMenders()).isEqualTo(2);
    String resends = "/api/v1/dead-letters/menders/resends";
    server.request("POST", resends, "{\"messages\":[{\"queue\":0,\"offset\":0}]}");
    assertThat(lettersOfMenders()).isEqualTo(1);
    server.request("POST", resends, "{\"all\":{},\"reason\":\"mended\"}");
    assertThat(server.json("/api/v1/overview").toString()).doesNotContain("menders gave up");
    server.request("DELETE", "/api/v1/groups/menders?expected=100", "");
  }

  private static int lettersOfMenders() throws Exception {
    JsonNode overview = server.json("/api/v1/overview");
    return finding(overview, "DEAD_LETTERS_OPEN", "menders").path("count").asInt();
  }

  @Test
  void aGroupThatNobodyRunsAnyMoreIsAFindingOfItsOwn() throws Exception {
    send("left-behind", 3);
    group("leavers", "left-behind", 1);
    assertThat(inDays(1).findings())
        .anyMatch(it ->
            it.code() == Code.CONSUMERS_ABSENT
                && it.text().equals("leavers has 2 messages to consume and no consumer"));
    assertThat(inDays(8).findings())
        .anyMatch(it ->
            it.code() == Code.CONSUMERS_ABSENT
                && it.text().contains("no consumer for days")
                && "leavers".equals(it.subject())
                && it.command().equals("./mq group delete leavers --broker b"));
  }

  @Test
  void aKeepingGroupIsReportedAfterTheRetention() throws Exception {
    send("unfinished", 3);
    group("keepers", "unfinished", 1);
    assertThat(inDays(2).findings()).noneMatch(it -> it.text().contains("keeps an old backlog"));
    assertThat(inDays(4).findings())
        .filteredOn(it -> it.text().contains("keeps an old backlog"))
        .singleElement()
        .satisfies(it -> assertThat(it.subject()).isEqualTo("keepers"));
    giveBack("keepers", "unfinished", 0, -1);
    assertThat(inDays(0).findings()).noneMatch(it -> it.text().contains("open dead letter"));
    assertThat(inDays(4).findings())
        .noneMatch(it -> it.code() == Code.CONSUMERS_ABSENT && it.topic() != null)
        .anyMatch(it -> it.text().startsWith("keepers has kept 1 open dead letter "));
    try (SampleClient _ = SampleClient.consuming(broker, "keeper-1", "keepers", "successor")) {
      assertThat(inDays(4).findings())
          .filteredOn(it -> it.code() == Code.CONSUMERS_ABSENT && it.topic() != null)
          .map(Finding::command)
          .containsExactly("./mq group reset keepers unfinished --delete-offsets");
      server.request(
          "POST",
          "/api/v1/groups/keepers/offset-resets",
          "{\"topic\":\"unfinished\",\"to\":\"NONE\",\"expected\":3}");
      send("unfinished", 1);
      assertThat(inDays(4).findings()).noneMatch(it -> it.text().contains("keeps an old backlog"));
    }
    server.request("DELETE", "/api/v1/groups/keepers?expected=100", "");
  }

  @Test
  void anAcknowledgedLossIsQuietUntilMoreIsLost() throws Exception {
    send("expired", 1);
    group("latecomers", "expired", 0);
    expire("expired", 3);
    String id = lossOf("latecomers").path("id").asString();
    assertThat(id).as("the id in an acknowledgement of release 1.2.0").isEqualTo("4455fff5d0cc");
    assertThat(urgentLosses()).isEqualTo(1);

    CliRun run = CliRun.of("finding", "acknowledge", id, "--note=resent", "--data=" + directory);
    assertThat(run.out()).contains("acknowledged: latecomers lost 3 messages");
    assertThat(urgentLosses()).isZero();
    assertThat(CliRun.of("finding", "list", "--data=" + directory).out())
        .containsPattern(id + " +LOOK +acknowledged +MESSAGES_LOST +3 +latecomers +expired");
    assertThat(server.get("/api/v1/audit?action=finding.acknowledge").body())
        .contains("latecomers", "resent");

    expire("expired", 1);
    assertThat(lossOf("latecomers").toString()).contains("\"ACT\"", "\"OPEN\"", "lost 4 messages");
    assertThat(urgentLosses()).isEqualTo(1);

    JsonNode present = finding(server.json("/api/v1/overview"), "CONSUMERS_ABSENT", "latecomers");
    String path = "/api/v1/findings/" + present.path("id").asString() + "/acknowledge";
    assertThat(server.request("POST", path, "{\"note\":\"later\"}").body())
        .contains("FINDING_NOT_ACKNOWLEDGEABLE");
    server.request("DELETE", "/api/v1/groups/latecomers?expected=100", "");
  }

  @Test
  void theBacklogOfADeletedGroupExpiresWithoutAnAlarm() throws Exception {
    send("clicks", 2);
    group("old-report", "clicks", 0);
    server.request("DELETE", "/api/v1/groups/old-report?expected=100", "");
    expire("clicks", 2);

    assertThat(lossOf("clicks").path("severity").asString()).isEqualTo("LOOK");
    assertThat(urgentLosses()).isZero();
  }

  /** Reports a deletion as retention does. */
  private static void expire(String topic, int messages) {
    ((QueueReaders) broker.operations().retention())
        .forgotten(Map.of(new QueueId(topic, 0), new QueueBounds(0, messages)));
  }

  private static JsonNode lossOf(String subject) throws Exception {
    return finding(server.json("/api/v1/overview"), "MESSAGES_LOST", subject);
  }

  private static double urgentLosses() throws Exception {
    String series = "escrowmq_findings_open{code=\"MESSAGES_LOST\",urgent=\"true\"} ";
    return server
        .get("/actuator/prometheus")
        .body()
        .lines()
        .filter(it -> it.startsWith(series))
        .mapToDouble(it -> Double.parseDouble(it.substring(series.length())))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aCommitAfterARollbackIsReportedForADay() throws Exception {
    String handle = SampleSend.half(broker, "contradicted", "c");
    SampleSend.end(broker, handle, TransactionServices.Decision.ROLLBACK);
    assertThat(inDays(0).findings()).noneMatch(it -> it.code() == Code.TRANSACTION_CONFLICTS);
    SampleSend.end(broker, handle, TransactionServices.Decision.COMMIT);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(
                    finding(server.json("/api/v1/overview"), "TRANSACTION_CONFLICTS", "")
                        .toString())
                .contains("At least 1 request ", "./mq tx conflicts --from 1d"));
    assertThat(CliRun.of("tx", "conflicts", "--from", "1d", "--data=" + directory).out())
        .contains(handle);
    String id = conflicts().path("id").asString();
    server.request("POST", "/api/v1/findings/" + id + "/acknowledge", "{\"note\":\"compared\"}");
    assertThat(conflicts().path("state").asString()).isEqualTo("ACKNOWLEDGED");
    String next = SampleSend.half(broker, "contradicted", "d");
    SampleSend.end(broker, next, TransactionServices.Decision.ROLLBACK);
    SampleSend.end(broker, next, TransactionServices.Decision.COMMIT);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> conflicts().path("state").asString().equals("OPEN"));
    assertThat(inDays(2).findings()).noneMatch(it -> it.code() == Code.TRANSACTION_CONFLICTS);
  }

  @Test
  void membersWithDifferentTopicsAreReportedWhileMessagesWait() throws Exception {
    send("halved", 2);
    group("halves", "halved", 1);
    try (SampleClient formerOwner = SampleClient.consuming(broker, "half-1", "halves", "halved");
        SampleClient _ = SampleClient.consuming(broker, "half-2", "halves", "halved")) {
      formerOwner.pull("halves", new QueueId("halved", 0), 1);
      try (SampleClient _ = SampleClient.consuming(broker, "half-3", "halves", "successor")) {
        assertThat(inDays(1).findings())
            .filteredOn(it -> it.code() == Code.SUBSCRIPTIONS_DIFFER && it.state() == null)
            .map(Finding::subject)
            .containsExactly("halves");
      }
      assertThat(inDays(1).findings())
          .noneMatch(it -> it.code() == Code.SUBSCRIPTIONS_DIFFER && it.state() == null);
    }
    server.request("DELETE", "/api/v1/groups/halves?expected=100", "");
  }

  private static JsonNode conflicts() throws Exception {
    return finding(server.json("/api/v1/overview"), "TRANSACTION_CONFLICTS", "");
  }

  private static Overview inDays(int days) {
    long then = Instant.now().plus(Duration.ofDays(days)).toEpochMilli();
    return BrokerInspection.of(broker, server.node().health(), List.of(), then, Optional.of("b"));
  }

  private static JsonNode finding(JsonNode overview, String code, String subject) {
    for (JsonNode finding : overview.path("findings")) {
      if (finding.path("code").asString().equals(code)
          && finding.path("subject").asString("").equals(subject)) {
        return finding;
      }
    }
    throw new AssertionError("no " + code + " about " + subject + " in " + overview);
  }

  @Test
  void theApiDescribesEachOfItsRoutes() throws Exception {
    JsonNode description = server.json("/api/v1/openapi.json");
    assertThat(description.path("openapi").asString()).startsWith("3.1.");
    for (String route : server.routes()) {
      String[] parts = route.split(" ", -1);
      if (parts[1].startsWith("/api/")) {
        JsonNode operation =
            description.path("paths").path(parts[1]).path(parts[0].toLowerCase(Locale.ROOT));
        assertThat(operation.path("responses").size()).as(route).isGreaterThan(1);
      }
    }
  }

  @Test
  void liveFiguresComeAsTheyAre() throws Exception {
    HttpRequest request = HttpRequest.newBuilder(URI.create(server.url() + "/api/v1/live")).build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<InputStream> live = client.send(request, BodyHandlers.ofInputStream());
      assertThat(live.headers().firstValue("Content-Type")).hasValue("text/event-stream");
      // Without this header, a proxy in front of the server buffers several kilobytes of events.
      assertThat(live.headers().firstValue("X-Accel-Buffering")).hasValue("no");
      assertThat(live.headers().allValues("Cache-Control"))
          .containsExactly("no-store, no-transform");
      try (BufferedReader lines =
          new BufferedReader(new InputStreamReader(live.body(), StandardCharsets.UTF_8))) {
        assertThat(lines.readLine()).isEqualTo("event: history");
        assertThat(lines.readLine()).startsWith("data: {\"points\":[");
        assertThat(lines.readLine()).isEmpty();
        send("watched-live", 3);
        for (String line = ""; !line.contains("acknowledgeP99Ms"); line = lines.readLine()) {
          assertThat(line).as("an event").isNotNull();
        }
        assertThat(lines.readLine()).isEmpty();
        assertThat(lines.readLine()).isEqualTo("event: point");
        assertThat(lines.readLine())
            .contains("\"at\":\"20", "\"inPerSecond\":", "\"openTransactions\":");
      }
    }
  }

  @Test
  void aTopicSaysWhoReadsItAndHowFast() throws Exception {
    send("read", 5);
    send("read-too", 5);
    group("reader-near", "read", 4);
    group("reader-far", "read", 1);
    broker.offsets().commit("reader-near", new QueueId("read-too", 0), 0);
    try (SampleClient _ = SampleClient.consuming(broker, "read-1", "reader-new", "read")) {
      JsonNode topic = server.json("/api/v1/topics/read");
      assertThat(topic.path("inPerSecond").asDouble()).isPositive();
      JsonNode readers = topic.path("readers");
      assertThat(readers.size()).isEqualTo(3);
      assertThat(readers.path(1).toString())
          .startsWith("{\"group\":\"reader-far\",\"members\":0,\"lag\":4,\"lagMs\":")
          .contains("\"cause\":\"NO_MEMBER\"", "\"outPerSecond\":0.0");
      assertThat(readers.path(2).path("lag").asLong())
          .as("what it has to read of another topic does not count here")
          .isEqualTo(1);
      assertThat(readers.path(0).path("members").asInt()).isEqualTo(1);
      assertThat(readers.path(0).path("lag").asLong())
          .as("a subscriber without a commit")
          .isEqualTo(5);
      assertThat(CliRun.of("topic", "show", "read", "--data=" + directory).out())
          .contains("reader-far", "no member", "Incoming messages per second: ");
    }
    // The overview lists only the largest lags, and other tests look for theirs.
    List.of("reader-near", "reader-far", "reader-new")
        .forEach(group -> broker.operations().groups().delete(group, true));
  }

  @Test
  void groupsComeInPagesByNameAndByLag() throws Exception {
    send("paged", 5);
    group("page-a", "paged", 4);
    group("page-b", "paged", 0);
    group("page-c", "paged", 2);
    JsonNode first = server.json("/api/v1/groups?limit=2&search=PAGE-");
    assertThat(names(first.path("groups"))).containsExactly("page-a", "page-b");
    assertThat(first.path("total").asInt()).isEqualTo(3);
    JsonNode last =
        server.json(
            "/api/v1/groups?limit=2&search=page-&cursor=" + first.path("nextCursor").asString());
    assertThat(names(last.path("groups"))).containsExactly("page-c");
    assertThat(last.has("nextCursor")).isFalse();
    JsonNode byLag = server.json("/api/v1/groups?limit=2&search=page-&sort=lag");
    assertThat(names(byLag.path("groups"))).containsExactly("page-b", "page-c");
    assertThat(names(server.json("/api/v1/groups?limit=2&search=page-&order=desc").path("groups")))
        .containsExactly("page-c", "page-b");
    assertThat(
            names(
                server
                    .json(
                        "/api/v1/groups?limit=2&search=page-&sort=lag&cursor="
                            + byLag.path("nextCursor").asString())
                    .path("groups")))
        .containsExactly("page-a");
    JsonNode deserted = byLag.path("groups").get(0);
    assertThat(deserted.path("lag").asInt()).isEqualTo(5);
    assertThat(deserted.path("lagMs").asLong(-1)).isBetween(0L, 600_000L);
    assertThat(deserted.path("waitingForRetry").asInt(-1)).isZero();
    assertThat(deserted.path("cause").asString()).isEqualTo("NO_MEMBER");
    assertThat(server.json("/api/v1/groups").path("groups").get(0).has("cause")).isFalse();
  }

  @Test
  void badQuestionsAboutListsAreRefused() throws Exception {
    for (String question :
        List.of("limit=0", "limit=501", "limit=1&cursor=%C3%A4", "limit=1&sort=age", "limit=x")) {
      assertThat(server.get("/api/v1/groups?" + question).statusCode()).as(question).isEqualTo(400);
    }
  }

  @Test
  void aGroupSaysWhoConsumesInItAndWhat() throws Exception {
    send("read", 2);
    group("reading", "read", 1);
    try (SampleClient _ = SampleClient.consuming(broker, "read-1", "reading", "read")) {
      JsonNode group = server.json("/api/v1/groups/reading");
      assertThat(group.path("consumers").toString())
          .isEqualTo(
              "[{\"clientId\":\"read-1\",\"address\":\"localhost:4711\",\"version\":\"5.5.0\","
                  + "\"language\":\"JAVA\",\"subscriptions\":[{\"topic\":\"read\","
                  + "\"expression\":\"paid\"}]}]");
      assertThat(group.path("cause").asString()).isEqualTo("NONE");
      assertThat(group.at("/queues/0/lagMs").asLong(-1)).isBetween(0L, 600_000L);
      assertThat(group.path("lagMs").asLong(-1)).isBetween(0L, 600_000L);
    }
  }

  @Test
  void clientsSayForWhomTheyAreThere() throws Exception {
    broker.topics().createOrUpdate(TopicConfig.of("watched", 1));
    try (SampleClient _ = SampleClient.consuming(broker, "client-b", "watchers", "watched");
        SampleClient _ = SampleClient.producing(broker, "client-a", "makers")) {
      JsonNode clients = server.json("/api/v1/clients?search=CLIENT-&limit=1");
      assertThat(clients.path("total").asInt()).isEqualTo(2);
      assertThat(clients.path("clients").toString())
          .contains("\"clientId\":\"client-a\"", "\"producerGroups\":[\"makers\"]");
      JsonNode next =
          server.json(
              "/api/v1/clients?search=client-&cursor=" + clients.path("nextCursor").asString());
      assertThat(next.path("clients").toString())
          .contains(
              "\"clientId\":\"client-b\"",
              "\"consumerGroups\":[{\"group\":\"watchers\",\"topics\":[\"watched\"]}]");
      assertThat(next.has("nextCursor")).isFalse();
    }
    assertThat(server.json("/api/v1/clients?search=client-").path("total").asInt(-1)).isZero();
  }

  @Test
  void aGroupIsMovedAfterALookAtWhatItMeans() throws Exception {
    send("moved", 6);
    group("moving", "moved", 4);
    String resets = "/api/v1/groups/moving/offset-resets";
    String earliest = "{\"topic\":\"moved\",\"to\":\"EARLIEST\"%s}";
    try (SampleClient client = SampleClient.consuming(broker, "m-1", "moving", "moved")) {
      assertThat(server.request("POST", resets, earliest.formatted(",\"preview\":true")).body())
          .startsWith("{\"applied\":false,\"again\":4,\"skipped\":0,\"queues\":[{\"queue\":0,")
          .contains("\"from\":4,\"to\":0}", "an inbox skips");
      assertThat(offset("moving", "moved")).isEqualTo(4);
      assertThat(client.told).noneMatch(ServerPush.OffsetsReset.class::isInstance);

      assertThat(server.request("POST", resets, earliest.formatted("")).body())
          .contains("\"applied\":true");
      assertThat(offset("moving", "moved")).isZero();
      assertThat(client.told).anyMatch(ServerPush.OffsetsReset.class::isInstance);
    }
    String latest = "{\"topic\":\"moved\",\"to\":\"LATEST\",\"expected\":%d}";
    assertThat(server.request("POST", resets, latest.replace("%d", "null")).body())
        .contains("CONFIRMATION_REQUIRED", "lose 6 messages");
    HttpResponse<String> tooMany = server.request("POST", resets, latest.formatted(5));
    assertThat(tooMany.statusCode()).isEqualTo(409);
    assertThat(tooMany.body()).contains("MORE_THAN_EXPECTED", "lose 6 messages");
    assertThat(offset("moving", "moved")).isZero();
    assertThat(server.request("POST", resets, latest.formatted(6)).body())
        .contains("\"skipped\":6");
    assertThat(offset("moving", "moved")).isEqualTo(6);
    String time =
        "{\"topic\":\"moved\",\"to\":\"TIME\",\"at\":\"2026-01-01T00:00:00Z\",\"reason\":\"ticket"
            + " 7\"}";
    assertThat(server.request("POST", resets, time).body()).contains("\"again\":6");
    assertThat(server.json("/api/v1/audit?subject=moving&limit=1").at("/entries/0").toString())
        .contains("offsets.move", "ticket 7");
  }

  @Test
  void onlyTheBlockingMessageIsSkipped() throws Exception {
    send("stuck", 6);
    group("skipping", "stuck", 4);
    String skips = "/api/v1/groups/skipping/skips";
    String skip = "{\"topic\":\"stuck\",\"queue\":0,\"offset\":4%s}";
    assertThat(server.request("POST", skips, "{}").statusCode()).isEqualTo(400);
    assertThat(server.request("POST", skips, skip.formatted(",\"preview\":true")).body())
        .isEqualTo("{\"applied\":false,\"blocking\":true}");
    assertThat(server.request("POST", skips, skip.formatted(",\"reason\":\"ticket 8\"")).body())
        .contains("\"applied\":true");
    assertThat(server.get("/api/v1/messages/stuck/0/4/life").body())
        .contains("SKIPPED", "ticket 8");

    assertThat(server.request("POST", skips, skip.formatted("")).statusCode()).isEqualTo(409);
    String reset = skip.formatted(",\"to\":\"OFFSET\",\"expected\":1");
    assertThat(server.request("POST", "/api/v1/groups/skipping/offset-resets", reset).statusCode())
        .isEqualTo(409);
    assertThat(offset("skipping", "stuck")).isEqualTo(5);
    broker.operations().groups().delete("skipping", true);
  }

  private static long offset(String group, String topic) {
    return broker.offsets().committed(group, new QueueId(topic, 0), false).orElseThrow();
  }

  @Test
  void aGroupIsNotMovedByABadRequest() throws Exception {
    send("fixed", 1);
    group("fixed", "fixed", 1);
    String resets = "/api/v1/groups/fixed/offset-resets";
    for (String wish :
        List.of(
            "{}",
            "{\"topic\":\"fixed\"}",
            "{\"topic\":\"fixed\",\"to\":\"BEGINNING\"}",
            "{\"topic\":\"fixed\",\"to\":\"TIME\"}",
            "{\"topic\":\"fixed\",\"to\":\"TIME\",\"at\":\"yesterday\"}")) {
      assertThat(server.request("POST", resets, wish).statusCode()).as(wish).isEqualTo(400);
    }
    String earliest = "{\"topic\":\"%s\",\"to\":\"EARLIEST\"}";
    assertThat(server.request("POST", resets, earliest.formatted("none")).body())
        .contains("TOPIC_NOT_FOUND");
    assertThat(
            server
                .request("POST", resets.replace("/fixed/", "/none/"), earliest.formatted("fixed"))
                .body())
        .contains("GROUP_NOT_FOUND");
    assertThat(offset("fixed", "fixed")).isEqualTo(1);
  }

  @Test
  void aGroupIsDeletedOnceNobodyIsInIt() throws Exception {
    send("left", 3);
    group("leaving", "left", 1);
    giveBack("leaving", "left", 0, -1);
    String path = "/api/v1/groups/leaving";
    try (SampleClient _ = SampleClient.consuming(broker, "l-1", "leaving", "left")) {
      assertThat(server.request("DELETE", path, "").body()).contains("GROUP_IN_USE", "l-1");
    }
    assertThat(server.request("DELETE", path + "?preview=true", "").body())
        .startsWith(
            "{\"messages\":3,\"deadLetters\":1,\"waitingForRetry\":0,\"unread\":2,\"members\":[],\"version\"");
    assertThat(server.request("DELETE", path, "").body())
        .contains("CONFIRMATION_REQUIRED", "lose 3");
    assertThat(server.request("DELETE", path + "?expected=2", "").statusCode()).isEqualTo(409);
    assertThat(server.request("DELETE", path + "?expected=3", "").statusCode()).isEqualTo(204);
    assertThat(server.get(path).statusCode()).isEqualTo(404);
    assertThat(server.request("DELETE", path, "").statusCode()).isEqualTo(404);
    assertThat(broker.operations().groups().progress().of("leaving")).isEmpty();
  }

  @Test
  void topicsComeInPagesWithWhatIsInThem() throws Exception {
    send("list-b", 2);
    broker.topics().createOrUpdate(TopicConfig.of("list-a", 1));
    group("list-group", "list-b", 0);
    JsonNode first = server.json("/api/v1/topics?limit=1&search=LIST-");
    assertThat(first.path("total").asInt()).isEqualTo(2);
    assertThat(first.at("/topics/0/name").asString()).isEqualTo("list-a");
    assertThat(first.at("/topics/0/consumerGroups").size()).isZero();
    JsonNode next =
        server.json(
            "/api/v1/topics?limit=1&search=list-&cursor=" + first.path("nextCursor").asString());
    assertThat(next.at("/topics/0/messages").asInt()).isEqualTo(2);
    assertThat(next.at("/topics/0/consumerGroups/0").asString()).isEqualTo("list-group");
    assertThat(next.has("nextCursor")).isFalse();

    assertThat(names(server.json("/api/v1/topics?limit=500").path("topics")))
        .contains("list-a")
        .noneMatch(name -> name.startsWith("%"));
    assertThat(names(server.json("/api/v1/topics?limit=500&system=true").path("topics")))
        .contains("%RETRY%list-group");
    assertThat(names(server.json("/api/v1/topics").path("topics")))
        .contains("list-a", "%RETRY%list-group");
  }

  @Test
  void aTopicIsDeletedAfterALookAtWhatIsLost() throws Exception {
    send("doomed", 3);
    group("doomed-reader", "doomed", 1);
    String path = "/api/v1/topics/doomed";
    String loss =
        "{\"messages\":3,\"unread\":2,\"delayed\":0,\"inTransactions\":0,\"groups\":[\"doomed-reader\"],";
    assertThat(server.request("DELETE", path + "?preview=true", "").body()).startsWith(loss);
    assertThat(server.request("DELETE", path, "").body()).contains("CONFIRMATION_REQUIRED");
    HttpResponse<String> tooMany = server.request("DELETE", path + "?expected=1", "");
    assertThat(tooMany.statusCode()).isEqualTo(409);
    assertThat(tooMany.body()).contains("MORE_THAN_EXPECTED", "lose 2 messages");
    assertThat(server.request("DELETE", path + "?expected=2", "").statusCode()).isEqualTo(204);
    assertThat(server.request("DELETE", path + "?preview=true", "").statusCode()).isEqualTo(404);
  }

  @Test
  void fewerQueuesHideNoMessage() throws Exception {
    broker.topics().createOrUpdate(TopicConfig.of("narrow", 4));
    SampleSend.send(broker, "narrow", 3, "k", "b").get(60, TimeUnit.SECONDS);
    String path = "/api/v1/topics/narrow?%s=%s";
    assertThat(
            server.request("PUT", path.formatted("preview", "true"), "{\"readQueues\":2}").body())
        .contains("\"messages\":0,", "every write queue is readable");
    assertThat(server.request("PUT", path.formatted("preview", "true"), "{\"queues\":2}").body())
        .as("queues with unread messages stay readable")
        .startsWith("{\"messages\":0,\"unread\":0,");
    assertThat(
            server
                .request("PUT", path.formatted("expected", "0"), "{\"readQueues\":2}")
                .statusCode())
        .isEqualTo(200);
    assertThat(server.json("/api/v1/topics/narrow").at("/topic/readQueues").asInt()).isEqualTo(4);
  }

  @Test
  void theCommandLineClientPausesUpdatesAndResetsOneQueue() throws Exception {
    send("tuned", 3);
    group("tuned-group", "tuned", 1);
    assertThat(groupCommand("pause tuned-group").out()).contains("paused tuned-group");
    groupCommand("update tuned-group --retry-delays 10s,90s --priority-factor 80");
    groupCommand("update tuned-group --max-retries 5");
    assertThat(groupCommand("show tuned-group").out())
        .contains(
            "cause: paused since",
            "age of the oldest",
            "5 retries, delays 10s,1m30s, priority.factor=80",
            "IN FLIGHT");
    assertThat(groupCommand("update tuned-group --retry-delays soon").err())
        .contains("are invalid");
    assertThat(groupCommand("update tuned-group --retry-delays default").out())
        .contains("5 retries, default delays");
    String reset = "reset tuned-group tuned --yes --offset ";
    assertThat(groupCommand(reset + "2").err()).contains("needs 'queue'");
    assertThat(groupCommand(reset + "2 --queue 99").err()).contains("has no queue 99");
    assertThat(groupCommand(reset + "4 --queue 0").err()).contains("from 0 to 3");
    assertThat(groupCommand(reset + "2 --queue 0").out()).contains("1 unread messages to skip");
    groupCommand("resume tuned-group");
    assertThat(groupCommand("show tuned-group").out())
        .contains("1 messages behind", "cause: no consumers");
    assertThat(groupCommand("delete tuned-group --yes").code()).isZero();
  }

  private CliRun groupCommand(String arguments) {
    return CliRun.of(
        Stream.concat(
                Stream.of(("group " + arguments).split(" ", -1)), Stream.of("--data=" + directory))
            .toArray(String[]::new));
  }

  @Test
  void theCommandLineClientMovesAndDeletesGroups() throws Exception {
    send("commanded", 3);
    group("commanded-group", "commanded", 2);
    String data = "--data=" + directory;
    CliRun preview =
        CliRun.of(
            "group", "reset", "commanded-group", "commanded", "--earliest", "--preview", data);
    assertThat(preview.out())
        .as(preview.err())
        .contains("would reset the offsets", "topic commanded: 2 messages to redeliver");
    assertThat(CliRun.of("group", "reset", "commanded-group", "commanded", "--latest", data).err())
        .as("nobody is there to confirm")
        .contains("were not reset", "--yes");
    assertThat(offset("commanded-group", "commanded")).isEqualTo(2);
    CliRun moved =
        CliRun.of(
            "group",
            "reset",
            "commanded-group",
            "commanded",
            "--at",
            "2026-01-01T00:00:00Z",
            "--yes",
            data);
    assertThat(moved.out())
        .startsWith("reset the offsets")
        .contains("topic commanded: 2 messages to redeliver, 0 unread messages to skip");
    assertThat(offset("commanded-group", "commanded")).isZero();
    assertThat(CliRun.of("group", "reset", "commanded-group", "commanded", data).code())
        .isEqualTo(2);

    assertThat(CliRun.of("group", "delete", "commanded-group", data).err())
        .contains("was not deleted", "--yes", "with 0 dead letters", "3 unread messages");
    assertThat(CliRun.of("group", "delete", "commanded-group", "--yes", data).out())
        .contains("deleted commanded-group with 0 dead letters");
    assertThat(CliRun.of("group", "delete", "commanded-group", "--yes", data).code()).isEqualTo(3);
    assertThat(CliRun.of("topic", "delete", "commanded", data).err()).contains("--yes");
    assertThat(CliRun.of("topic", "delete", "commanded", "--yes", data).out())
        .contains("deleted commanded (3 messages)");
  }

  @Test
  void aShorterRetentionIsPreviewedAndNeedsConfirmation() throws Exception {
    String data = "--data=" + directory;
    String path = "/api/v1/topics/kept";
    assertThat(CliRun.of("topic", "create", "kept", "--retention=forever", data).out())
        .contains("retention: forever");
    send("kept", 3);
    send("kept", 2);
    group("kept-reader", "kept", 1);

    assertThat(CliRun.of("topic", "update", "kept", "--compact", "--preview", data).out())
        .contains(
            "New retention: forever, compacted",
            "Deletes 2 messages, 1 of them unread",
            "not read by kept-reader: 1",
            "Each queue is compacted by itself",
            "Oldest remaining message: 20");
    assertThat(CliRun.of("topic", "update", "kept", "--retention=30d", data).err())
        .contains("kept was not changed", "--yes");
    for (String body : List.of("{\"retention\":{\"maxAge\":\"30d\"}}", "{\"attributes\":{}}")) {
      assertThat(server.request("PUT", path, body).body()).contains("CONFIRMATION_REQUIRED");
    }
    assertThat(CliRun.of("topic", "show", "kept", data).out()).contains("Retention: forever");

    CliRun shorter =
        CliRun.of(
            "topic", "update", "kept", "--retention=30d", "--retention-size=1GB", "--yes", data);
    assertThat(shorter.out()).contains("Deletes 0 messages", "retention: 30d, at most 1GB");
    assertThat(CliRun.of("topic", "update", "kept", "--retention=60d", data).code()).isZero();
    assertThat(CliRun.of("topic", "list", data).out()).contains("60d, at most 1GB");
    assertThat(CliRun.of("topic", "update", "kept", "--compaction-lag=1m", "--preview", data).err())
        .contains("Only a compacted topic");
    assertThat(CliRun.of("topic", "update", "kep", "--retention=60d", data).code()).isEqualTo(3);

    String asInEarlierReleases = "{\"attributes\":{\"reserve.time\":\"2\"}}";
    CliRun.of("topic", "update", "kept", "--retention-size=none", data);
    assertThat(server.request("PUT", path, asInEarlierReleases).statusCode()).isEqualTo(200);
    assertThat(server.request("DELETE", "/api/v1/groups/kept-reader?expected=100", "").statusCode())
        .isLessThan(300);
  }
}
