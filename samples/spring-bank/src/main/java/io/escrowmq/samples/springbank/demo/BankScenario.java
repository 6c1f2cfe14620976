package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.MoneyFormat;
import io.escrowmq.samples.springbank.demo.BankProcess.State;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The demo's scenario: both banks start, customers pay, the banks are killed and restarted in turn,
 * the payments stop, and the transfers in flight arrive. Other threads may only call the accessors.
 */
final class BankScenario {

  private static final long POLL_INTERVAL_MS = 200;
  private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);

  /** How long both banks run between two kills. */
  private static final Duration KILL_INTERVAL = Duration.ofSeconds(3);

  /** The restore loses at least this many credited transfers, and as many uncredited ones. */
  private static final int MIN_LOST_TRANSFERS = 50;

  private final DemoOptions options;
  private final BankEnvironment bankEnvironment;
  private final Supplier<BankBalances> reader;
  private final PrintStream out;
  private final CountDownLatch ended;
  private volatile BankBalances bankBalances = BankBalances.EMPTY;
  private volatile @Nullable Long startCents;

  /**
   * Creates the scenario without starting it.
   *
   * @param reader reads the databases; called only after both banks have created their tables
   * @param ended counted down to stop the scenario
   */
  BankScenario(
      DemoOptions options,
      BankEnvironment bankEnvironment,
      Supplier<BankBalances> reader,
      PrintStream out,
      CountDownLatch ended) {
    this.options = options;
    this.bankEnvironment = bankEnvironment;
    this.reader = reader;
    this.out = out;
    this.ended = ended;
  }

  /** Returns the balances from the last poll. */
  BankBalances books() {
    return bankBalances;
  }

  /** Returns the initial total, or null until it is known. */
  @Nullable Long startCents() {
    return startCents;
  }

  /** Starts both banks, and returns the total amount of money. */
  long open() throws InterruptedException {
    await("both banks are open", this::bothOpen);
    bankBalances = reader.get();
    long total = bankBalances.totalCents();
    startCents = total;
    await("a transfer has arrived", () -> poll() && bankBalances.arrived() > 0);
    return total;
  }

  /**
   * Replaces the server's store with an older backup while customers pay. The credit bank is down
   * at the end of the lost period, so that money is missing unless the relay sends again.
   *
   * @param relayed counts the transfers that have left the debit bank's outbox
   */
  void restore(ServerBackup backup, IntSupplier relayed) throws IOException, InterruptedException {
    backup.take();
    int beforeBackup = reader.get().sent();
    print("the server's store is backed up");
    await(
        "transfers that the backup lacks have arrived",
        () -> poll() && bankBalances.arrived() >= beforeBackup + MIN_LOST_TRANSFERS);
    bankEnvironment.creditBank().kill();
    print("the credit bank is killed");
    IntSupplier uncredited = () -> relayed.getAsInt() - reader.get().arrived();
    await(
        "transfers wait in the server",
        () ->
            bankEnvironment.debitBank().supervise() == State.OPEN
                && uncredited.getAsInt() >= MIN_LOST_TRANSFERS);
    bankEnvironment.server().kill();
    print("the server is lost, with " + uncredited.getAsInt() + " uncredited transfers");
    backup.restore();
    print("the server runs on the backup");
  }

  private void print(String event) {
    bankBalances = reader.get();
    out.printf(
        Locale.ROOT,
        "  %,7d transfers arrived, %s in flight: %s%n",
        bankBalances.arrived(),
        MoneyFormat.text(bankBalances.inFlightCents()),
        event);
  }

  /** Kills the banks in turn while customers pay, and returns the elapsed time. */
  Duration pay() throws InterruptedException {
    long beginNanos = System.nanoTime();
    while (!isOver(beginNanos)) {
      await("both banks are open again", this::poll);
      if (options.kills() == 0) {
        pause();
      } else if (!within(KILL_INTERVAL, () -> !poll())) {
        killNext();
      }
    }
    return Duration.ofNanos(System.nanoTime() - beginNanos);
  }

  private boolean isOver(long beginNanos) {
    return options.duration().isPresent()
        && System.nanoTime() - beginNanos >= options.duration().get().toNanos()
        && Math.min(bankEnvironment.debitBank().kills(), bankEnvironment.creditBank().kills())
            >= options.kills();
  }

  private void killNext() {
    boolean debit = bankEnvironment.debitBank().kills() <= bankEnvironment.creditBank().kills();
    (debit ? bankEnvironment.debitBank() : bankEnvironment.creditBank()).kill();
    print("the " + (debit ? "debit" : "credit") + " bank is killed");
  }

  /** Stops the payments and waits until no transfer is in flight. Gives up after a few minutes. */
  void settle() throws IOException, InterruptedException {
    Files.createFile(bankEnvironment.closing());
    out.println("The customers have stopped. Waiting for the transfers in flight.");
    if (within(WAIT_TIMEOUT, () -> poll() && bankBalances.inFlightCents() == 0)) {
      // A payment may have started before the stop and committed after the last poll.
      bankEnvironment.debitBank().close();
      within(
          WAIT_TIMEOUT,
          () -> {
            poll();
            return bankBalances.inFlightCents() == 0;
          });
    }
  }

  /** Refreshes the balances, and returns whether both banks are running. */
  private boolean poll() {
    bankBalances = reader.get();
    return bothOpen();
  }

  private boolean bothOpen() {
    State debit = bankEnvironment.debitBank().supervise();
    State credit = bankEnvironment.creditBank().supervise();
    return debit == State.OPEN && credit == State.OPEN;
  }

  private void await(String description, BooleanSupplier condition) throws InterruptedException {
    if (!within(WAIT_TIMEOUT, condition)) {
      throw new DemoFailure(
          "Timed out after "
              + WAIT_TIMEOUT.toSeconds()
              + " s while waiting until "
              + description
              + ".",
          "Read the logs of the banks, kept beside " + bankEnvironment.closing() + ".");
    }
  }

  private boolean within(Duration timeout, BooleanSupplier condition) throws InterruptedException {
    long beginNanos = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - beginNanos > timeout.toNanos()) {
        return false;
      }
      pause();
    }
    return true;
  }

  private void pause() throws InterruptedException {
    if (ended.await(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
      throw new InterruptedException("the demo was ended");
    }
  }
}
