package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Creates the files of {@code docs/guide/tutorial.md} outside the source tree, and runs the page's
 * commands against archives of this build. Only the ports and Maven's local repository differ.
 */
final class TutorialIT {
  private static final Pattern VERSION =
      Pattern.compile("escrowmq-([\\d.]+(?:-SNAPSHOT)?)\\.tar\\.gz");
  private static final Pattern FILE = Pattern.compile("(?s)Create `(\\S+)`:\n\n```\\w+\n(.*?)```");
  private static final Pattern COMMANDS = Pattern.compile("(?s)```sh\n(.*?)```");

  /** Ends the background processes if a command fails. */
  private static final String CLEAN_UP = "trap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT\n";

  /** The modules of the starter and its dependencies, by artifact id. */
  private static final Map<String, String> LIBRARIES =
      Map.ofEntries(
          Map.entry("escrowmq-spring-boot-starter", "clients/escrowmq-spring-boot-starter"),
          Map.entry("escrowmq-spring", "clients/escrowmq-spring"),
          Map.entry("escrowmq-light", "clients/escrowmq-light"),
          Map.entry("escrowmq-json", "clients/escrowmq-json"),
          Map.entry("escrowmq-inbox", "clients/escrowmq-inbox"),
          Map.entry("escrowmq-outbox", "clients/escrowmq-outbox"),
          Map.entry("escrowmq-saga", "clients/escrowmq-saga"),
          Map.entry("escrowmq-streams", "clients/escrowmq-streams"),
          Map.entry("escrowmq-stream-coordinator", "lib/stream-coordinator"),
          Map.entry("escrowmq-codec", "lib/codec"),
          Map.entry("json-reader", "lib/json-reader"));

  @TempDir private Path folder;
  @TempDir private Path scratch;

  @Test
  void everyPaymentArrivesOnceAfterTheKill() throws Exception {
    SourceTree tree = SourceTree.at(Commands.tree());
    boolean listed = Files.exists(tree.target("mq-server").resolve("bom.json"));
    if (!listed) {
      System.out.println("left out: TutorialIT needs a build without Maven's offline mode");
    }
    assumeTrue(listed, "the archive needs a build without Maven's offline mode");
    String page = isolate(Files.readString(tree.folder().resolve("docs/guide/tutorial.md")));
    writeArchives(tree, VERSION.matcher(page).results().findFirst().orElseThrow().group(1));
    for (MatchResult file : FILE.matcher(page).results().toList()) {
      write(folder.resolve(file.group(1)), file.group(2));
    }

    List<String> printed =
        run(COMMANDS.matcher(page).results().map(m -> m.group(1)).collect(Collectors.joining()));

    List<String> totals =
        printed.stream().filter(line -> line.matches("\\d+ payments, \\d+ cents")).toList();
    assertThat(totals).as(logs()).hasSize(4);
    String debited = totals.getFirst();
    assertThat(totals.get(1)).as("credited at the kill").isNotEqualTo(debited);
    assertThat(totals.subList(2, 4)).as("after the restart").containsOnly(debited);
  }

  /** JUnit would log a warning for each link that leaves its temporary folder. */
  @AfterEach
  void deleteLinks() throws IOException {
    try (Stream<Path> files = Files.walk(scratch)) {
      for (Path link : files.filter(Files::isSymbolicLink).toList()) {
        Files.delete(link);
      }
    }
  }

  /** Keeps the commands away from a developer's servers and installed libraries. */
  private String isolate(String page) throws IOException {
    int port = FreePorts.consecutive(13_700, 2);
    Path repository = localRepository();
    Map<String, String> replacements =
        Map.of(
            "9123", Integer.toString(port),
            "9876", Integer.toString(port + 1),
            "bin/mq server",
                "bin/mq server --set server.port=0 --set remoting.port=0"
                    + " --set remoting.name-server-port="
                    + (port + 1),
            "~/.m2/repository", repository.toString(),
            "mvn -q", "mvn -q -Dmaven.repo.local=" + repository);
    assertThat(page).contains(replacements.keySet());
    return Pattern.compile(String.join("|", replacements.keySet()))
        .matcher(page)
        .replaceAll(match -> replacements.getOrDefault(match.group(), ""));
  }

  /** Creates a local Maven repository that shares all downloads, but has nothing of EscrowMQ. */
  private Path localRepository() throws IOException {
    Path shared = Path.of(System.getProperty("localRepository"));
    Path repository = scratch.resolve("repository");
    linkEntries(shared, repository, "io");
    linkEntries(shared.resolve("io"), repository.resolve("io"), "escrowmq");
    return repository;
  }

  private static void linkEntries(Path from, Path to, String except) throws IOException {
    Files.createDirectories(to);
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(from, e -> !e.endsWith(except))) {
      for (Path entry : entries) {
        Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
      }
    }
  }

  /** Packs the server and the libraries of this build under the version that the page names. */
  private void writeArchives(SourceTree tree, String version) throws IOException {
    Path libraries = scratch.resolve("libraries");
    copyPom(tree, ".", artifact(libraries, "escrowmq", version, "pom"), version);
    for (Map.Entry<String, String> library : LIBRARIES.entrySet()) {
      String id = library.getKey();
      copyPom(tree, library.getValue(), artifact(libraries, id, version, "pom"), version);
      Files.copy(
          tree.folder().resolve(library.getValue(), "target", id + "-" + tree.version() + ".jar"),
          artifact(libraries, id, version, "jar"));
    }
    String name = "escrowmq-" + version;
    pack(new InstallationLayout(libraries, tree), name + "-maven");
    pack(InstallationLayout.create(tree.as(version), scratch.resolve("server")), name);
  }

  private void pack(InstallationLayout layout, String name) throws IOException {
    TarArchive.write(layout, name, folder.resolve(name + ".tar.gz"));
  }

  private static Path artifact(Path repository, String id, String version, String type) {
    return repository.resolve("io/escrowmq", id, version, id + "-" + version + "." + type);
  }

  private static void copyPom(SourceTree tree, String module, Path target, String version)
      throws IOException {
    String pom = Files.readString(tree.folder().resolve(module, "pom.xml"));
    write(target, pom.replace(">" + tree.version() + "<", ">" + version + "<"));
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  /** Runs the commands in one shell, and returns their output. */
  private List<String> run(String commands) throws IOException, InterruptedException {
    Path output = folder.resolve("terminal.log");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-ec", CLEAN_UP + commands)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    Map<String, String> variables = builder.environment();
    // The launchers of the enclosing build export options that belong to this source tree.
    variables.keySet().removeIf(name -> name.matches("MQ_.*|MAVEN_.*BASEDIR"));
    String java = System.getProperty("java.home");
    variables.put("JAVA_HOME", java);
    variables.put(
        "PATH",
        java + "/bin:" + System.getProperty("maven.home") + "/bin:" + variables.get("PATH"));
    variables.put("MQ_FAST_START", "no");
    variables.put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1");
    Process shell = builder.start();
    try {
      boolean succeeded = shell.waitFor(4, TimeUnit.MINUTES) && shell.exitValue() == 0;
      assertThat(succeeded).as(logs()).isTrue();
    } finally {
      List<ProcessHandle> children = shell.descendants().toList();
      shell.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
    return Files.readAllLines(output);
  }

  private String logs() throws IOException {
    StringBuilder all = new StringBuilder();
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(folder, "*.log")) {
      for (Path log : logs) {
        all.append("\n== ").append(log.getFileName()).append('\n').append(Files.readString(log));
      }
    }
    return all.toString();
  }
}
