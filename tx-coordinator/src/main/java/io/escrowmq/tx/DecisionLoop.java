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
 * Looks at the store, lets rules decide, writes, and looks again if somebody else was first. That
 * is safe between any number of loops and servers, because each write names in its preconditions
 * what it was decided from. Whoever calls never waits: reads run on virtual threads, and what
 * follows a write on the thread that completes it. Thread-safe.
 */
public final class DecisionLoop {

  /** Reads at the same time; more wait their turn. */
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

  /** What to do next about a request. */
  public sealed interface Step<R> {

    /** Say this: the request is over. */
    record Answer<R>(R value) implements Step<R> {}

    /** Write this, and go on by what became of it. */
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

  /** How one kind of request is decided. Never waits; what it throws fails the request. */
  @FunctionalInterface
  public interface Rules<F, R> {

    /**
     * @param known what the store said
     * @param tries 1 for the first look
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
   * @param look reads what the rules have to know; may block
   */
  <F, R> CompletionStage<R> run(Supplier<F> look, Rules<F, R> rules) {
    return lookAndDecide(look, rules, 1);
  }

  /** The same where something is known already; if it is outdated, the first write fails. */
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
