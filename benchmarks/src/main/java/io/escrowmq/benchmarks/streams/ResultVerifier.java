package io.escrowmq.benchmarks.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import io.escrowmq.benchmarks.streams.shared.Results;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies results against the events that were sent. The verifier keeps an expected and a received
 * count for each <em>cell</em>. Depending on the topology, a cell is a card, a card in one window,
 * or a single payment. Every result must raise the received count of its cell, and must not raise
 * it above the expected count. Thread-safe.
 */
final class ResultVerifier implements Results {
  private static final int ID_AT = "{\"id\":".length();

  private final PaymentGenerator generator;
  private final Job.Shape shape;
  private final int[] expected;
  private final int[] seen;
  private final int[] feeHashes;
  private final Map<Integer, Queue<Awaited>> awaited = new HashMap<>();
  private IntConsumer feeListener = _ -> {};
  private long missing;
  private long results;
  private @Nullable Throwable failure;

  private record Awaited(int count, LongConsumer readAtNanos) {}

  /** All event numbers must be less than {@code maxEvents}. */
  ResultVerifier(PaymentGenerator generator, Job.Shape shape, int maxEvents) {
    this.generator = generator;
    this.shape = shape;
    int cells =
        switch (shape) {
          case STATELESS, FILTER, WINDOW, JOIN, PATTERN -> maxEvents;
          case COUNT -> generator.cards();
          case WINDOWED ->
              Math.multiplyExact(
                  generator.cards(), generator.window(generator.get(maxEvents).atMs()) + 1);
        };
    this.expected = new int[cells];
    this.seen = new int[cells];
    this.feeHashes = new int[shape.counts() ? 0 : cells];
  }

  /** Expects the results of the events numbered 0 to {@code events - 1}. */
  synchronized ResultVerifier expectFirst(int events) {
    if (shape.isSql()) {
      SqlExpectedResults.forEach(shape, generator, events, this::addFee);
      return this;
    }
    for (int number = 0; number < events; number++) {
      add(generator.get(number));
    }
    return this;
  }

  /**
   * Registers an event that is about to be sent. The callback receives the {@code
   * System.nanoTime()} at which the first result that includes the event is read. It is never
   * called for an event that is filtered out.
   */
  synchronized void expect(int number, LongConsumer readAtNanos) {
    int cell = add(generator.get(number));
    if (cell >= 0) {
      awaited
          .computeIfAbsent(cell, _ -> new ArrayDeque<>())
          .add(new Awaited(expected[cell], readAtNanos));
    }
  }

  /**
   * Registers the payment and returns its cell, or a negative value if the payment produces no
   * result.
   */
  private int add(Payment payment) {
    if (shape.counts()) {
      return addTo(cellOf(payment.card(), payment.atMs()));
    }
    return payment.costsFee() ? addFee(payment.fee()) : -1;
  }

  /** Sets the listener that receives the id of each fee that is read from now on. */
  synchronized void onFee(IntConsumer listener) {
    feeListener = listener;
  }

  /** Returns the number of expected fees whose ids pass a test. */
  synchronized long countFees(IntPredicate ids) {
    return IntStream.range(0, expected.length).filter(id -> expected[id] > 0).filter(ids).count();
  }

  private int addFee(Payment.Fee fee) {
    feeHashes[(int) fee.id()] = Arrays.hashCode(fee.json());
    return addTo((int) fee.id());
  }

  private int addTo(int cell) {
    expected[cell]++;
    missing++;
    return cell;
  }

  private int cellOf(String card, long timeMs) {
    int window = shape == Job.Shape.WINDOWED ? generator.window(timeMs) : 0;
    return window * generator.cards() + PaymentGenerator.numberOf(card);
  }

  /**
   * Parses only the ID, because this process shares the CPU cores with the processes under test.
   */
  @Override
  public synchronized void fee(byte[] json) {
    int id = 0;
    for (int at = ID_AT; at < json.length && json[at] != ','; at++) {
      id = id * 10 + json[at] - '0';
    }
    if (id < 0 || id >= feeHashes.length || feeHashes[id] != Arrays.hashCode(json)) {
      reportWrongResult("a fee matches no payment: " + new String(json, UTF_8));
    } else if (!raise(id, 1)) {
      reportWrongResult("a fee was received twice: " + new String(json, UTF_8));
    } else {
      feeListener.accept(id);
    }
  }

  @Override
  public synchronized void count(String card, long windowStartMs, long count) {
    int cell = cellOf(card, windowStartMs);
    if (cell < 0 || cell >= seen.length) {
      reportWrongResult(card + " has no events in the window at " + windowStartMs);
    } else if (!raise(cell, count)) {
      reportWrongResult(
          card
              + " has the count "
              + count
              + ", but its previous count is "
              + seen[cell]
              + " and it has "
              + expected[cell]
              + " events");
    }
  }

  private boolean raise(int cell, long count) {
    if (count <= seen[cell] || count > expected[cell]) {
      return false;
    }
    missing -= count - seen[cell];
    seen[cell] = (int) count;
    results++;
    Queue<Awaited> waiting = awaited.isEmpty() ? null : awaited.get(cell);
    while (waiting != null && !waiting.isEmpty() && waiting.element().count() <= count) {
      waiting.remove().readAtNanos().accept(System.nanoTime());
    }
    if (missing == 0) {
      notifyAll();
    }
    return true;
  }

  private void reportWrongResult(String what) {
    failed(new IllegalStateException("wrong result: " + what));
  }

  @Override
  public synchronized void failed(Throwable cause) {
    if (failure == null) {
      failure = cause;
      notifyAll();
    }
  }

  /**
   * Waits until the results include all events or the timeout elapses.
   *
   * @return the number of events that the results do not include yet
   * @throws IllegalStateException if a result was wrong, or if sending or reading failed
   */
  synchronized long await(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (missing > 0 && failure == null && deadline - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    if (failure != null) {
      throw new IllegalStateException(failure.getMessage(), failure);
    }
    return missing;
  }

  synchronized long results() {
    return results;
  }
}
