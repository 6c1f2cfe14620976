package io.escrowmq.samples.languages;

import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoCommand;
import io.escrowmq.samples.demo.MoneyFormat;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One run of the demo: places orders, kills each process while money moves, and recounts. */
final class LanguageDemoRun implements DemoCommand.Run {
  private static final List<String> OWNERS = List.of("Anna", "Ben", "Clara", "David");
  private static final int TRANSFERS_PER_BATCH = 20;
  private static final int MAX_CENTS = 97;
  private static final int MAX_REPORTED_IDS = 20;
  private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(3);

  private final DemoOptions options;
  private final Path folder;
  private final PrintStream out;

  /** For each started saga, whether it must complete. */
  private final Map<String, Boolean> sagas = new HashMap<>();

  private int transfers;
  private @Nullable BankEnvironment environment;

  LanguageDemoRun(DemoOptions options, Path folder, PrintStream out) {
    this.options = options;
    this.folder = folder;
    this.out = out;
  }

  @Override
  public boolean run() throws IOException, SQLException, InterruptedException {
    out.println("Starting PostgreSQL, a server, and two banks from " + options.script() + ".");
    BankEnvironment running = start();
    long startCents = running.ledger().cents();
    for (int round = 0; round < options.kills(); round++) {
      for (BankProcess bank : running.banks()) {
        moveMoney(running);
        out.println("kill -9 of the bank " + bank.name());
        bank.killAndRestart();
      }
      moveMoney(running);
      out.println("kill -9 of the server");
      running.killAndRestartServer();
    }
    out.println("Waiting for the last transfers and sagas.");
    for (BankProcess bank : running.banks()) {
      bank.awaitAccepted();
    }
    ConditionPoller.holdsWithin(() -> running.ledger().mismatches(sagas).isEmpty(), SETTLE_TIMEOUT);
    return report(startCents, running.ledger());
  }

  /** Synchronized, so that a concurrent {@link #close} waits, and then stops the processes. */
  private synchronized BankEnvironment start() throws IOException, SQLException {
    environment = new BankEnvironment(options, folder);
    return environment;
  }

  /** Places orders in both directions, and returns as soon as a further transfer has arrived. */
  private void moveMoney(BankEnvironment running) throws IOException, InterruptedException {
    BankProcess east = running.banks().getFirst();
    BankProcess west = running.banks().getLast();
    startSagas(east, west);
    startSagas(west, east);
    long credits = running.ledger().count("credit");
    orderTransfers(east, west);
    orderTransfers(west, east);
    ConditionPoller.await("a transfer to arrive", () -> running.ledger().count("credit") > credits);
  }

  private void startSagas(BankProcess from, BankProcess to)
      throws IOException, InterruptedException {
    for (String payee : List.of("Ben", "Clara", "Nobody")) {
      String id = "saga-" + sagas.size();
      sagas.put(id, OWNERS.contains(payee));
      from.order(
          """
          {"id":"%1$s","steps":[\
          {"name":"%2$s-booking","command":{"id":"%1$s","owner":"Anna","cents":-500}},\
          {"name":"%3$s-booking","command":{"id":"%1$s","owner":"%4$s","cents":500}}]}\
          """
              .formatted(id, from.name(), to.name(), payee));
    }
    from.awaitAccepted();
  }

  private void orderTransfers(BankProcess from, BankProcess to)
      throws IOException, InterruptedException {
    for (int i = 0; i < TRANSFERS_PER_BATCH; i++) {
      transfers++;
      String payer = OWNERS.get(i % OWNERS.size());
      String payee = OWNERS.get((i + 1) % OWNERS.size());
      from.order(
          """
          {"id":"%s","from":"%s","to":"%s","cents":%s,"topic":"%s-transfers"}\
          """
              .formatted(
                  "transfer-" + transfers, payer, payee, 1 + transfers % MAX_CENTS, to.name()));
    }
  }

  private boolean report(long startCents, BankLedger ledger) {
    List<String> mismatches = ledger.mismatches(sagas);
    boolean conserved = mismatches.isEmpty() && ledger.cents() == startCents;
    long complete = ledger.outcomes().stream().filter(BankLedger.Outcome::complete).count();
    out.println();
    row("transfers debited", ledger.count("debit"));
    row("transfers credited", ledger.count("credit"));
    row("sagas complete", complete);
    row("sagas undone", ledger.outcomes().size() - complete);
    row("kills of each process", options.kills());
    row("money before", MoneyFormat.text(startCents));
    row("money after", MoneyFormat.text(ledger.cents()));
    mismatches.stream().limit(MAX_REPORTED_IDS).forEach(id -> row("unfinished or wrong", id));
    row("money conserved", conserved ? "yes" : "NO");
    return conserved;
  }

  private void row(String label, Object value) {
    out.printf(Locale.ROOT, "  %-26s%18s%n", label, value);
  }

  @Override
  public synchronized void close() {
    if (environment != null) {
      environment.close();
    }
  }
}
