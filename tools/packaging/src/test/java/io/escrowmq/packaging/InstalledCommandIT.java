package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.packaging.Commands.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the installed launcher script in the cases that need no jars. */
final class InstalledCommandIT {

  @TempDir private Path directory;
  private Path mq;

  @BeforeEach
  void install() throws IOException {
    Path dist = Commands.tree().resolve("tools/packaging/src/main/dist");
    Path home = directory.resolve("home of mq");
    Files.createDirectories(home.resolve("lib"));
    Files.createDirectories(home.resolve("bin"));
    Files.copy(dist.resolve("lib/mq.sh"), home.resolve("lib/mq.sh"));
    Files.copy(dist.resolve("lib/help.txt"), home.resolve("lib/help.txt"));
    Files.writeString(home.resolve("lib/version"), "1.2.3\nabc\n");
    mq = Files.copy(dist.resolve("bin/mq"), home.resolve("bin/mq"));
    Files.setPosixFilePermissions(mq, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void isFoundThroughLinks() throws Exception {
    Path link = Files.createSymbolicLink(directory.resolve("mq"), Path.of("home of mq/bin/mq"));
    assertThat(Commands.succeed(link.toString(), "version")).isEqualTo("EscrowMQ 1.2.3\n");
    assertThat(Commands.succeed(link.toString(), "help")).contains("config check [FILE]");
  }

  @Test
  void whatNeedsASourceTreeSaysSo() throws Exception {
    for (String command : new String[] {"demo", "test", "bench", "package", "release"}) {
      Run run = Commands.run(Map.of(), mq.toString(), command);
      assertThat(run.code()).isEqualTo(1);
      assertThat(run.printed())
          .isEqualTo(
              "mq: " + command + " needs a source tree of EscrowMQ; this is an installation\n");
    }
    // Any other word goes to the client, which suggests a command; this installation lacks its jar.
    assertThat(
            Commands.run(
                    Map.of("MQ_JAVA_HOME", System.getProperty("java.home")),
                    mq.toString(),
                    "nonsense")
                .printed())
        .contains("mq-server.jar");
  }

  @Test
  void installTakesTheLibrariesFromTheArchiveBesideTheInstallation() throws Exception {
    Path repository = directory.resolve("repository");
    Map<String, String> variables = Map.of("MQ_MAVEN_ARGS", "-Dmaven.repo.local=" + repository);
    String name = "escrowmq-1.2.3-maven";
    Run missing = Commands.run(variables, mq.toString(), "install");
    assertThat(missing.code()).isEqualTo(1);
    assertThat(missing.printed()).contains("needs " + name + ".tar.gz");

    Path artifact = Files.createDirectories(directory.resolve(name + "/io/escrowmq/light"));
    Files.writeString(artifact.resolve("light.pom"), "<project/>");
    Commands.succeed(
        "tar",
        "-czf",
        directory.resolve(name + ".tar.gz").toString(),
        "-C",
        directory.toString(),
        name);

    assertThat(Commands.run(variables, mq.toString(), "install").code()).isZero();
    assertThat(repository.resolve("io/escrowmq/light/light.pom")).hasContent("<project/>");
  }

  @Test
  void askingWhatInstallDoesInstallsNothing() throws Exception {
    String tree = Commands.tree().resolve("mq").toString();
    // Without a JDK it could not go on to build.
    Map<String, String> noJava = Map.of("MQ_JAVA_HOME", directory.toString());
    Run help = Commands.run(noJava, tree, "install", "--help");
    assertThat(help.code()).isZero();
    assertThat(help.printed()).contains("-Dmaven.repo.local=DIR");
    assertThat(Commands.run(noJava, tree, "install", "--to").printed())
        .startsWith("mq: install: unknown option --to");
  }

  @Test
  void theOverviewFitsOneScreenAndListsOnlyAvailableCommands() throws Exception {
    String tree = withoutJava(Commands.tree().resolve("mq").toString(), "help");
    String installed = withoutJava(mq.toString(), "help");
    for (String overview : List.of(tree, installed)) {
      assertThat(overview.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 100);
      assertThat(overview).contains("dead-letter").doesNotContain("tree:", "installed:");
    }
    assertThat(tree).startsWith("usage: ./mq ").contains("demo");
    assertThat(installed).startsWith("usage: mq ").doesNotContain("demo");
  }

  @Test
  void theCommandsOfTheScriptsPrintTheirHelpWithoutJava() throws Exception {
    String tree = Commands.tree().resolve("mq").toString();
    for (String command : List.of("server", "version", "test", "package", "release")) {
      assertThat(withoutJava(tree, command, "--help"))
          .startsWith("usage: ./mq " + command)
          .isEqualTo(withoutJava(tree, "help", command));
    }
    assertThat(withoutJava(mq.toString(), "server", "--small", "-h"))
        .contains("conf/escrowmq.yaml");
  }

  @Test
  void helpEndsQuietlyOnAClosedPipe() throws Exception {
    // The loop of echo ends only when the pipe has lost its reader.
    String script = "{ while (echo) 2>/dev/null; do :; done; \"$0\" \"$@\"; } | :";
    for (String command : List.of(Commands.tree().resolve("mq").toString(), mq.toString())) {
      assertThat(withoutJava("sh", "-c", script, command, "help")).isEmpty();
      assertThat(withoutJava("sh", "-c", script, command, "help", "server")).isEmpty();
    }
  }

  @Test
  void helpEndsIfItsFileIsEmptyOrMissing() throws Exception {
    Path file = Files.writeString(mq.resolveSibling("../lib/help.txt"), "");
    Run empty = Commands.run(Map.of(), mq.toString(), "help");
    Files.delete(file);
    Run missing = Commands.run(Map.of(), mq.toString(), "help");

    for (Run run : List.of(empty, missing)) {
      assertThat(run.code()).isEqualTo(1);
      assertThat(run.printed()).contains("help.txt is missing or damaged");
    }
  }

  private String withoutJava(String... command) throws Exception {
    Run run = Commands.run(Map.of("MQ_JAVA_HOME", directory.toString()), command);
    assertThat(run.code()).as(run.printed()).isZero();
    return run.printed();
  }

  @Test
  void anotherJavaIsRefused() throws Exception {
    Path old = Files.createDirectories(directory.resolve("jdk-17"));
    Files.createDirectories(old.resolve("bin"));
    Path java = Files.writeString(old.resolve("bin/java"), "#!/bin/sh\nexit 1\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.writeString(old.resolve("release"), "JAVA_VERSION=\"17.0.15\"\n");
    Run run = Commands.run(Map.of("MQ_JAVA_HOME", old.toString()), mq.toString(), "doctor");
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.printed()).contains("MQ_JAVA_HOME=" + old + " is not a JDK 25");
  }

  @Test
  void devDeclaresTheStoreDisposable() throws Exception {
    Path jdk = directory.resolve("jdk-25");
    Files.createDirectories(jdk.resolve("bin"));
    Path java = Files.writeString(jdk.resolve("bin/java"), "#!/bin/sh\necho \"$@\"\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25\"\n");
    Map<String, String> variables = Map.of("MQ_JAVA_HOME", jdk.toString(), "MQ_FAST_START", "no");

    assertThat(Commands.run(variables, mq.toString(), "server", "--dev", "--data", "x").printed())
        .endsWith(" --escrowmq.disposable=true --escrowmq.data-dir=x\n");
  }

  @Test
  void wrongOptionsAreNamedBeforeAnythingStarts() throws Exception {
    Run unknown = Commands.run(Commands.java(), mq.toString(), "server", "--dta", "x");
    assertThat(unknown.printed()).contains("unknown option --dta");
    Run missing = Commands.run(Commands.java(), mq.toString(), "server", "--config", "none.yaml");
    assertThat(missing.printed()).contains("none.yaml cannot be read");
  }

  /** With {@code -version}, the JVM checks its options and exits before it needs the jar. */
  @ParameterizedTest
  @CsvSource({
    "server, MQ_JAVA_OPTS, -XX:MaxHeapFreeRatio=50, MaxHeapFreeRatio, 50",
    "server, JAVA_TOOL_OPTIONS, -Xmaxf0.5, MaxHeapFreeRatio, 50",
    "server, JDK_JAVA_OPTIONS, -XX:InitiatingHeapOccupancyPercent=30, InitiatingHeapOccupancyPercent, 30",
    "server, JAVA_TOOL_OPTIONS, -XX:+G1UseAdaptiveIHOP, G1UseAdaptiveIHOP, true",
    "server, MQ_JAVA_OPTS, -XX:+UseParallelGC -XX:InitialTenuringThreshold=5, InitialTenuringThreshold, 5",
    "server, MQ_JAVA_OPTS, -Xms32m, MaxHeapSize, 1073741824",
    "server, MQ_JAVA_OPTS, -Dunrelated=true, InitiatingHeapOccupancyPercent, 60",
    "server, MQ_JAVA_OPTS, -XX:+UseG1GC, G1HeapRegionSize, 4194304",
    "server, MQ_JAVA_OPTS, -XX:+UseG1GC -Xmx64m, G1HeapRegionSize, 1048576",
    "server, JDK_JAVA_OPTIONS, -XX:FreqInlineSize=325, FreqInlineSize, 325",
    "server --small, MQ_JAVA_OPTS, -XX:+UseG1GC, UseG1GC, true",
    "status, MQ_JAVA_OPTS, -Xms256m, MaxHeapSize, 268435456"
  })
  void aDefaultYieldsToTheUsersJvmOption(
      String command, String variable, String options, String flag, String value) throws Exception {
    Map<String, String> variables = new HashMap<>(Commands.java());
    variables.put("MQ_FAST_START", "no");
    variables.put(variable, options);
    variables.merge("MQ_JAVA_OPTS", " -XX:+PrintFlagsFinal -version", String::concat);
    Run run = Commands.run(variables, "sh", "-c", "\"$0\" " + command, mq.toString());
    assertThat(run.code()).as(run.printed()).isZero();
    assertThat(run.printed().lines().filter(line -> line.contains(" " + flag + " ")))
        .singleElement()
        .asString()
        .contains("= " + value + " ");
  }
}
