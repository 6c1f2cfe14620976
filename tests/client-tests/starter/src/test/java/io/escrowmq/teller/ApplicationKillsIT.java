package io.escrowmq.teller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.teller.CrashInjector.Step;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.StoredMessage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Two banks pay each other, and their applications are killed: between any two steps of their
 * transactions, and at arbitrary moments while the other one dies. Afterwards, each payment that
 * one bank has recorded must be exactly one message, and each message must be recorded exactly once
 * by the other bank.
 */
@EscrowTest(
    settings = {
      "escrowmq.transactions.check-first=1s",
      "escrowmq.transactions.check-interval=1s",
      // An application with the same name but another database answers "unknown" every second,
      // until the right one is back.
      "escrowmq.transactions.check-max=0"
    })
@ParameterizedClass
@EnumSource(
    value = TransactionMode.class,
    names = {"OUTBOX", "HALF"})
final class ApplicationKillsIT {

  private static final Duration END = Duration.ofMinutes(3);
  private static final int STEPS = 6;

  /** Every third kill hits both applications. */
  private static final int BOTH = 3;

  @Parameter private TransactionMode mode;
  @TempDir private Path directory;

  /** The configuration of the two applications. All four combinations are common. */
  private record Setup(boolean sameName, boolean sameDatabase) {

    private static final List<Setup> ALL =
        List.of(
            new Setup(true, false),
            new Setup(false, false),
            new Setup(true, true),
            new Setup(false, true));
  }

  /**
   * The payer dies between the commits of its database and its message. The payee has the same name
   * and database, and so relays the row, or answers the check-back.
   */
  @Test
  void aPaymentThatWasCommittedJustBeforeAKillArrivesOnce(EscrowServer server) throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      BankApplicationLauncher tellers =
          new BankApplicationLauncher(directory, BankApplication.class);
      String url = database.url("once");
      List<String> names = List.of(unique("payer"), unique("payee"));
      Bank payer = new Bank(names, mode, unique("once"), url, server.address(), tellers);
      Bank payee = new Bank(names.reversed(), mode, unique("once"), url, server.address(), tellers);

      payer.open(Step.PAYMENT_COMMITTED, 10);
      try {
        assertThat(payer.end()).succeedsWithin(END);
      } finally {
        payer.kill();
      }

