package io.escrowmq.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** A packaged source tree, either this one or a release, with which programs are run. */
record Build(Path tree) {

  static final Build CURRENT = new Build(Path.of("../..").toAbsolutePath().normalize());

  /** The modules of the starter and its dependencies. */
  private static final List<String> LIBRARIES =
      List.of(
          "clients/escrowmq-spring-boot-starter",
          "clients/escrowmq-spring",
          "clients/escrowmq-light",
          "clients/escrowmq-json",
          "clients/escrowmq-inbox",
          "clients/escrowmq-outbox",
          "clients/escrowmq-saga",
          "clients/escrowmq-streams",
          "lib/stream-coordinator",
          "lib/codec");

  private static final String JAVA_HOME = System.getProperty("java.home");

  /** Builds a release from the Git history, unless an earlier run has done so. */
  static Build ofRelease(String commit) throws Exception {
    run(newFolder("build"), "sh", Path.of("build-release.sh").toAbsolutePath().toString(), commit);
    return new Build(CURRENT.tree.resolve("target/releases", commit));
  }

  Path serverJar() {
    return tree.resolve("mq-server/target/mq-server.jar");
  }

  /**
   * Compiles a folder's {@code Bank.java}, and returns the class path of its classes and resources.
   */
  String compile(Path program) throws IOException {
    Path classes = newFolder("classes");
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-parameters",
                "-proc:none",
                "-cp",
                classPath(),
                "-sourcepath",
                program.toString(),
                "-d",
                classes.toString(),
                program.resolve("Bank.java").toString());
    assertThat(status).as("the exit code of javac for %s", program).isZero();
    return classes + File.pathSeparator + program;
  }

  /** Runs a compiled application with this build's libraries, and checks its recount. */
  void runApplication(String compiled, String databaseUrl, String... settings) throws Exception {
    Stream<String> command =
        Stream.of(
            JAVA_HOME + "/bin/java",
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            compiled + File.pathSeparator + classPath(),
            "bank.Bank",
            "--spring.datasource.url=" + databaseUrl);
    assertThat(
            run(
                newFolder("bank"),
                Stream.concat(command, Stream.of(settings)).toArray(String[]::new)))
        .contains("recount ok");
  }

  /** Runs a folder's {@code nightly.sh} with this build's {@code mq}, and checks its recount. */
  void runScript(Path program, ServerProcess server, int day) throws Exception {
    Path home = newFolder("script");
    for (String file : List.of("bin/mq", "lib/mq.sh")) {
      Files.createDirectories(home.resolve(file).getParent());
      Files.copy(tree.resolve("tools/packaging/src/main/dist", file), home.resolve(file));
    }
    assertThat(home.resolve("bin/mq").toFile().setExecutable(true)).isTrue();
    Files.createSymbolicLink(home.resolve("lib/mq-server.jar"), serverJar());
    assertThat(
            run(
                home,
                "sh",
                program.resolve("nightly.sh").toString(),
                server.http(),
                Integer.toString(day)))
        .contains("recount ok");
  }

  /** Returns this build's libraries, and the third-party libraries of this module. */
  private String classPath() {
    List<String> entries = new ArrayList<>();
    for (String module : LIBRARIES) {
      entries.add(tree.resolve(module, "target/classes").toString());
    }
    Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> entry.endsWith(".jar") && !entry.matches(".*/(escrowmq|dev)-[^/]*"))
        .forEach(entries::add);
    return String.join(File.pathSeparator, entries);
  }

  static Path newFolder(String purpose) throws IOException {
    Path runs = Files.createDirectories(Path.of("target/runs").toAbsolutePath());
    return Files.createTempDirectory(runs, purpose + "-");
  }

  /**
   * Runs a command in a folder, whose {@code bin} is on the path, and returns the output's lines.
   */
  private static List<String> run(Path folder, String... command) throws Exception {
    Path log = folder.resolve("output.log");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    Map<String, String> variables = builder.environment();
    // A developer's log-in and saved servers must not apply.
    variables.keySet().removeIf(name -> name.startsWith("MQ_"));
    variables.put("XDG_CONFIG_HOME", folder.toString());
    variables.put("MQ_FAST_START", "no");
    variables.put("JAVA_HOME", JAVA_HOME);
    variables.put("PATH", folder + "/bin:" + variables.get("PATH"));
    Process process = builder.start();
    try {
      int exitCode = process.waitFor();
      assertThat(exitCode).as("%s:%n%s", log, Files.readString(log)).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    return Files.readAllLines(log);
  }
}
