package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.Command;
import io.escrowmq.samples.demo.Money;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * One run of the demo: starts the processes, runs the {@link Plot}, audits the money, and stops the processes.
 */
final class Demo implements Command.Run {

  private final DemoOptions options;
  private final Path folder;
  private final PrintStream out;
  private final CountDownLatch ended = new CountDownLatch(1);
  private @Nullable Stage stage;

  Demo(DemoOptions options, Path folder, PrintStream out) {
    this.options = options;
    this.folder = folder;
    this.out = out;
  }

  @Override
  public boolean run() throws SQLException, IOException, InterruptedException {
    Stage running = start();
    try (SingleConnectionDataSource debitSource = Databases.connect(running.databases().debit());
        SingleConnectionDataSource creditSource = Databases.connect(running.databases().credit())) {
      JdbcClient debitBank = JdbcClient.create(debitSource);
      JdbcClient creditBank = JdbcClient.create(creditSource);
      Plot plot = new Plot(options, running, () -> Books.read(debitBank, creditBank), out, ended);
      try (Page page = openPage(running, plot)) {
        out.println("Watch the money: " + page.address());
        if (options.duration().isEmpty()) {
          out.println("Ctrl-C ends it.");
        }
        long startCents = plot.open();
        Duration took = plot.pay();
        plot.settle();
        Audit audit = Audit.of(debitBank, creditBank, startCents);
        report(running, audit, startCents, took);
        return audit.conserved();
      }
    }
  }

  /**
   * Synchronized with {@link #close}, which would otherwise leave newly started processes running.
   */
  private synchronized Stage start() throws SQLException {
    out.println("Starting a server and two banks.");
    Stage started = Stage.set(options, folder);
    stage = started;
    return started;
  }

  private Page openPage(Stage running, Plot plot) throws IOException {
    BankProcess debit = running.debitBank();
    BankProcess credit = running.creditBank();
    String way =
        options.postgres().isPresent()
            ? "one PostgreSQL, messages enqueued in the same commit"
            : "two H2 databases, messages held until the commit";
    return Page.open(
        options.port(),
        () ->
            new View(
                way, plot.startCents(), plot.books(), View.Side.of(debit), View.Side.of(credit)),
        Map.of("POST /kill/debit", debit::kill, "POST /kill/credit", credit::kill));
  }

  private void report(Stage running, Audit audit, long startCents, Duration took) {
    Books end = audit.books();
    out.println();
    List.of(
            Audit.row("transfers", String.format(Locale.ROOT, "%,d", end.sent())),
            Audit.row("kills of the debit bank", running.debitBank().kills()),
            Audit.row("kills of the credit bank", running.creditBank().kills()),
            Audit.row("seconds", took.toSeconds()),
            Audit.row("money before", Money.text(startCents)),
            Audit.row("money after", Money.text(end.debitCents() + end.creditCents())),
            Audit.row("still in flight", Money.text(end.inFlightCents())),
            audit.text())
        .forEach(out::print);
  }

  @Override
  public void close() {
    ended.countDown();
    synchronized (this) {
      if (stage != null) {
        stage.close();
        stage = null;
      }
    }
  }
}
