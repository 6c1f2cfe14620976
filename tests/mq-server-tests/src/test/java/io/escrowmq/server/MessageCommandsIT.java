package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.CliRun;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code message send}, {@code tail} and {@code consume}. Each case has topics of its own. */
@Tag("campaign")
final class MessageCommandsIT {

  @TempDir private static Path directory;
  private static RunningServer server;

  @BeforeAll
  static void start() {
    server = RunningServer.start(directory.resolve("data"));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static CliRun mq(InputStream in, OutputStream bytes, String line) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String whole = line.contains("--server") ? line : line + " --server " + server.url();
    Cli cli = new Cli(new CommandEnvironment(in, bytes, Set.of(), Map.of()));
    int code = Cli.run(cli, new PrintWriter(out), new PrintWriter(err), whole.split(" ", -1));
    String printed = bytes instanceof ByteArrayOutputStream kept ? kept.toString(UTF_8) : "";
    return new CliRun(code, printed + out, err.toString());
  }

  private static CliRun mq(String input, String line) {
    return mq(new ByteArrayInputStream(input.getBytes(UTF_8)), new ByteArrayOutputStream(), line);
  }

  private static String succeed(String input, String line) {
    CliRun run = mq(input, line);
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private static void topic(String name, int queues) {
    succeed("", "topic create " + name + " --queues " + queues);
  }

  private static List<String> bodies(String topic) {
    return succeed("", "message tail " + topic + " --from-beginning -e --format body")
        .lines()
        .toList();
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private static String token(CliRun failed) {
    return failed.err().substring(failed.err().lastIndexOf("--resume")).strip();
  }

  private static CompletableFuture<CliRun> inBackground(Supplier<CliRun> command) {
    return CompletableFuture.supplyAsync(command, task -> Thread.ofPlatform().daemon().start(task));
  }

  @Test
  void theOutputOfConsumeIsSentBackWithoutLoss() throws IOException {
    topic("source", 1);
    topic("copy", 1);
    ByteArrayOutputStream zlib = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(zlib)) {
      out.write("inflated".getBytes(UTF_8));
    }
    List<String> records =
        List.of(
            "\"keys\":[\"a\",\"b\"],\"tag\":\"t\",\"orderingKey\":\"o\",\"properties\":{\"p\":\"ë\"},\"body\":\"二\\n\"}",
            "\"bodyBase64\":\"ABv/\"}",
            "\"packed\":\"zstd\",\"bodyBase64\":\"KLUv/QA=\"}",
            "\"body\":\"\"}");
    String packed =
        "{\"packed\":\"zlib\",\"bodyBase64\":\"%s\"}"
            .formatted(Base64.getEncoder().encodeToString(zlib.toByteArray()));
    succeed("{" + String.join("\n{", records) + packed, "message send source --format jsonl");

    Path file = directory.resolve("consumed");
    succeed("", "message consume source --group copier --limit 2 --output " + file);
    succeed("", "message consume source --group copier -e --output " + file);
    assertThat(OwnerOnlyPermissions.permissionsOfOthers(file)).isEmpty();
    assertThat(succeed("", "message consume source --group copier -e")).isEmpty();
    assertThat(succeed(Files.readString(file), "message send copy")).contains("sent 5 messages");

    List<String> copied = succeed("", "message tail copy --from-beginning -e").lines().toList();
    assertThat(copied).hasSize(5);
    IntStream.range(0, 4).forEach(i -> assertThat(copied.get(i)).endsWith("Z\"," + records.get(i)));
    assertThat(copied.getLast()).endsWith("Z\",\"body\":\"inflated\"}");
    assertThat(succeed("", "audit --action message.send --json"))
        .contains("idempotencyKey", "copy");
  }

  @Test
  void messagesThatCouldNotBeWrittenStayInTheGroup() {
    topic("kept", 1);
    succeed("a\nb\n", "message send kept");
    OutputStream full =
        new OutputStream() {
          @Override
          public void write(int value) throws IOException {
            throw new IOException("No space left on device");
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            write(0);
          }
        };
    CliRun failed = mq(InputStream.nullInputStream(), full, "message consume kept --group g -e");
    assertThat(failed.code()).isEqualTo(ExitCode.FAILED);
    assertThat(failed.err()).contains("No space left", "2 messages were not acknowledged");
    assertThat(
            succeed(
                "", "message consume kept --group g --limit 2 --idle-timeout 30s --format body"))
        .isEqualTo("a\nb\n");
  }

  @Test
  void aGroupKeepsItsMessagesUntilAnOptionChangesIt() {
    succeed("", "group create keeping");
    assertThat(mq("", "group update keeping --keep-unfinished false").err())
        .contains("would delete", "--yes", "0 unfinished messages");
    assertThat(succeed("", "group update keeping --keep-unfinished false --yes"))
        .contains("keep.unfinished=false");
    assertThat(succeed("", "group update keeping --max-retries 3"))
        .contains("keep.unfinished=false");
    assertThat(succeed("", "group update keeping --keep-unfinished"))
        .contains("keep.unfinished=true");
  }

  @Test
  void theOffsetsOfOneTopicAreDeleted() throws Exception {
    topic("retired", 1);
    succeed("a\nb\n", "message send retired");
    succeed("", "group create moved-on --keep-unfinished");
    succeed("", "group reset moved-on retired --earliest --yes");
    String delete = "group reset moved-on retired --delete-offsets";
    assertThat(mq("", delete + " --queue 0 --yes").err()).contains("all queues");
    assertThat(succeed("", delete + " --preview")).contains("would delete", "2 unread");
    assertThat(succeed("", "group show moved-on")).contains("retired");

    succeed("", delete + " --yes");

    assertThat(succeed("", "group show moved-on")).doesNotContain("retired");
  }

  @Test
  void anOperatorSeesAWaitingKeyAndSkipsItsMessage() throws Exception {
    topic("cards", 1);
    String lines = "{\"orderingKey\":\"card-7\",\"body\":\"%s\"}\n".repeat(3);
    succeed(lines.formatted("a", "b", "c"), "message send cards --format jsonl");
    succeed("", "group create card-view --max-retries 0");
    String receive = "{\"topic\":\"cards\",\"leaseMs\":%s}";
    server.request("POST", "/api/v1/groups/card-view/receive", receive.formatted(1));
    await().until(() -> server.get("/api/v1/dead-letters/card-view").body().contains("diedAt"));
    assertThat(
            server
                .request("POST", "/api/v1/groups/card-view/receive", receive.formatted(60_000))
                .body())
        .contains("\"receipts\":[]");

    assertThat(succeed("", "group show card-view"))
        .contains("cause: blocked; messages wait behind 1 blocked key", "card-7", "dead, blocked")
        .contains("dead-letter resend card-view 0-0");
    assertThat(succeed("", "group keys card-view")).contains("card-7");
    assertThat(server.get("/actuator/prometheus").body())
        .containsPattern("escrowmq_consumer_waiting_messages\\{.*card-view.*} 2");
    String first = "{\"topic\":\"cards\",\"queue\":0,\"offset\":0}";
    assertThat(server.request("POST", "/api/v1/groups/card-view/retries", first).statusCode())
        .isEqualTo(409);

    succeed("", "group skip card-view cards --queue 0 --offset 0 --yes");

    assertThat(succeed("", "message consume cards --group card-view -e --format body").lines())
        .containsExactly("b", "c");
  }

  @Test
  void anOrderedGroupGetsNothingBehindAnUnsettledMessage() throws Exception {
    topic("fifo", 1);
    succeed("a\nb\n", "message send fifo");
    succeed("", "group create in-order");
    succeed("", "group update in-order --ordered true");
    String receive = "{\"topic\":\"fifo\",\"max\":1,\"leaseMs\":600000,\"join\":true}";

    assertThat(server.request("POST", "/api/v1/groups/in-order/receive", receive).body())
        .contains("popTimeMs");
    assertThat(server.request("POST", "/api/v1/groups/in-order/receive", receive).body())
        .contains("\"receipts\":[]");
  }

  @Test
  void aMalformedFileSendsNothingAndAMalformedStreamIsResumed() throws IOException {
    topic("strict", 1);
    String broken = "key,body\nk,a\nk,b\nk,1,50\nk,d\n";
    Path file = Files.writeString(directory.resolve("broken.csv"), broken);
    CliRun refused = mq("", "message send strict --file " + file);
    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("line 4", "sent nothing");
    assertThat(bodies("strict")).isEmpty();

    CliRun stopped = mq(broken, "message send strict --format csv");
    assertThat(stopped.err())
        .contains("messages 1 to 2, up to the one in line 3", "from message 3 on");
    String resume = "message send strict --format csv " + token(stopped);
    String corrected = broken.replace("1,50", "c");
    assertThat(mq(corrected.replace("k,a\n", ""), resume).code()).isEqualTo(ExitCode.CONFLICT);
    succeed(corrected, resume);
    assertThat(bodies("strict")).containsExactly("a", "b", "c", "d");
  }

  @Test
  void theServersRefusalOfOneMessageStopsTheFollowingOnes() {
    topic("refusing", 1);
    String large = "{\"body\":2,\"properties\":{\"p\":\"" + "x".repeat(40_000) + "\"}}";
    CliRun stopped =
        mq("{\"body\":1}\n" + large + "\n{\"body\":3}", "message send refusing --format jsonl");
    assertThat(stopped.code()).isEqualTo(ExitCode.USAGE);
    assertThat(stopped.err()).contains("in line 2 failed").doesNotContain("may be stored");
    assertThat(bodies("refusing")).containsExactly("1");
  }

  /** Passes requests to the server, and drops the responses to some of them. */
  private static HttpServer proxy(IntPredicate dropped) throws IOException {
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    AtomicInteger requests = new AtomicInteger();
    proxy.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            String answer =
                server.request("POST", exchange.getRequestURI().toString(), body).body();
            if (!dropped.test(requests.getAndIncrement())) {
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(answer.getBytes(UTF_8));
            }
          } catch (InterruptedException e) {
            throw new IOException(e);
          }
        });
    proxy.start();
    return proxy;
  }

  @Test
  void lostResponsesCauseNeitherGapsNorDuplicates() throws IOException {
    topic("lossy", 1);
    Path file = Files.write(directory.resolve("numbers.txt"), numbers(2_100));
    HttpServer proxy = proxy(request -> request == 2 || request == 5);
    try {
      String send =
          "message send lossy --file %s --server http://127.0.0.1:%s "
              .formatted(file, proxy.getAddress().getPort());
      CliRun stopped = mq("", send + "--retry-for 0s");
      assertThat(stopped.code()).isEqualTo(ExitCode.NO_CONNECTION);
      assertThat(stopped.err())
          .containsPattern("stored: +messages 1 to 1000")
          .containsPattern("may be stored: +messages 1001 to 2000")
          .containsPattern("not sent: +messages 2001 to 2100");

      CliRun resumed = mq("", send + token(stopped));
      assertThat(resumed.err()).contains("retrying");
      assertThat(resumed.out()).contains("sent 2100 messages");
    } finally {
      proxy.stop(0);
    }
    assertThat(bodies("lossy")).isEqualTo(numbers(2_100));
  }

  @Test
  void aQuotaSlowsAFileDownWithoutLosingItsOrder() {
    topic("limited", 1);
    succeed("", "quota set --topic limited --messages-in 100");
    succeed(String.join("\n", numbers(250)), "message send limited --idempotency-key day-1");
    assertThat(bodies("limited")).isEqualTo(numbers(250));
  }

  @Test
  void tailFollowsWhatAnOpenPipeSends() throws Exception {
    topic("live", 3);
    succeed(String.join("\n", numbers(10)), "message send live --idempotency-key first");
    assertThat(succeed(String.join("\n", numbers(10)), "message send live --idempotency-key first"))
        .contains("10 of them were already stored");
    assertThat(bodies("live")).isEqualTo(numbers(10));
    String one = succeed("", "message tail live --queue 1 --offset 2 --limit 1");
    assertThat(new JsonMapper().readTree(one).path("offset").asInt()).isEqualTo(2);
    assertThat(succeed("", "message tail live --last 4 -e").lines()).hasSize(4);

    ByteArrayOutputStream seen = new ByteArrayOutputStream();
    CompletableFuture<CliRun> tail =
        inBackground(() ->
            mq(
                InputStream.nullInputStream(),
                seen,
                "message tail live --last 1 --limit 2 --format body"));
    await().until(() -> seen.size() > 0);
    CompletableFuture<CliRun> send;
    try (PipedOutputStream pipe = new PipedOutputStream()) {
      InputStream in = new PipedInputStream(pipe);
      send = inBackground(() -> mq(in, new ByteArrayOutputStream(), "message send live"));
      pipe.write("new\n".getBytes(UTF_8));
      pipe.flush();
      await().until(tail::isDone);
    }
    assertThat(tail.get().out()).endsWith("\nnew\n");
    assertThat(send.get().code()).isZero();
  }

  @Test
  void aWholeFileIsOneMessageAndDownloadsUnchanged() throws IOException {
    topic("files", 1);
    byte[] content = new byte[100_000];
    new Random(1).nextBytes(content);
    Path copy = directory.resolve("downloaded");
    assertThat(
            succeed(
                "",
                "message send files --whole-file --file "
                    + Files.write(directory.resolve("scan.csv"), content)))
        .contains("sent 1 message");
    succeed("", "message download files 0 0 --output " + copy);
    assertThat(copy).hasBinaryContent(content);
    assertThat(OwnerOnlyPermissions.permissionsOfOthers(copy)).isEmpty();
    assertThat(mq("", "message send files --whole-file").err()).contains("is empty");
    assertThat(mq("a", "message send files --whole-file --format csv").err())
        .contains("cannot be combined");
    assertThat(mq("", "message download files 0 1").code()).isEqualTo(3);
  }

  @Test
  void browseAndTailSelectByAFieldOfTheBody() {
    topic("fields", 3);
    succeed("{\"n\":10.10}\nplain\n{\"n\":10.11}\n<p><n>10.1</n></p>", "message send fields");
    CliRun found = mq("", "message browse fields --from 1h --where n=10.1");
    assertThat(found.out()).contains("10.10", "<n>").doesNotContain("10.11", "plain");
    assertThat(found.err()).contains("Some bodies were skipped");
    assertThat(succeed("", "message browse fields --to 1h --where n=10.1")).doesNotContain("10.1");
    assertThat(
            succeed("", "message tail fields --from 2020-01-01 -e --format body --where n>10.1")
                .lines())
        .containsExactly("{\"n\":10.11}");
    assertThat(mq("", "message browse fields --where n=").err()).contains("character 3");
  }

  @Test
  void keysChooseAmongThreeBrokersAndReadsMergeThem() throws IOException {
    String member;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
    try (RunningServer cluster =
        RunningServer.start(
            directory.resolve("cluster"),
            "--escrowmq.storage.type=raft",
            "--escrowmq.storage.raft.members=" + member,
            "--escrowmq.cluster.shards=3")) {
      String at = " --server " + cluster.url();
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> mq("", "topic create rates --queues 2 --compact" + at).code() == 0);
      String lines =
          numbers(90).stream()
              .map(it -> "k" + it + ":{\"n\":" + it + "}")
              .collect(Collectors.joining("\n"));
      String send = "message send rates --key-separator : --idempotency-key rates" + at;
      succeed(lines, send);
      assertThat(succeed(lines, send)).contains("90 of them were already stored");
      succeed("", "message send rates {} --key k7" + at);

      List<JsonNode> all =
          succeed("", "message tail rates --from-beginning -e" + at)
              .lines()
              .map(JsonMapper.shared()::readTree)
              .toList();
      assertThat(all)
          .hasSize(91)
          .map(it -> Instant.parse(it.path("storedAt").asString()))
          .isSorted();
      assertThat(all)
          .allMatch(it ->
              it.path("broker")
                  .asString()
                  .equals("escrowmq-" + it.path("keys").path(0).asString().hashCode() % 6 / 2));
      assertThat(succeed("", "message browse rates --where n<30 --limit 50" + at).lines())
          .hasSize(31)
          .first()
          .asString()
          .startsWith("BROKER");
    }
  }
}
