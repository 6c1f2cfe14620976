package io.escrowmq.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.ServerFlags;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the Seata server, which stores its sessions in a synced file, and an application with
 * Seata's state machine.
 */
final class SeataProcesses implements SagaBenchmark.SagaRunner, AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final String RESULT = "result ";

  private final Path folder;
  private final Process server;
  private final Process application;

  SeataProcesses(Path folder, String database) throws IOException, InterruptedException {
    this.folder = Files.createDirectories(folder);
    Path home = Path.of(System.getProperty("escrowmq.seata"));
    int port = BenchmarkProcesses.freePort();
    ProcessBuilder command =
        java(
            "-cp",
            home.resolve("server/target/lib") + "/*",
            "-Dlog.home=" + folder,
            "-Dserver.port=0",
            "-Dserver.address=127.0.0.1",
            "-Dlogging.level.io.seata.server.coordinator=warn",
            "-Dlogging.level.io.seata.core.rpc.processor=warn",
            "-Dseata.store.file.dir=" + folder.resolve("sessions"),
            "-Dseata.store.file.flush-disk-mode=sync",
            "io.seata.server.ServerApplication",
            "-h",
            "127.0.0.1",
            "-p",
            Integer.toString(port));
    server =
        BenchmarkProcesses.startServer(
            command, folder.resolve("server.log"), "seata server started", START_TIMEOUT);
    application =
        java(
                "-cp",
                home.resolve("client/target/classes")
                    + File.pathSeparator
                    + home.resolve("client/target/lib")
                    + "/*",
                "-Dservice.vgroupMapping.bench=default",
                "-Dservice.default.grouplist=127.0.0.1:" + port,
                "io.escrowmq.benchmarks.seata.SeataLoad",
                database,
                Integer.toString(SagaBenchmark.ACCOUNTS))
            .redirectError(folder.resolve("application.log").toFile())
            .start();
  }

  private ProcessBuilder java(String... arguments) {
    List<String> command = new ArrayList<>(List.of(BenchmarkProcesses.jdkTool("java")));
    command.addAll(ServerFlags.forPeer(ServerFlags.broker()));
    command.add("--add-opens=java.base/java.lang=ALL-UNNAMED");
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command).directory(folder.toFile());
  }

  @Override
  public SagaBenchmark.RunResult run(int threads, Duration length) throws IOException {
    application.outputWriter(UTF_8).write(threads + " " + length.toMillis() + "\n");
    application.outputWriter(UTF_8).flush();
    String[] words =
        application
            .inputReader(UTF_8)
            .lines()
            .filter(line -> line.startsWith(RESULT))
            .findFirst()
            .orElseThrow(() -> new IOException("the Seata application has exited; see " + folder))
            .split(" ", -1);
    return new SagaBenchmark.RunResult(Long.parseLong(words[1]), Long.parseLong(words[2]));
  }

  @Override
  public void close() {
    application.destroyForcibly().onExit().join();
    server.destroyForcibly().onExit().join();
  }
}
