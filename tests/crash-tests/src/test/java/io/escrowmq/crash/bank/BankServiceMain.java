package io.escrowmq.crash.bank;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.samples.bank.contract.ClientSettings;
import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.credit.CreditDatabase;
import io.escrowmq.samples.bank.credit.CreditObserver;
import io.escrowmq.samples.bank.credit.CreditService;
import io.escrowmq.samples.bank.debit.DebitDatabase;
import io.escrowmq.samples.bank.debit.DebitFaults;
import io.escrowmq.samples.bank.debit.DebitService;
import io.escrowmq.samples.bank.debit.TransferFailedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/**
 * The main class of a service of the bank. The service sends or receives until it reads {@code
 * quiet} on standard input. It then only answers check-backs or receives, without faults, and
 * creates a file to signal that it has stopped sending. It exits when standard input is closed.
 */
final class BankServiceMain {

  static final int ACCOUNTS = 20;
  static final long OPENING_CENTS = 500_000;

  private static final int LANES = 2;

  /** The longest pause between transfers, which leaves CPU time for kills and restarts. */
  private static final int MAX_PAUSE_MS = 150;

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration ASKABLE = Duration.ofSeconds(30);
  private static final int REFUSED_PERCENT = 10;

  private final BankServiceSettings settings;
  private final FaultPoints points;
  private final CountDownLatch quiet = new CountDownLatch(1);
  private final CountDownLatch sending = new CountDownLatch(1);
  private final CountDownLatch lanes;

  private BankServiceMain(BankServiceSettings settings) {
    this.settings = settings;
    this.lanes = new CountDownLatch(settings.role() == BankServiceSettings.Role.SENDER ? LANES : 0);
    this.points =
        new FaultPoints(
            settings.files().resolve("halts.log"), settings.name(), settings.haltAfter());
  }

  /** Arguments: see {@link BankServiceSettings#toArguments()}. */
  public static void main(String[] arguments) {
    int status = 1;
    try {
      new BankServiceMain(BankServiceSettings.of(arguments)).work();
      status = 0;
    } catch (Exception e) {
      // The client cannot start while the server is down. The campaign restarts this service.
      System.out.println("not working, to be started again: " + e);
    }
    // The client's threads outlive its shutdown and its failure, and would keep the JVM running.
    Runtime.getRuntime().halt(status);
  }

  private void work() throws Exception {
    HikariConfig pool = new HikariConfig();
    pool.setJdbcUrl(settings.url());
    pool.setMaximumPoolSize(6);
    pool.setConnectionTimeout(3000);
    pool.setInitializationFailTimeout(-1);
    pool.addDataSourceProperty("socketTimeout", "20");
    // Without this setting, the pool breaks permanently if the database dies while the pool queries
    // the default isolation level (HikariCP #1944).
    pool.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
    try (HikariDataSource database = new HikariDataSource(pool)) {
      DataSource watched = FaultPointDataSource.of(database, points, settings.sabotage());
      switch (settings.role()) {
        case SENDER -> send(watched);
        case RECEIVER -> receive(watched);
      }
    }
  }

  private ClientSettings client(String topic, String group) {
    return new ClientSettings(
        settings.nameServer(), topic, group, settings.name() + "-" + settings.incarnation());
  }

  private void send(DataSource database) throws Exception {
    BankServiceSettings.Side side = settings.side();
    DebitDatabase debits = new DebitDatabase(database);
    try (DebitService service =
            new DebitService(
                client(side.topic(), side.senders()),
                debits,
                Clock.systemUTC(),
                new Faults(),
                (transfer, committed) -> points.reached("check answered"));
        ContradictingProducer liar = new ContradictingProducer(settings)) {
      service.start();
      liar.start();
      for (int lane = 0; lane < LANES; lane++) {
        int number = lane;
        Thread thread = new Thread(() -> sendLane(service, liar, number), "lane-" + lane);
        thread.setDaemon(true);
        thread.start();
      }
      obey();
    }
  }

  private void sendLane(DebitService service, ContradictingProducer liar, int lane) {
    String prefix = settings.name() + "." + settings.incarnation() + "." + lane + "-";
    // The same name gives the same transfers, so that the campaign's seed determines them.
    Random random = new Random(prefix.hashCode());
    try {
      for (int number = 1;
          !quiet.await(random.nextInt(MAX_PAUSE_MS), TimeUnit.MILLISECONDS);
          number++) {
        points.reached("before half");
        if (random.nextInt(100) < settings.liesPercent()) {
          liar.lie("lie-" + prefix + number, random.nextBoolean());
        } else {
          transfer(service, transfer(prefix + number, random));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lanes.countDown();
    }
  }

  private static Transfer transfer(String id, Random random) {
    long cents =
        random.nextInt(100) < REFUSED_PERCENT
            ? DebitDatabase.TRANSFER_LIMIT_CENTS + 1
            : 1 + random.nextInt(500);
    return new Transfer(id, random.nextInt(ACCOUNTS), random.nextInt(ACCOUNTS), cents);
  }

  private void transfer(DebitService service, Transfer transfer) throws InterruptedException {
    try {
      service.transfer(transfer, AWAIT_TIMEOUT);
      points.reached("after END");
      sending.countDown();
    } catch (TransferFailedException e) {
      // Expected while the server is down. Nothing was debited, and the transfer is rejected.
      System.out.println(e.getMessage());
    }
  }

  private void receive(DataSource database) throws Exception {
    BankServiceSettings.Side side = settings.side();
    CreditObserver observer = new Received();
    try (CreditService service =
        new CreditService(
            client(side.other().topic(), "bank-receivers-" + side),
            new CreditDatabase(database),
            // Every 16th acknowledgement is lost.
            transfer -> Math.floorMod(transfer.id().hashCode(), 16) == 0,
            observer)) {
      service.start();
      obey();
    }
  }

  /** Executes the commands on standard input, and returns when it is closed. */
  private void obey() throws IOException {
    BufferedReader orders =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String order = orders.readLine(); order != null; order = orders.readLine()) {
      if (order.equals("quiet")) {
        points.disarm();
        awaitAskable();
        quiet.countDown();
        awaitLanes();
        Files.createFile(settings.quietNote());
      }
    }
  }

  /**
   * Waits for the first send, because the server can send check-backs only to a client that has
   * connected.
   */
  private void awaitAskable() {
    try {
      if (settings.role() == BankServiceSettings.Role.SENDER
          && !sending.await(ASKABLE.toSeconds(), TimeUnit.SECONDS)) {
        System.out.println("quiet without having sent anything");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void awaitLanes() {
    try {
      lanes.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Faults implements DebitFaults {

    @Override
    public void beforeDebit(Transfer transfer, String txId) {
      points.reached("after half");
      try {
        // Simulates a slow local transaction. The command "quiet" ends the wait early, which is
        // harmless.
        boolean slow = Math.floorMod(transfer.id().hashCode(), 2) == 0;
        quiet.await(slow ? settings.slownessMs() : 0, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void afterDebit(Transfer transfer, String txId) {
      points.reached("before END");
    }

    @Override
    public boolean losesOutcome(Transfer transfer) {
      return Math.floorMod(transfer.id().hashCode(), 16) == 1;
    }
  }

  private final class Received implements CreditObserver {

    @Override
    public void credited(Transfer transfer) {
      points.reached("before acknowledgement");
    }

    @Override
    public void duplicateFiltered(Transfer transfer) {
      points.reached("before acknowledgement of a duplicate");
    }
  }
}
