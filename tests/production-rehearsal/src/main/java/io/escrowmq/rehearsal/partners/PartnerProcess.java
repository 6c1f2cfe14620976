package io.escrowmq.rehearsal.partners;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.escrowmq.rehearsal.site.RehearsalFailure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/** A bank's process, and a thread that places one order after the other on its standard input. */
final class PartnerProcess {
  private static final JsonMapper JSON = new JsonMapper();
  private static final Duration ORDER_INTERVAL = Duration.ofMillis(500);
  private static final String ACCEPTED = "accepted ";

  private final PartnerBank bank;
  private final Process process;
  private final OrderLedger ledger;
  private final Path log;
  private final AtomicInteger acceptedOrders = new AtomicInteger();
  private volatile boolean stopsOrders;
  private volatile boolean idle;
  private volatile @Nullable String failure;

  PartnerProcess(PartnerBank bank, Process process, OrderLedger ledger, Path log) {
    this.bank = bank;
    this.process = process;
    this.ledger = ledger;
    this.log = log;
  }

  void startOrders() {
    Thread.ofPlatform().daemon().name(bank.id()).start(this::readOutput);
  }

  private void readOutput() {
    try (BufferedReader output = process.inputReader(UTF_8)) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        Files.writeString(log, Instant.now() + " " + line + "\n", CREATE, APPEND);
        onLine(line);
      }
      failure = "has exited";
    } catch (IOException | InterruptedException e) {
      failure = "takes no orders: " + e;
    }
  }

  private void onLine(String line) throws IOException, InterruptedException {
    if (line.equals("ready")) {
      placeOrder();
    } else if (line.startsWith(ACCEPTED)) {
      ledger.accept(line.substring(ACCEPTED.length()));
      acceptedOrders.incrementAndGet();
      Thread.sleep(ORDER_INTERVAL);
      placeOrder();
    } else if (line.startsWith("failed ")) {
      // An order needs only the bank's own database, which stays available.
      failure = line;
    }
  }

  private void placeOrder() throws IOException {
    if (stopsOrders) {
      idle = true;
      return;
    }
    Writer input = process.outputWriter(UTF_8);
    input.write(JSON.writeValueAsString(ledger.next(bank).request()) + "\n");
    input.flush();
  }

  int acceptedOrders() {
    requireWorking();
    return acceptedOrders.get();
  }

  void stopOrders() {
    stopsOrders = true;
  }

  /** Whether the last order has its response, after {@link #stopOrders}. */
  boolean isIdle() {
    requireWorking();
    return idle;
  }

  void requireWorking() {
    if (failure != null) {
      throw new RehearsalFailure(bank.id() + " " + failure + "; see " + log);
    }
  }

  /** Sends SIGKILL, and waits for the exit. */
  void kill() {
    // Process.destroyForcibly would discard an unread response.
    process.toHandle().destroyForcibly();
    process.onExit().join();
  }
}
