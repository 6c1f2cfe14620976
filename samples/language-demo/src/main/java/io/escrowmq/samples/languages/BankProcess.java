package io.escrowmq.samples.languages;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.DemoProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Runs one bank, and passes orders to it. Only {@link #close} may be called by another thread. */
final class BankProcess implements AutoCloseable {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(2);

  private final String name;
  private final List<String> command;
  private final Map<String, String> environment;
  private final Path folder;
  private volatile DemoProcess process;
  private int kills;
  private int orders;
  private boolean closed;

  /**
   * Starts the bank.
   *
   * @param jdbcUrl the URL of the bank's schema on PostgreSQL
   * @param httpAddress the host and port of the server's HTTP port
   * @param folder the directory for the logs
   */
  BankProcess(String name, DemoOptions options, String jdbcUrl, String httpAddress, Path folder)
      throws IOException {
    this.name = name;
    this.command = List.of(options.interpreter(), options.script().toString());
    this.environment =
        Map.of(
            "BANK_NAME",
            name,
            "BANK_TOPIC",
            name + "-transfers",
            "DATABASE_URL",
            jdbcUrl.replace("jdbc:", "").replace("currentSchema=", "options=-csearch_path%3D"),
            "ESCROWMQ_URL",
            "http://" + httpAddress,
            "no_proxy",
            "127.0.0.1,localhost");
    this.folder = folder;
    this.process = launch();
  }

  private DemoProcess launch() throws IOException {
    return DemoProcess.start(command, environment, folder.resolve(name + "-" + kills + ".log"));
  }

  String name() {
    return name;
  }

  /** Passes an order to the bank, without waiting for the response. */
  void order(String json) throws IOException, InterruptedException {
    await("ready", 1);
    process.writeLine(json);
    orders++;
  }

  /** Waits until the running process has accepted all its orders. */
  void awaitAccepted() throws InterruptedException {
    await("accepted", orders);
  }

  private void await(String response, int count) throws InterruptedException {
    if (!process.awaitLines(response, count, RESPONSE_TIMEOUT) || !process.isAlive()) {
      throw new DemoFailure(
          "The bank %s has ended, or has not printed '%s'. Its last lines:\n  %s"
              .formatted(name, response, process.lastLines()),
          "Read its whole log, kept at " + process.log() + ".");
    }
  }

  /** Kills the bank with SIGKILL, and starts it again. Unread orders are dropped. */
  synchronized void killAndRestart() throws IOException {
    if (!closed) {
      process.kill();
      kills++;
      orders = 0;
      process = launch();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    process.close();
  }
}
