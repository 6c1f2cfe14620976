package io.escrowmq.samples.bank;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.samples.bank.contract.ClientSettings;
import io.escrowmq.samples.bank.credit.CreditDatabase;
import io.escrowmq.samples.bank.credit.CreditService;
import io.escrowmq.samples.bank.debit.DebitDatabase;
import io.escrowmq.samples.bank.debit.DebitService;
import io.escrowmq.samples.demo.Command;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.H2Server;
import io.escrowmq.samples.demo.Money;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.exception.MQClientException;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;

/**
 * One run of the demo: <ol> <li>half of the transfers, while a second instance of the debit service runs to its crash points and is killed; <li>part of the other half, then the server is killed under load and restarted while the senders retry; <li>with a cluster, the same again: each time the leader is killed, and the other servers take over; <li>a wait until every transfer is settled: credited, or never debited; <li>the audit. </ol>
 */
final class DemoRun implements Command.Run {
  private static final long OPENING_BALANCE_CENTS = 10_000_00;
  private static final int QUEUES = 4;
  private static final int CONNECTIONS = 16;
  private static final int CLUSTER_KILLS = 2;

  /**
   * How long a check-back waits for a local transaction in flight before it answers "unknown", in
   * milliseconds.
   */
  private static final String LOCK_TIMEOUT = ";LOCK_TIMEOUT=5000";

  private static final Duration SEND_PATIENCE = Duration.ofMinutes(2);
  private static final Duration SETTLE_PATIENCE = Duration.ofMinutes(3);

  private final DemoOptions options;
  private final Path workDir;
  private final PrintStream out;
  private final Clock clock = Clock.systemUTC();
  private final List<PlannedTransfer> plan;
  private final PlannedFaults faults;
  private final Scoreboard scoreboard;
  private final Instant begin;
  private final Optional<Servers> servers;

  DemoRun(DemoOptions options, Path workDir, PrintStream out) {
    this.options = options;
    this.workDir = workDir;
    this.out = out;
    this.plan = PlannedTransfer.plan(options.transfers(), options.accounts(), options.seed());
    this.scoreboard = new Scoreboard(plan, clock);
    this.faults = new PlannedFaults(plan, scoreboard);
    this.begin = clock.instant();
    this.servers = options.serverJar().map(jar -> new Servers(options, jar, workDir));
  }

