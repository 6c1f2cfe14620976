package io.escrowmq.commandline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The arguments, output and exit codes on which the scripts of different releases depend. */
final class ScriptCompatibilityTest {

  @TempDir private Path directory;
  private final Map<String, String> responses = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          byte[] body =
              responses.getOrDefault(exchange.getRequestURI().toString(), "{}").getBytes(UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void anInheritedOptionLeavesTheArgumentsOfASubcommandIntact() {
    responses.put("/api/v1/messages?unmask=t1", "{\"marker\":1}");

    assertThat(mq("message send t b --unmask t1 --json")).as(err::toString).isZero();
    assertThat(out.toString()).contains("marker");
  }

  @Test
  void theCountsOfDeadLettersAreTheSumsOfAllPages() {
    String path = "/api/v1/dead-letters/g/reasons";
    responses.put(
        path,
        """
        {"exceptions":[{"pattern":"closed","messages":64}],"scanned":64,"complete":false,"nextCursor":"a"}\
        """);
    responses.put(
        path + "?cursor=a",
        """
        {"exceptions":[{"pattern":"locked","messages":180},{"pattern":"closed","messages":56}],"scanned":236,"complete":true}\
        """);

    assertThat(mq("dead-letter exceptions g")).as(err::toString).isZero();
    assertThat(out.toString())
        .containsPattern("180 .* locked\\s+120 .* closed")
        .doesNotContain("the newest");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          topic create t @FILE          | --queues 3    | "queues":3       | false
          topic create @FILE            | t --queues 3  | "queues":3       | false
          topic create t --queues @FILE | 3             | "queues":3       | false
          @FILE t                       | topic create  | "name":"t"       | false
          message send @FILE --key k    | t "two words" | "keys":["k"]     | false
          message send t @FILE @@ann    | --tag eu      | "body":"@ann"    | false
          message send t @FILE          | text          | "body":"@FILE"   | true
          message send t b --key @FILE  | text          | "keys":["@FILE"] | true
          message send t @FILE.absent   | text          | "@FILE.absent"   | false
          message send t @@ann          | text          | "body":"@@ann"   | false
          """)
  void anArgumentFileIsReadUnlessTheCommandIsValidAsTyped(
      String command, String content, String expected, boolean warns) throws IOException {
    Files.writeString(Path.of(withFile("FILE")), content);

    assertThat(mq(command)).as(err::toString).isZero();

    assertThat(requests).singleElement().asString().contains(withFile(expected));
    assertThat(err.toString().contains("is not read")).isEqualTo(warns);
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 7"})
  void anUnknownOrderFailsOnlyTheExportOfACompactedTopic(boolean compacted, int exitCode) {
    responses.put(
        "/api/v1/topics/t", "{\"topic\":{\"retention\":{\"compact\":" + compacted + "}}}");
    responses.put(
        "/api/v1/topics/t/tail",
        """
        {"atEnd":true,"approximateOrder":true,"messages":[
          {"queue":0,"keys":["k"],"body":"a","storedAt":"2026-01-01T00:00:00Z"},
          {"queue":1,"keys":["k"],"body":"b","storedAt":"2026-01-01T00:00:00Z"}]}
        """);

    assertThat(mq("message tail t --from-beginning -e --output FILE"))
        .as(err::toString)
        .isEqualTo(exitCode);
    assertThat(err.toString()).contains("order is unknown");
  }

  @Test
  void theTableOfTopicsDoesNotOmitDeadLettersSilently() {
    responses.put("/api/v1/topics?system=false", "{\"topics\":[{\"name\":\"orders\"}]}");
    assertThat(mq("topic list")).isZero();
    assertThat(err.toString()).isEmpty();

    responses.put(
        "/api/v1/topics?system=true&search=%25DLQ%25", "{\"topics\":[{\"name\":\"%DLQ%g\"}]}");
    assertThat(mq("topic list")).isZero();
    assertThat(err.toString()).contains("--system");
    assertThat(out.toString()).contains("orders").doesNotContain("DLQ", "--system");
  }

  private String withFile(String text) {
    return text.replace("FILE", directory.resolve("file").toString());
  }

  private int mq(String command) {
    String line = command + " --server http://127.0.0.1:" + server.getAddress().getPort();
    return Cli.run(
        new PrintWriter(out),
        new PrintWriter(err),
        Stream.of(line.split(" ")).map(this::withFile).toArray(String[]::new));
  }
}
