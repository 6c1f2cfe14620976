package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.overview.BrokerInspection;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.Windows;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests how operators view and manage stream applications, on a server with two shards. */
@Tag("campaign")
final class StreamOperationsIT {
  private static final String FIRST = "escrowmq-0";
  private static final String SECOND = "escrowmq-1";
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

  @TempDir private static Path directory;
  private static RunningServer server;

  /** The words on which the application fails, before and after its {@code keyBy}. */
  private final Set<String> unreadable = ConcurrentHashMap.newKeySet();

  private final Set<String> uncountable = ConcurrentHashMap.newKeySet();

  @BeforeAll
  static void start() throws Exception {
    String member;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
    server =
        RunningServer.start(
            directory,
            "--escrowmq.storage.type=raft",
            "--escrowmq.storage.raft.members=" + member,
            "--escrowmq.cluster.shards=2",
            "--escrowmq.cluster.lease=30s",
            "--escrowmq.streams.max-state-size=1KB");
    soon(() -> assertThat(NodeLifecycle.brokers(cluster())).hasSize(2));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static ClusterServer cluster() {
    return (ClusterServer) server.context().getBean(NodeLifecycle.class).require();
  }

  private static BrokerServices broker(String name) {
    return cluster().localBroker(name).orElseThrow();
  }

  private static void soon(ThrowingRunnable assertion) {
    await().atMost(AWAIT_TIMEOUT).untilAsserted(assertion);
  }

  private static CliRun mq(String words) {
    return CliRun.of(
        Stream.concat(Stream.of(words.split(" ")), Stream.of("--data=" + directory))
            .toArray(String[]::new));
  }

  private static String done(String words) {
    CliRun run = mq(words);
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private static void refused(String words, int code, String... texts) {
    CliRun run = mq(words);
    assertThat(run.code()).as(run.out() + run.err()).isEqualTo(code);
    assertThat(run.err()).contains(texts);
  }

  private static void sendToBoth(String topic, String word) {
    for (String broker : List.of(FIRST, SECOND)) {
      SampleSend.send(broker(broker), topic, "k", word).join();
    }
  }

  private static Streams run(Topology topology) {
    return Streams.connect(
            server.context().getBean(ServerAddresses.class).of(cluster()).get("nameServer"))
        .start(topology);
  }

  /** Counts the words of the topic NAME-in. */
  private Table<String, Long> counting(Topology topology) {
    String topic = topology.application() + "-in";
    done("topic create " + topic + " --queues=1");
    return topology.stream(topic, Format.text())
        .map(word -> checked(word, unreadable), Format.text())
        .keyBy("by-word", word -> word, Format.text())
        .sum("words", word -> checked(word, uncountable).isEmpty() ? 0 : 1);
  }

  private static String checked(String word, Set<String> bad) {
    if (bad.contains(word)) {
      throw new IllegalStateException("cannot stand " + word);
    }
    return word;
  }

  private static JsonNode shown(String application) throws Exception {
    return server.json("/api/v1/streams/" + application);
  }

  private static void reaches(String application, String state, long parked, long lag) {
    soon(() -> {
      JsonNode it = shown(application).path("application");
      assertThat(
              List.of(
                  it.path("state").asString(""),
                  it.path("parkedTasks").asLong(-1),
                  it.path("lag").asLong(-1)))
          .isEqualTo(List.of(state, parked, lag));
    });
  }

  private static List<String> findings(String broker, String subject, Duration later) {
    long thenMs = TimeSource.system().nowMs() + later.toMillis();
    return BrokerInspection.of(
            broker(broker), cluster().health(), List.of(), thenMs, Optional.of(broker))
        .findings()
        .stream()
        .filter(it -> subject.equals(it.subject()))
        .map(Finding::code)
        .map(Enum::name)
        .toList();
  }

  @Test
  void tasksOfOneNameAreSkippedOneByOneAndRetriedTogether() throws Exception {
    Topology topology = Topology.of("reads");
    Table<String, Long> counts = counting(topology);
    topology.stream("misspelt", Format.text()).to("copies");
    unreadable.add("bad");
    sendToBoth("reads-in", "bad");
    sendToBoth("reads-in", "good");
    try (Streams streams = run(topology)) {
      reaches("reads", "PARKED", 2, 4);
      assertThat(done("streams list")).containsPattern("reads +parked +1 +2 +4 ");
      assertThat(done("streams show reads"))
          .contains(
              "reads-in@0 on " + FIRST,
              "reads-in@0 on " + SECOND,
              "cannot stand bad",
              "key by by-word",
              "topic misspelt does not exist");
      assertThat(done("streams show reads --mermaid")).startsWith("flowchart TD");
      assertThat(findings(FIRST, "reads", Duration.ofMinutes(2))).containsExactly("STREAM_PARKED");
      assertThat(server.get("/actuator/prometheus").body())
          .contains(
              "escrowmq_stream_parked_tasks{broker=\"escrowmq-1\",stream=\"reads\"} 1.0",
              "escrowmq_stream_lag_events{broker=\"escrowmq-0\",stream=\"reads\"} 2.0",
              "# TYPE escrowmq_stream_failed_total counter",
              "# HELP escrowmq_stream_state_used_percent How much");

      refused(
          "streams resume reads --task=reads-in@0 --skip",
          ExitCode.CONFLICT,
          FIRST,
          SECOND,
          "--broker");
      refused("streams resume reads --task=reads-in@7", ExitCode.NOT_FOUND, "no task 'reads-in@7'");
      refused("streams resume reads --task= --skip", ExitCode.NOT_FOUND, "no task ''");
      String elsewhere = "{\"task\":\"reads-in@0\",\"skip\":true,\"origin\":\"an earlier event\"}";
      assertThat(server.request("POST", "/api/v1/streams/reads/resume", elsewhere).body())
          .contains("\"tasks\":[]");
      reaches("reads", "PARKED", 2, 4);

      assertThat(
              done(
                  "streams resume reads --task=reads-in@0 --skip --reason=junk --broker=" + SECOND))
          .contains("offset 0 of topic reads-in, queue 0 on " + SECOND);
      reaches("reads", "PARKED", 1, 2);
      unreadable.clear();
      assertThat(done("streams resume reads")).contains(FIRST).doesNotContain(SECOND);
      soon(() ->
          assertThat(streams.scan(counts, 9)).containsEntry("bad", 1L).containsEntry("good", 2L));
      reaches("reads", "RUNNING", 0, 0);
      assertThat(shown("reads").at("/application/failed").asInt()).isOne();
      assertThat(done("streams resume reads")).contains("no task is parked");
      assertThat(done("audit --action=streams. --broker=" + SECOND))
          .contains("streams.skip", "junk");
    }
  }

  @Test
  void aPartitionWaitsForEventsOfBothShardsAndAResetForgetsThemOnBoth() throws Exception {
    Topology topology = Topology.of("sums");
    Table<String, Long> counts = counting(topology);
    uncountable.add("bad");
    sendToBoth("sums-in", "bad");
    try (Streams streams = run(topology)) {
      soon(() -> {
        List<JsonNode> waiting =
            shown("sums")
                .path("tasks")
                .valueStream()
                .filter(it -> it.path("lag").asLong() > 0)
                .toList();
        assertThat(waiting).hasSize(1);
        assertThat(waiting.getFirst().path("lag").asLong()).isEqualTo(2);
        assertThat(waiting.getFirst().at("/progress/parked/step").asString("")).isEqualTo("words");
      });
      assertThat(shown("sums").path("tasks")).hasSize(2 + 32);
      refused("streams reset sums --yes", ExitCode.CONFLICT, "Stop its instances first");
      uncountable.clear();
      done("streams resume sums");
      soon(() -> assertThat(streams.get(counts, "bad")).isEqualTo(Optional.of(2L)));
      reaches("sums", "RUNNING", 0, 0);
    }
    reaches("sums", "STOPPED", 0, 0);
    sendToBoth("sums-in", "later");
    reaches("sums", "NO_INSTANCE", 0, 2);
    assertThat(findings(FIRST, "sums", Duration.ofDays(2))).containsExactly("CONSUMERS_ABSENT");
    assertThat(findings(FIRST, "sums", Duration.ofDays(8)))
        .as("the missing instance, and the backlog that has outlived the retention")
        .containsExactly("CONSUMERS_ABSENT", "CONSUMERS_ABSENT");
    itsGroupHasOnlyTopicsAndStaysAsItIs();

    refused("streams reset sums", ExitCode.FAILED, "sums was not reset", "--yes");
    refused("streams reset sums --yes --broker=" + FIRST, ExitCode.USAGE, "all brokers");
    assertThat(done("streams reset sums --preview")).contains("1 rows of state", FIRST, SECOND);
    assertThat(broker(FIRST).operations().streamAdmin().reset("sums")).isTrue();
    assertThat(done("streams list")).containsPattern("sums +half reset");
    assertThat(done("streams reset sums --yes")).contains(SECOND).doesNotContain(FIRST);
    refused("streams show sums", ExitCode.NOT_FOUND, "no stream application sums");
    done("group delete sums --yes --broker=" + FIRST);
  }

  private static void itsGroupHasOnlyTopicsAndStaysAsItIs() {
    for (String broker : List.of(FIRST, SECOND)) {
      soon(() ->
          assertThat(done("group show sums --broker=" + broker))
              .contains("1 messages behind", "streams show sums"));
      assertThat(broker(broker).operations().groups().progress().of("sums").keySet())
          .allMatch(queue -> queue.topic().equals("sums-in"));
    }
    refused(
        "group delete sums --preview --broker=" + FIRST, ExitCode.CONFLICT, "streams reset sums");
    refused(
        "group reset sums sums-in --latest --yes --broker=" + FIRST,
        ExitCode.CONFLICT,
        "streams reset sums");
  }

  @Test
  void aStalledWatermarkAndALateEventAreNamed() throws Exception {
    Topology topology = Topology.of("meters");
    done("topic create meters-in --queues=1");
    topology.stream("meters-in", Format.text())
        .timestamps(time -> Instant.ofEpochMilli(Long.parseLong(time)))
        .keyBy("by-none", _ -> "all", Format.text())
        .window(Windows.tumbling(Duration.ofSeconds(1)))
        .count("readings");
    String now = "" + System.currentTimeMillis();
    SampleSend.send(broker(FIRST), "meters-in", "k", now).join();
    SampleSend.send(broker(SECOND), "meters-in", "k", "5000").join();
    String servers =
        server.context().getBean(ServerAddresses.class).of(cluster()).get("nameServer");
    try (Streams streams = Streams.connect(servers).idleAfter(Duration.ofDays(1)).start(topology)) {
      soon(() ->
          assertThat(done("streams show meters"))
              .containsPattern("meters +stalled")
              .contains("queue meters-in@0 on " + SECOND, "1970-01-01T00:00:05Z"));
      assertThat(findings(SECOND, "meters", Duration.ZERO)).containsExactly("STREAM_STALLED");
      assertThat(shown("meters").at("/application/watermarkAgeMs").asLong())
          .isGreaterThan(Duration.ofDays(365).toMillis());

      SampleSend.send(broker(SECOND), "meters-in", "k", now).join();
      reaches("meters", "RUNNING", 0, 0);
      SampleSend.send(broker(SECOND), "meters-in", "k", "6000").join();
      soon(() ->
          assertThat(
                  Stream.of(FIRST, SECOND)
                      .flatMap(it -> findings(it, "meters", Duration.ZERO).stream()))
              .containsExactly("LATE_EVENTS"));
      assertThat(done("message browse meters-late")).contains("6000");
      assertThat(streams.lastError()).isEmpty();
    }
    soon(() -> assertThat(done("streams reset meters --yes")).contains("deleted the positions"));
  }

  @Test
  void aLimitIsNamed() throws Exception {
    Topology topology = Topology.of("hoard");
    done("topic create hoard-in --queues=1");
    topology.stream("hoard-in", Format.text())
        .keyBy("by-none", _ -> "all", Format.text())
        .reduce("texts", String::concat);
    SampleSend.send(broker(FIRST), "hoard-in", "k", "x".repeat(2_000)).join();
    try (Streams _ = run(topology)) {
      soon(() ->
          assertThat(done("streams show hoard"))
              .containsPattern("hoard +refused")
              .contains("escrowmq.streams.max-state-size"));
      soon(() ->
          assertThat(
                  Stream.of(FIRST, SECOND)
                      .flatMap(it -> findings(it, "hoard", Duration.ZERO).stream()))
              .contains("STREAM_REFUSED"));
    }
    soon(() ->
        assertThat(done("streams reset hoard --yes"))
            .contains("deleted the positions", FIRST, SECOND));
    assertThat(done("streams list")).doesNotContain("hoard");
  }
}
