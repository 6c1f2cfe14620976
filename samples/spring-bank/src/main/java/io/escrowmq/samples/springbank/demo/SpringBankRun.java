package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoCommand;
import io.escrowmq.samples.demo.MoneyFormat;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * One run of the demo: starts the processes, runs the {@link BankScenario}, audits the money, and
 * stops the processes.
 */
final class SpringBankRun implements DemoCommand.Run {

  private static final String RELAYED_QUERY =
      "select count(*) - (select count(*) from escrow_outbox) from transfer";

  private final DemoOptions options;
  private final Path folder;
  private final PrintStream out;
  private final CountDownLatch ended = new CountDownLatch(1);
  private @Nullable BankEnvironment bankEnvironment;

  SpringBankRun(DemoOptions options, Path folder, PrintStream out) {
    this.options = options;
    this.folder = folder;
    this.out = out;
  }

  @Override
  public boolean run() throws SQLException, IOException, InterruptedException {
    BankEnvironment running = start();
    try (SingleConnectionDataSource debitSource =
            BankDatabases.connect(running.databases().debit());
        SingleConnectionDataSource creditSource =
            BankDatabases.connect(running.databases().credit())) {
      JdbcClient debitBank = JdbcClient.create(debitSource);
      JdbcClient creditBank = JdbcClient.create(creditSource);
      BankScenario bankScenario =
          new BankScenario(
              options, running, () -> BankBalances.read(debitBank, creditBank), out, ended);
      try (BalancePage page = openPage(running, bankScenario)) {
        out.println("Watch the money: " + page.address());
        if (options.duration().isEmpty()) {
          out.println("Press Ctrl-C to stop.");
        }
        long startCents = bankScenario.open();
        ServerBackup backup = new ServerBackup(options, running.server(), folder);
        if (options.restore()) {
          bankScenario.restore(
              backup, () -> debitBank.sql(RELAYED_QUERY).query(Integer.class).single());
        }
        Duration took = bankScenario.pay();
        bankScenario.settle();
        if (options.restore()) {
          out.printf("%nThe server's report (./mq recovery list):%n%s", backup.recoveryEvents());
        }
        TransferAudit audit = TransferAudit.of(debitBank, creditBank, startCents);
        report(running, audit, startCents, took);
        return audit.conserved();
      }
    }
  }

  /**
   * Starts the server and the databases. Synchronized, so that a concurrent {@link #close} waits
   * and then stops these processes too.
   */
  private synchronized BankEnvironment start() throws SQLException {
    out.println("Starting a server and two banks.");
    BankEnvironment started = BankEnvironment.start(options, folder);
    bankEnvironment = started;
    return started;
  }

  private BalancePage openPage(BankEnvironment running, BankScenario bankScenario)
      throws IOException {
    BankProcess debit = running.debitBank();
    BankProcess credit = running.creditBank();
    String way =
        (options.postgres().isPresent() ? "one PostgreSQL" : "two H2 databases")
            + ", mode "
            + String.join(" alternating with ", options.modes());
    return BalancePage.open(
        options.port(),
        () ->
            new BalanceView(
                way,
                bankScenario.startCents(),
                bankScenario.books(),
                BalanceView.Side.of(debit),
                BalanceView.Side.of(credit)),
        Map.of("POST /kill/debit", debit::kill, "POST /kill/credit", credit::kill));
  }

  private void report(
      BankEnvironment running, TransferAudit audit, long startCents, Duration took) {
    BankBalances end = audit.books();
    out.println();
    List.of(
            TransferAudit.row(
                "modes",
                options.modes().stream()
                    .limit(running.debitBank().kills() + 1L)
                    .collect(Collectors.joining(", "))),
            TransferAudit.row("transfers", String.format(Locale.ROOT, "%,d", end.sent())),
            TransferAudit.row("kills of the debit bank", running.debitBank().kills()),
            TransferAudit.row("kills of the credit bank", running.creditBank().kills()),
            TransferAudit.row("seconds", took.toSeconds()),
            TransferAudit.row("money before", MoneyFormat.text(startCents)),
            TransferAudit.row(
                "money after", MoneyFormat.text(end.debitCents() + end.creditCents())),
            TransferAudit.row("still in flight", MoneyFormat.text(end.inFlightCents())),
            audit.text())
        .forEach(out::print);
  }

  @Override
  public void close() {
    ended.countDown();
    synchronized (this) {
      if (bankEnvironment != null) {
        bankEnvironment.close();
        bankEnvironment = null;
      }
    }
  }
}
