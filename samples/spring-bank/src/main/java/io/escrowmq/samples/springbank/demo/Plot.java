package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.Money;
import io.escrowmq.samples.springbank.demo.BankProcess.State;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The demo's scenario: both banks start, customers pay, the banks are killed and restarted in turn, the payments stop, and the transfers in flight arrive. Other threads may only call the accessors.
 */
final class Plot {

  private static final long LOOK_MS = 200;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /**
   * How long both banks run between two kills.
   */
  private static final Duration CALM = Duration.ofSeconds(3);

  private final DemoOptions options;
  private final Stage stage;
  private final Supplier<Books> reader;
  private final PrintStream out;
  private final CountDownLatch ended;
  private volatile Books books = Books.EMPTY;
  private volatile @Nullable Long startCents;

  /**
   * Creates the scenario without starting it.
   * @param reader reads the databases; called only after both banks have created their tables
   * @param ended counted down to stop the scenario
   */
  Plot(
      DemoOptions options,
      Stage stage,
      Supplier<Books> reader,
      PrintStream out,
      CountDownLatch ended) {
    this.options = options;
    this.stage = stage;
    this.reader = reader;
    this.out = out;
    this.ended = ended;
  }

  /**
   * Returns the balances from the last poll.
   */
  Books books() {
    return books;
  }

  /**
   * Returns the initial total, or null until it is known.
   */
  @Nullable Long startCents() {
    return startCents;
  }

  /**
   * Starts both banks, and returns the total amount of money.
   */
  long open() throws InterruptedException {
    await("both banks are open", this::bothOpen);
    books = reader.get();
    long total = books.totalCents();
    startCents = total;
    await("a transfer has arrived", () -> look() && books.arrived() > 0);
    return total;
  }

  /**
   * Kills the banks in turn while customers pay, and returns the elapsed time.
   */
  Duration pay() throws InterruptedException {
    long beginNanos = System.nanoTime();
    while (!isOver(beginNanos)) {
      await("both banks are open again", this::look);
      if (options.kills() == 0) {
        pause();
      } else if (!within(CALM, () -> !look())) {
        killNext();
      }
    }
    return Duration.ofNanos(System.nanoTime() - beginNanos);
  }

  private boolean isOver(long beginNanos) {
    return options.duration().isPresent()
        && System.nanoTime() - beginNanos >= options.duration().get().toNanos()
        && Math.min(stage.debitBank().kills(), stage.creditBank().kills()) >= options.kills();
  }

  private void killNext() {
    boolean debit = stage.debitBank().kills() <= stage.creditBank().kills();
    (debit ? stage.debitBank() : stage.creditBank()).kill();
    out.printf(
        Locale.ROOT,
        "  %,7d transfers arrived, %s in flight: the %s bank is killed%n",
        books.arrived(),
        Money.text(books.inFlightCents()),
        debit ? "debit" : "credit");
  }

  /**
   * Stops the payments and waits until no transfer is in flight. Gives up after a few minutes.
   */
  void settle() throws IOException, InterruptedException {
    Files.createFile(stage.closing());
    out.println("The customers have stopped. Waiting for the transfers in flight.");
    if (within(PATIENCE, () -> look() && books.inFlightCents() == 0)) {
      // A payment may have started before the stop and committed after the last poll.
      stage.debitBank().close();
      within(
          PATIENCE,
          () -> {
            look();
            return books.inFlightCents() == 0;
          });
    }
  }

  /**
   * Refreshes the balances, and returns whether both banks are running.
   */
  private boolean look() {
    books = reader.get();
    return bothOpen();
  }

  private boolean bothOpen() {
    State debit = stage.debitBank().care();
    State credit = stage.creditBank().care();
    return debit == State.OPEN && credit == State.OPEN;
  }

  private void await(String what, BooleanSupplier condition) throws InterruptedException {
    if (!within(PATIENCE, condition)) {
      throw new DemoFailure(
          "Timed out after " + PATIENCE.toSeconds() + " s while waiting until " + what + ".",
          "Read the logs of the banks, kept beside " + stage.closing() + ".");
    }
  }

  private boolean within(Duration patience, BooleanSupplier condition) throws InterruptedException {
    long beginNanos = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - beginNanos > patience.toNanos()) {
        return false;
      }
      pause();
    }
    return true;
  }

  private void pause() throws InterruptedException {
    if (ended.await(LOOK_MS, TimeUnit.MILLISECONDS)) {
      throw new InterruptedException("the demo was ended");
    }
  }
}
