package io.escrowmq.commandline;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ContextCommandTest {

  /** The file as the first release with contexts wrote it. Never change this text. */
  private static final String VERSION_1 =
      """
      {
        "version" : 1,
        "current" : "prod",
        "contexts" : [ {
          "name" : "prod",
          "server" : "URL/prod",
          "broker" : "b-1",
          "user" : "ann",
          "secret" : "s3cret"
        }, {
          "name" : "test",
          "server" : "https://test.example:8080",
          "ca" : "/etc/ssl/test.pem",
          "user" : "bob",
          "secretFile" : "/home/bob/secret"
        } ]
      }
      """;

  @TempDir private Path home;
  private final Map<String, String> variables = new HashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private String url;
  private String printed = "";

  @BeforeEach
  void start() throws IOException {
    variables.put("HOME", home.toString());
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String login = exchange.getRequestHeaders().getFirst("Authorization");
          String user =
              login == null
                  ? "nobody"
                  : new String(Base64.getDecoder().decode(login.substring(6)), UTF_8);
          String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          requests.add((exchange.getRequestURI() + " " + user + " " + body).strip());
          exchange.sendResponseHeaders(200, 2);
          exchange.getResponseBody().write("{}".getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    url = "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private int mq(String... args) {
    StringWriter text = new StringWriter();
    CommandEnvironment environment =
        new CommandEnvironment(
            InputStream.nullInputStream(), OutputStream.nullOutputStream(), Set.of(), variables);
    int code = Cli.run(new Cli(environment), new PrintWriter(text), new PrintWriter(text), args);
    printed = text.toString();
    return code;
  }

  private void succeed(String... args) {
    assertThat(mq(args)).as(() -> printed).isZero();
  }

  private String request(String... args) {
    succeed(args);
    return requests.getLast();
  }

  private Path file() {
    return home.resolve(".config/escrowmq/contexts.json");
  }

  @Test
  void setMakesAContextTheCurrentOneOnlyWithUse() {
    succeed("context", "set", "prod", "--server", url, "--use");
    succeed("context", "set", "test", "--server", url);

    succeed("context", "current");
    assertThat(printed.strip()).isEqualTo("prod");
  }

  private static Path write(Path file, byte[] bytes, String permissions) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.setPosixFilePermissions(
        Files.write(file, bytes), PosixFilePermissions.fromString(permissions));
  }

  private void writeVersion1(String permissions) throws IOException {
    write(file(), VERSION_1.replace("URL", url).getBytes(UTF_8), permissions);
  }

  @Test
  void theOptionComesBeforeTheVariableAndTheCurrentContext() {
    for (String name : List.of("a", "b", "c")) {
      succeed("context", "set", name, "--server", url + "/" + name + "/");
    }
    succeed("context", "use", "a");
    assertThat(request("topic", "list")).startsWith("/a/api/v1/topics");
    variables.put("MQ_CONTEXT", "b");
    assertThat(request("topic", "list")).startsWith("/b/api");
    assertThat(request("topic", "list", "--context", "c")).startsWith("/c/api");
    succeed("context", "current");
    assertThat(printed).isEqualToIgnoringNewLines("b");

    succeed("context", "delete", "b");
    assertThat(mq("topic", "list")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(printed).contains("no context b", "a, c");
    variables.remove("MQ_CONTEXT");
    succeed("context", "unset");
    assertThat(mq("context", "current")).isEqualTo(ExitCode.NOT_FOUND);
  }

  @Test
  void aFileOfVersion1OpensWholeAndKeepsItsContents() throws IOException {
    writeVersion1("rw-------");
    assertThat(request("topic", "list")).contains("/prod/api", "broker=b-1", " ann:s3cret");
    succeed("context", "use", "prod");
    assertThat(file()).hasContent(VERSION_1.replace("URL", url));
    assertThat(Files.getPosixFilePermissions(file()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));

    write(file(), VERSION_1.replace("\n", "\r\n").getBytes(UTF_16), "rw-------");
    succeed("context", "list");
    assertThat(printed).contains("/etc/ssl/test.pem", "/home/bob/secret").doesNotContain("s3cret");
    succeed("context", "list", "--json");
    assertThat(printed).contains("\"secretSaved\" : true").doesNotContain("s3cret");
  }

  @Test
  void aSecretGoesOnlyToItsOwnServerForItsOwnUser() throws IOException {
    writeVersion1("rw-------");
    assertThat(request("topic", "list", "--server", url)).endsWith(" nobody");
    assertThat(mq("topic", "list", "--server", url, "--context", "prod")).isEqualTo(ExitCode.USAGE);
    write(
        home.resolve("data/endpoints.json"),
        ("{\"http\":\"" + url.substring(7) + "\"}").getBytes(UTF_8),
        "rw-------");
    assertThat(request("topic", "list", "--data", home + "/data"))
        .startsWith("/api")
        .endsWith(" nobody");

    variables.put("MQ_USER", "bob");
    assertThat(request("topic", "list")).endsWith(" nobody");
    variables.put("MQ_SECRET", "his");
    assertThat(request("topic", "list")).endsWith(" bob:his");

    variables.keySet().retainAll(Set.of("HOME"));
    succeed("context", "set", "prod", "--broker", "");
    assertThat(request("topic", "list")).endsWith(" ann:s3cret").doesNotContain("broker");
    succeed("context", "set", "prod", "--server", url + "/moved");
    assertThat(file()).content().doesNotContain("s3cret");
  }

  @Test
  void noSecretIsUsedFromAFileThatEveryoneCanRead() throws IOException {
    writeVersion1("rw-r--r--");
    assertThat(mq("topic", "list")).isEqualTo(ExitCode.USAGE);
    assertThat(printed).contains("chmod 600");
    Files.delete(file());

    Path secret = write(home.resolve("secret"), "first\n".getBytes(UTF_8), "rw-r--r--");
    String[] set = {
      "context", "set", "a", "--server", url, "--user", "ann", "--secret-file", secret.toString()
    };
    assertThat(mq(set)).isEqualTo(ExitCode.USAGE);
    assertThat(printed).contains("chmod o-r");
    assertThat(requests).isEmpty();

    write(secret, "first\n".getBytes(UTF_8), "rw-------");
    succeed(set);
    assertThat(file()).content().doesNotContain("first");
    Files.writeString(secret, "rotated\n");
    assertThat(request("topic", "list", "--context", "a")).endsWith(" ann:rotated");
  }

  @Test
  void theUserOfAContextReplacesTheOperatorsName() throws IOException {
    writeVersion1("rw-------");
    assertThat(request("tx", "rearm", "H", "--reason", "r")).doesNotContain("operator");
    assertThat(request("tx", "rearm", "H", "--reason", "r", "--server", url)).contains("operator");
  }

  @Test
  void wrongAddressesAndFilesAreRefusedWithoutShowingASecret() throws IOException {
    for (String address :
        List.of("mq.example:8080", "http://ann:s3cret@mq.example", "http://a b")) {
      assertThat(mq("context", "set", "a", "--server", address)).isEqualTo(ExitCode.USAGE);
      assertThat(printed).doesNotContain("s3cret");
    }
    Map<String, String> causes =
        Map.of(
            VERSION_1.replace("\"s3cret\"", "s3cret"), "line 9",
            VERSION_1.replace("\"secret\"", "\"password\""), "'password'",
            VERSION_1.replace("\"version\" : 1", "\"version\" : 2"), "later release",
            VERSION_1.replace("\"test\"", "\"prod\""), "of its own");
    for (Map.Entry<String, String> cause : causes.entrySet()) {
      write(file(), cause.getKey().getBytes(UTF_8), "rw-------");
      assertThat(mq("topic", "list")).isEqualTo(ExitCode.USAGE);
      assertThat(printed).contains(cause.getValue()).doesNotContain("s3cret");
    }
    succeed("topic", "list", "--server", url);
  }
}
