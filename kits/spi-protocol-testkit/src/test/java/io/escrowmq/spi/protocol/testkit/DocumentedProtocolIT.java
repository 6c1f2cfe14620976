package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.InstalledProtocols;
import io.escrowmq.node.NodeSettings;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.storage.StorageOption;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/internals/add-a-protocol.md} to the letter: its code must pass every suite.
 */
@Tag("campaign")
final class DocumentedProtocolIT {

  private static final Path PAGE = Path.of("..", "..", "docs", "internals", "add-a-protocol.md");
  private static final Pattern CODE = Pattern.compile("```java (\\w+)\n(.*?)```", Pattern.DOTALL);
  private static final String PACKAGE = "com.example.paper";
  private static final int AWAIT_TIMEOUT_SECONDS = 900;

  @TempDir private Path directory;

  @Test
  void theProtocolOfThePagePassesTheKit() throws Exception {
    KitResult result = run(sources());
    assertThat(result.exitCode()).as("what it printed: %s", result.output()).isZero();
  }

  @Test
  void onTheClassPathItHasSettingsAndAPortForEachShard() throws Exception {
    URL[] path = {compile(sources()).toUri().toURL()};
    try (URLClassLoader loader = new URLClassLoader(path, getClass().getClassLoader())) {
      InstalledProtocols found =
          new InstalledProtocols(
              ServiceLoader.load(ProtocolProvider.class, loader).stream()
                  .map(ServiceLoader.Provider::get)
                  .toList());
      assertThat(found.options().get("paper"))
          .extracting(StorageOption::setting)
          .containsExactly("enabled", "port");
      ServerPlan shards =
          new ServerPlan(
              Map.of("paper", Map.of("port", "7100")), false, false, false, true, List.of());
      for (int shard = 0; shard < 3; shard++) {
        assertThat(found.optionsAt(new ListenerPlace(shard, shard, false), shards).get("paper"))
            .containsEntry("port", Integer.toString(7100 + shard))
            .containsEntry(NodeSettings.ADDRESS, "127.0.0.1");
      }
    }
  }

  /** A bug that is put into the protocol fails only the kit's tests for that behavior. */
  @Test
  void theKitNoticesMistakes() throws Exception {
    Map<String, String> sources = sources();
    mistake(sources, "PaperMessage", "URLDecoder.decode(words[1], UTF_8)", "\"\"");
    mistake(sources, "PaperMessage", "Long.parseLong(words[4])", "0");
    mistake(sources, "PaperConnection", "plain.halfRequest(", "plain.request(");
    mistake(sources, "PaperConnection", ".filter(user -> user.knows(secret))", "");
    KitResult result = run(sources, "Life", "Limits", "Order", "Peers");
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.output())
        .contains("DESCRIBED from paper to broker")
        .contains("DELAYED from paper to broker")
        .contains("TRANSACTIONAL from paper to broker")
        .contains("paper commits")
        .contains("paper rolls back")
        .contains("paper asks for the secret")
        .doesNotContain("PLAIN from")
        .doesNotContain("ORDERED from")
        .doesNotContain("paper sends only where it may");
  }

  private static void mistake(
      Map<String, String> sources, String type, String right, String wrong) {
    assertThat(sources.get(type)).contains(right);
    sources.computeIfPresent(type, (_, source) -> source.replace(right, wrong));
  }

  /** The exit code and output of a run of the kit. The output names the failed tests. */
  private record KitResult(int exitCode, String output) {}

  private KitResult run(Map<String, String> sources, String... suitesLeftOut) throws Exception {
    Path classes = compile(sources);
    Path output = directory.resolve("output.txt");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    // What the engine of the nodes that are killed needs; they inherit it.
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.add("-cp");
    command.add(classes + File.pathSeparator + System.getProperty("java.class.path"));
    command.addAll(List.of(KitRun.class.getName(), PACKAGE + ".PaperTest"));
    command.addAll(List.of(suitesLeftOut));
    Process run =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    assertThat(run.waitFor(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    return new KitResult(run.exitValue(), Files.readString(output));
  }

  private static Map<String, String> sources() throws IOException {
    Map<String, String> sources = new TreeMap<>();
    Matcher block = CODE.matcher(Files.readString(PAGE));
    while (block.find()) {
      sources.put(block.group(1), block.group(2));
    }
    return sources;
  }

  private Path compile(Map<String, String> sources) throws IOException {
    Path classes = Files.createDirectory(directory.resolve("classes"));
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("-d", classes.toString(), "-proc:none", "-cp"));
    arguments.add(System.getProperty("java.class.path"));
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Path file = directory.resolve(source.getKey() + ".java");
      Files.writeString(file, source.getValue());
      arguments.add(file.toString());
    }
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, System.out, System.err, arguments.toArray(String[]::new));
    assertThat(status).as("javac of the page's code").isZero();
    Path services = Files.createDirectories(classes.resolve("META-INF/services"));
    Files.writeString(
        services.resolve("io.escrowmq.spi.protocol.ProtocolProvider"),
        PACKAGE + ".PaperProvider\n");
    return classes;
  }
}
