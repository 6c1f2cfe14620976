package io.escrowmq.tx;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * An optimistic read-decide-write loop: reads the store, applies rules, writes, and starts over
 * after a conflicting write. This is safe with any number of loops and servers, because each write
 * has preconditions on the state from which it was decided. Callers never block: reads run on
 * virtual threads, and the continuation of a write runs on the thread that completes it.
 * Thread-safe.
 */
public final class DecisionLoop {

  /** The maximum number of concurrent reads. Further reads wait. */
  private static final int MAX_CONCURRENT_READS = 128;

  private final Function<WriteBatch, CompletionStage<WriteReceipt>> writer;
  private final Executor reader;
  private final Semaphore reads = new Semaphore(MAX_CONCURRENT_READS);

  DecisionLoop(Storage storage) {
    this(storage::write, task -> Thread.ofVirtual().name("tx-read").start(task));
  }

  private DecisionLoop(
      Function<WriteBatch, CompletionStage<WriteReceipt>> writer, Executor reader) {
    this.writer = writer;
    this.reader = reader;
  }

  /**
   * Runs the loop on the calling thread, for a caller that may block. The rules may block too.
   *
   * @param writer writes a batch and waits for its receipt
   */
  public static <F, R> R runBlocking(
      Function<WriteBatch, WriteReceipt> writer, Supplier<F> reader, Rules<F, R> rules) {
    DecisionLoop loop =
        new DecisionLoop(writer.andThen(CompletableFuture::completedFuture), Runnable::run);
    return GuardedStages.await(loop.run(reader, rules));
  }

  /** The next step in handling a request. */
  public sealed interface Step<R> {

    /** Completes the request with a value. */
    record Complete<R>(R value) implements Step<R> {}

    /**
     * Writes a batch, and derives the next step from its receipt. The function also gets a receipt
     * that arrives after the deadline, and must not block; its step is then dropped.
     */
    record Write<R>(WriteBatch batch, Function<WriteReceipt, Step<R>> then) implements Step<R> {}

    /**
     * Reads the state again, because a concurrent write came first.
     *
     * @param maxAttempts the maximum number of attempts
     * @param exhausted supplies the result after the last attempt, or throws
     */
    record Retry<R>(int maxAttempts, Supplier<R> exhausted) implements Step<R> {

      /** A retry that ends in an {@link IllegalStateException} with the given message. */
      Retry(int maxAttempts, String failureMessage) {
        this(
            maxAttempts,
            () -> {
              throw new IllegalStateException(failureMessage);
            });
      }
    }
  }

  /**
   * Decides the next step for one kind of request. Must not block, except under {@code
   * runBlocking}. An exception fails the request.
   */
  @FunctionalInterface
  public interface Rules<F, R> {

    /**
     * @param known the state that was read from the store
     * @param tries the number of the attempt, starting at 1
     */
    Step<R> decide(F known, int tries);
  }

  <F> CompletionStage<F> read(Supplier<F> stateReader) {
    return CompletableFuture.supplyAsync(
        () -> {
          reads.acquireUninterruptibly();
          try {
            return stateReader.get();
          } finally {
            reads.release();
          }
        },
        reader);
  }

  /**
   * @param reader reads the state that the rules need; may block
   */
  <F, R> CompletionStage<R> run(Supplier<F> reader, Rules<F, R> rules) {
    return readAndDecide(reader, rules, 1);
  }

  /**
   * Runs the loop, starting with a state that is already known. If that state is stale, the first
   * write fails its precondition, and the state is read again.
   */
  <F, R> CompletionStage<R> run(F known, Supplier<F> reader, Rules<F, R> rules) {
    return execute(rules.decide(known, 1), reader, rules, 1);
  }

  /** Runs the loop from the step that follows a first attempt, which the caller has written. */
  <F, R> CompletionStage<R> resume(Step<R> step, Supplier<F> reader, Rules<F, R> rules) {
    return execute(step, reader, rules, 1);
  }

  private <F, R> CompletionStage<R> readAndDecide(
      Supplier<F> reader, Rules<F, R> rules, int tries) {
    return read(reader)
        .thenCompose(known -> execute(rules.decide(known, tries), reader, rules, tries));
  }

  private <F, R> CompletionStage<R> execute(
      Step<R> step, Supplier<F> reader, Rules<F, R> rules, int tries) {
    return switch (step) {
      case Step.Complete<R> complete -> CompletableFuture.completedFuture(complete.value());
      case Step.Write<R> write ->
          Receipts.follow(GuardedStages.guarded(() -> writer.apply(write.batch())), write.then())
              .thenCompose(next -> execute(next, reader, rules, tries));
      case Step.Retry<R> retry ->
          tries < retry.maxAttempts()
              ? readAndDecide(reader, rules, tries + 1)
              : CompletableFuture.completedFuture(retry.exhausted().get());
    };
  }
}