  @Override
  public boolean run() {
    out.println(
        "Bank transfer: %s transfers between two banks, seed %s."
            .formatted(plan.size(), options.seed()));
    try {
      if (servers.isEmpty()) {
        return runOn(options.address().orElseThrow());
      }
      servers.get().start();
      String nameServers = servers.get().nameServers();
      out.println(
          (options.cluster()
                  ? "Three servers started; their name servers are at "
                  : "Server started; its name server is at ")
              + nameServers
              + ".");
      return runOn(nameServers);
    } catch (IOException | UncheckedIOException e) {
      throw new DemoFailure(
          "A process cannot be run: " + e,
          "Check --java and --server-jar, and the space on disk.",
          e);
    } catch (SQLException | JdbiException e) {
      throw new DemoFailure(
          "The demo's own database failed: " + firstLine(e),
          "Check the space on disk and run it again.",
          e);
    } catch (MQClientException e) {
      throw new DemoFailure(
          "The client failed to use the server: " + e.getMessage(),
          "Check that the server runs and is reachable.",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DemoFailure("The demo was interrupted.", "Run it again.", e);
    }
  }

  @Override
  public void close() {
    servers.ifPresent(Servers::close);
  }

  /**
   * Creates a connection pool for a database.
   */
  static HikariDataSource connect(String url, int connections) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url);
    config.setMaximumPoolSize(connections);
    return new HikariDataSource(config);
  }

  private boolean runOn(String nameServer)
      throws IOException, SQLException, MQClientException, InterruptedException {
    try (H2Server databases = H2Server.start(workDir);
        HikariDataSource debitSide = connect(databases.url("debit") + LOCK_TIMEOUT, CONNECTIONS);
        HikariDataSource creditSide =
            connect(databases.url("credit") + LOCK_TIMEOUT, CONNECTIONS)) {
      DebitDatabase debits = new DebitDatabase(debitSide);
      CreditDatabase credits = new CreditDatabase(creditSide);
      debits.create(options.accounts(), OPENING_BALANCE_CENTS);
      credits.create(options.accounts(), OPENING_BALANCE_CENTS);

      // On a server that outlives the demo, each run needs its own topic and group names.
      String run =
          servers.isPresent() ? "" : "-" + Long.toString(begin.toEpochMilli(), Character.MAX_RADIX);
      ClientSettings debitSettings =
          new ClientSettings(nameServer, "bank-transfers" + run, "debit-service" + run, "debit-1");
      ClientSettings creditSettings =
          new ClientSettings(
              nameServer, "bank-transfers" + run, "credit-service" + run, "credit-1");
      try (DebitService debitService =
              new DebitService(debitSettings, debits, clock, faults, scoreboard);
          CreditService creditService =
              new CreditService(creditSettings, credits, faults, scoreboard);
          Senders senders = new Senders(debitService, scoreboard)) {
        debitService.start();
        debitService.createTopic(QUEUES, SEND_PATIENCE);
        creditService.start();
        out.println("Two debit instances, one credit instance. Watch the money:");
        try (ProgressBar bar = ProgressBar.show(out, scoreboard, System.getenv())) {
          firstHalf(debitSettings, debitSide.getJdbcUrl(), senders, bar);
          secondHalf(senders, bar);
          awaitSettled();
        }
      }
      return report(Jdbi.create(debitSide), Jdbi.create(creditSide));
    }
  }

  private void firstHalf(
      ClientSettings settings, String databaseUrl, Senders senders, ProgressBar bar)
      throws IOException, InterruptedException {
    List<PlannedTransfer> doomedPlan =
        plan.stream().filter(planned -> planned.fate().killsItsSender()).toList();
    ClientSettings second =
        new ClientSettings(settings.nameServer(), settings.topic(), settings.group(), "debit-2");
    try (DoomedProcess doomed = DoomedProcess.start(second, databaseUrl, workDir, doomedPlan)) {
      List<PlannedTransfer> living = living();
      Senders.await(senders.order(living.subList(0, living.size() / 2)));
      doomed.killAtCrashPoints(scoreboard);
    }
    bar.say(
        "Killed the second debit instance with "
            + doomedPlan.size()
            + " transfers in flight, half of them debited. The other instance answers the" + " check-backs.");
  }

  private void secondHalf(Senders senders, ProgressBar bar) throws InterruptedException {
    List<PlannedTransfer> living = living();
    List<PlannedTransfer> half = living.subList(living.size() / 2, living.size());
    if (servers.isEmpty() || !options.kill()) {
      Senders.await(senders.order(half));
      return;
    }
    int kills = options.cluster() ? CLUSTER_KILLS : 1;
    for (int kill = 0; kill < kills; kill++) {
      killUnderLoad(
          servers.get(),
          half.subList(half.size() * kill / kills, half.size() * (kill + 1) / kills),
          senders,
          bar);
    }
  }

  private void killUnderLoad(
      Servers running, List<PlannedTransfer> load, Senders senders, ProgressBar bar)
      throws InterruptedException {
    running.leader(); // waits for a leader before starting the load
    int beforeKill = load.size() * 3 / 4;
    int killAfter = scoreboard.attemptedSoFar() + load.size() / 4;
    List<Future<?>> orders = new ArrayList<>(senders.order(load.subList(0, beforeKill)));
    scoreboard.await(
        () -> scoreboard.attemptedSoFar() >= killAfter, SEND_PATIENCE, running::checkAlive);
    ServerProcess leader = running.leader(); // the leader may have changed
    long killedMs = clock.millis();
    running.kill(leader);
    scoreboard.killed(killedMs, clock.millis());
    String killed = " with SIGKILL after " + scoreboard.attemptedSoFar() + " sends. ";
    orders.addAll(senders.order(load.subList(beforeKill, load.size())));
    if (options.cluster()) {
      bar.say("Killed the leader" + killed + "The other servers take over.");
      awaitSuccessor(running.kills());
      bar.say("One of them accepted the next message. Restarting the killed server.");
    } else {
      bar.say("Killed the server" + killed + "Starting it again.");
    }
    running.restart(leader);
    bar.say("The server is back.");
    Senders.await(orders);
  }

  private void awaitSuccessor(int kills) throws InterruptedException {
    if (!scoreboard.await(() -> scoreboard.silences().size() == kills, SEND_PATIENCE, () -> {})) {
      throw new DemoFailure(
          "No server accepted a message within "
              + SEND_PATIENCE.toSeconds()
              + " s after the leader was killed.",
          "Read the logs of the servers, kept in " + workDir + ".");
    }
  }

  private List<PlannedTransfer> living() {
    return plan.stream().filter(planned -> !planned.fate().killsItsSender()).toList();
  }

  private void awaitSettled() throws InterruptedException {
    boolean settled =
        scoreboard.await(
            () ->
                scoreboard.settled() == scoreboard.total()
                    && scoreboard.duplicates() >= faults.acknowledgementsLost(),
            SETTLE_PATIENCE,
            () -> servers.ifPresent(Servers::checkAlive));
    if (!settled) {
      List<String> open = scoreboard.open();
      out.println();
      out.println(
          ("Not everything was settled within %s s: %s transfers are open %s, %s of at least" + " %s unacknowledged messages were redelivered. The audit follows.")
              .formatted(
                  SETTLE_PATIENCE.toSeconds(),
                  open.size(),
                  open.subList(0, Math.min(open.size(), 10)),
                  scoreboard.duplicates(),
                  faults.acknowledgementsLost()));
    }
  }

  private boolean report(Jdbi debitSide, Jdbi creditSide) {
    Audit audit = Audit.of(debitSide, creditSide, 2L * options.accounts() * OPENING_BALANCE_CENTS);
    Set<String> strays = new HashSet<>(scoreboard.delivered());
    strays.removeAll(Audit.committedMessages(debitSide));
    ResultTable table =
        new ResultTable()
            .row("transfers", plan.size())
            .row("committed", audit.debits())
            .row("rolled back", (long) plan.size() - audit.debits())
            .row("settled by check-back", scoreboard.settledByCheckBack())
            .row("duplicates filtered", scoreboard.duplicates())
            .row("server kills (SIGKILL)", servers.map(Servers::kills).orElse(0));
    if (options.cluster()) {
      table
          .row("next message accepted after", seconds(scoreboard.silences()))
          .row("rolled back but delivered", strays.size());
    }
    out.println();
    out.print(
        table
            .row("seconds", Duration.between(begin, clock.instant()).toSeconds())
            .row("money before", Money.text(audit.moneyBeforeCents()))
            .row("money after", Money.text(audit.moneyAfterCents()))
            .row("money conserved", audit.conserved() ? "yes" : "NO"));
    if (!audit.conserved()) {
      out.println();
      out.println("What is wrong:");
      audit.summary().forEach(line -> out.println("  " + line));
    }
    return audit.conserved() && (strays.isEmpty() || !options.cluster());
  }

  private static String seconds(List<Duration> times) {
    return times.stream()
        .map(time -> String.format(Locale.ROOT, "%.1f s", time.toMillis() / 1000.0))
        .collect(Collectors.joining(", "));
  }

  private static String firstLine(Exception e) {
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("no reason given");
  }
}