      payee.open(Step.NEVER, 1);
      try {
        payee.payNoMore();
        await().atMost(END).untilAsserted(() -> assertArrived(server, payer, payee));
      } finally {
        payee.kill();
      }
    }
  }

  /** If the applications have the same name, each gets check-backs for the other's transactions. */
  @Test
  @Tag("campaign")
  void killsAtEachStepOnPostgres(EscrowServer server) throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      kill(server, "pg_steps", database::url, List.of(new Setup(true, false)), STEPS);
    }
  }

  @Test
  @Tag("mariadb")
  void killsAtEachStepOnMariaDb(EscrowServer server) throws Exception {
    try (DevMariaDb database = DevMariaDb.start()) {
      kill(server, "maria_steps", database::url, List.of(new Setup(true, false)), STEPS);
    }
  }

  @Test
  @Tag("campaign")
  void aHundredKillsOnPostgres(EscrowServer server) throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      kill(server, "postgres", database::url, Setup.ALL, 20);
    }
  }

  /** Needs MariaDB and takes long, so only {@code ./mq test --parts} runs it. */
  @Test
  @Tag("campaign")
  @Tag("mariadb")
  void aHundredKillsOnMariaDb(EscrowServer server) throws Exception {
    try (DevMariaDb database = DevMariaDb.start()) {
      kill(server, "maria", database::url, Setup.ALL, 20);
    }
  }

  /**
   * Kills the applications of each setup.
   *
   * @param kind the kind of database; part of all names, because the setups share one server
   * @param databases the JDBC URLs by name
   * @param steps the number of steps at which an application halts; there are more kills, see
   *     {@link #BOTH}
   */
  private void kill(
      EscrowServer server,
      String kind,
      UnaryOperator<String> databases,
      List<Setup> setups,
      int steps)
      throws Exception {
    long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
    System.out.println("application kills: replay with -Descrowmq.seed=" + seed);
    Random random = new Random(seed);
    BankApplicationLauncher tellers = new BankApplicationLauncher(directory, BankApplication.class);
    rehearse(
        tellers,
        new Bank(
            List.of(unique("practice_" + kind)),
            mode,
            "practice",
            databases.apply("practice"),
            server.address(),
            tellers));
    for (int i = 0; i < setups.size(); i++) {
      Setup setup = setups.get(i);
      String which = unique("_" + kind + i);
      List<Bank> banks = new ArrayList<>();
      for (List<String> names :
          List.of(
              List.of("north" + which, "south" + which),
              List.of("south" + which, "north" + which))) {
        String own = names.getFirst();
        banks.add(
            new Bank(
                names,
                mode,
                setup.sameName() ? "teller" + which : own,
                databases.apply(setup.sameDatabase() ? "shared" + which : own),
                server.address(),
                tellers));
      }
      try {
        int kills = kill(banks, steps, random);
        await()
            .atMost(END)
            .untilAsserted(() -> {
              assertArrived(server, banks.getFirst(), banks.getLast());
              assertArrived(server, banks.getLast(), banks.getFirst());
            });
        int payments = banks.getFirst().paid().size() + banks.getLast().paid().size();
        System.out.println(setup + ": " + kills + " kills, " + payments + " payments");
      } catch (TimeoutException e) {
        throw new AssertionError("a step did not come: " + Files.readString(tellers.log()), e);
      } finally {
        banks.forEach(Bank::kill);
      }
    }
  }

  private static void rehearse(BankApplicationLauncher tellers, Bank alone) throws Exception {
    alone.rehearse();
    await().atMost(END).until(() -> !alone.booked().isEmpty());
    alone.payNoMore();
    alone.close();
    assertThat(tellers.log()).content().contains("Connected to");
    assertThat(tellers.home()).doesNotExist();
  }

  /**
   * Lets the banks pay, and halts them at the given number of steps.
   *
   * @return the number of kills; afterwards both banks are running, and make no further payments
   */
  private int kill(List<Bank> banks, int steps, Random random) throws Exception {
    Queue<Step> fates = new ArrayDeque<>();
    for (int i = 0; i < steps; i++) {
      fates.add(steps().get(i % STEPS));
    }
    for (Bank bank : banks) {
      bank.open(fates.remove(), 1 + random.nextInt(20));
    }
    int kills = steps;
    for (int died = 1; died <= steps; died++) {
      CompletableFuture.anyOf(banks.getFirst().end(), banks.getLast().end())
          .get(END.toSeconds(), TimeUnit.SECONDS);
      Bank dead = banks.getFirst().isOpen() ? banks.getLast() : banks.getFirst();
      Bank other = banks.getFirst() == dead ? banks.getLast() : banks.getFirst();
      if (died % BOTH == 0 && other.isOpen()) {
        other.kill();
        kills++;
        // This bank was killed before it reached its step, so restart it with the same step.
        other.open(other.step(), 1 + random.nextInt(20));
      }
      dead.open(fates.isEmpty() ? Step.NEVER : fates.remove(), 1 + random.nextInt(20));
    }
    for (Bank bank : banks) {
      bank.payNoMore();
    }
    return kills;
  }

  private static void assertArrived(EscrowServer server, Bank payer, Bank payee)
      throws SQLException {
    List<String> paid = payer.paid();
    assertThat(paid).isNotEmpty();
    assertThat(server.topic(payer.topic()).messages().stream().map(StoredMessage::text).sorted())
        .containsExactlyElementsOf(paid);
    assertThat(payee.booked()).containsExactlyElementsOf(paid);
  }

  /** Both modes use one server. */
  private String unique(String name) {
    return name + "_" + mode.name().toLowerCase(Locale.ROOT);
  }

  private List<Step> steps() {
    return mode == TransactionMode.OUTBOX
        ? List.of(
            Step.PAID, Step.WRITING, Step.WRITTEN, Step.COMMITTING, Step.COMMITTED, Step.BOOKED)
        : List.of(
            Step.PAID, Step.HELD, Step.JOURNALED, Step.COMMITTING, Step.COMMITTED, Step.BOOKED);
  }
}
