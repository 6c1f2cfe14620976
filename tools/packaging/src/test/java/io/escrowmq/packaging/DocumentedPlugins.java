package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the example engine and protocol from an installation's manual, against its jars. */
final class DocumentedPlugins {

  /** The named blocks of code, except those for the contract kits. */
  private static final Pattern MAIN_CODE =
      Pattern.compile("```java (\\w+)(?<!Test|Client)\n(.*?)```", Pattern.DOTALL);

  private final Path installation;
  private final Path scratch;

  DocumentedPlugins(Path installation, Path scratch) {
    this.installation = installation;
    this.scratch = scratch;
  }

  /** Adds the plug-ins {@code throwaway} and {@code paper}. */
  void install() throws IOException {
    Path engine =
        build(
            "throwaway", "add-a-storage-engine.md", "storage.StorageProvider", "ThrowAwayProvider");
    Files.copy(libraries("spi-storage-testkit").getFirst(), engine.resolve("testkit.jar"));
    build("paper", "add-a-protocol.md", "protocol.ProtocolProvider", "PaperProvider");
  }

  private Path build(String name, String page, String service, String provider) throws IOException {
    Path classes = scratch.resolve(name);
    Files.writeString(
        Files.createDirectories(classes.resolve("META-INF/services"))
            .resolve("io.escrowmq.spi." + service),
        "com.example." + name + "." + provider);
    String classPath =
        libraries("spi-").stream()
            .map(Path::toString)
            .collect(Collectors.joining(File.pathSeparator));
    List<String> arguments = new ArrayList<>(List.of("-d", classes.toString(), "-cp", classPath));
    Matcher block =
        MAIN_CODE.matcher(Files.readString(installation.resolve("docs/internals").resolve(page)));
    while (block.find()) {
      arguments.add(
          Files.writeString(scratch.resolve(block.group(1) + ".java"), block.group(2)).toString());
    }
    run("javac", arguments.toArray(String[]::new));
    Path plugin = Files.createDirectory(installation.resolve("plugins").resolve(name));
    run("jar", "-cf", plugin.resolve(name + ".jar").toString(), "-C", classes.toString(), ".");
    return plugin;
  }

  private List<Path> libraries(String prefix) throws IOException {
    try (Stream<Path> jars = Files.list(installation.resolve("lib/lib"))) {
      return jars.filter(jar -> jar.getFileName().toString().startsWith(prefix)).toList();
    }
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .as(tool)
        .isZero();
  }
}
