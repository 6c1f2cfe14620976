package io.escrowmq.tx;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * An optimistic read-decide-write loop: reads the store, applies rules, writes, and starts over after a conflicting write. This is safe with any number of loops and servers, because each write has preconditions on the state from which it was decided. Callers never block: reads run on virtual threads, and the continuation of a write runs on the thread that completes it. Thread-safe.
 */
public final class DecisionLoop {

  /**
   * The maximum number of concurrent reads. Further reads wait.
   */
  private static final int MOST_READS = 128;

  private final Function<WriteBatch, CompletionStage<WriteReceipt>> writer;
  private final Executor reader;
  private final Semaphore reads = new Semaphore(MOST_READS);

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
      Function<WriteBatch, WriteReceipt> writer, Supplier<F> look, Rules<F, R> rules) {
    DecisionLoop loop =
        new DecisionLoop(writer.andThen(CompletableFuture::completedFuture), Runnable::run);
    return Stages.await(loop.run(look, rules));
  }

  /**
   * The next step in handling a request.
   */
  public sealed interface Step<R> {

    /**
     * Completes the request with a value.
     */
    record Answer<R>(R value) implements Step<R> {}

    /**
     * Writes a batch, and derives the next step from its receipt.
     */
    record Write<R>(WriteBatch batch, Function<WriteReceipt, Step<R>> then) implements Step<R> {}

    /**
     * Look again: somebody else was first.
     *
     * @param mostTries after so many the request fails
     * @param exhausted supplies the result after the last try, or throws
     */
    record Again<R>(int mostTries, Supplier<R> exhausted) implements Step<R> {

      /** A retry that ends in an {@link IllegalStateException} with the given message. */
      Again(int mostTries, String hopeless) {
        this(
            mostTries,
            () -> {
              throw new IllegalStateException(hopeless);
            });
      }
    }
  }

  /**
   * The rules for one kind of request. They must not block, and an exception from them fails the request.
   */
  @FunctionalInterface
  public interface Rules<F, R> {

    /**
     * @param known the state that was read from the store
     * @param tries the number of the attempt, starting at 1
     */
    Step<R> decide(F known, int tries);
  }

  <F> CompletionStage<F> read(Supplier<F> look) {
    return CompletableFuture.supplyAsync(
        () -> {
          reads.acquireUninterruptibly();
          try {
            return look.get();
          } finally {
            reads.release();
          }
        },
        reader);
  }

  /**
   * @param look reads the state that the rules need; may block
   */
  <F, R> CompletionStage<R> run(Supplier<F> look, Rules<F, R> rules) {
    return lookAndDecide(look, rules, 1);
  }

  /**
   * Runs the loop, starting with a state that is already known. If that state is stale, the first write fails.
   */
  <F, R> CompletionStage<R> run(F known, Supplier<F> look, Rules<F, R> rules) {
    return take(rules.decide(known, 1), look, rules, 1);
  }

  private <F, R> CompletionStage<R> lookAndDecide(Supplier<F> look, Rules<F, R> rules, int tries) {
    return read(look).thenCompose(known -> take(rules.decide(known, tries), look, rules, tries));
  }

  private <F, R> CompletionStage<R> take(
      Step<R> step, Supplier<F> look, Rules<F, R> rules, int tries) {
    return switch (step) {
      case Step.Answer<R> answer -> CompletableFuture.completedFuture(answer.value());
      case Step.Write<R> write ->
          writer
              .apply(write.batch())
              .thenCompose(receipt -> take(write.then().apply(receipt), look, rules, tries));
      case Step.Again<R> again ->
          tries < again.mostTries()
              ? lookAndDecide(look, rules, tries + 1)
              : CompletableFuture.completedFuture(again.exhausted().get());
    };
  }
}
