package io.escrowmq.spring;

import io.escrowmq.saga.AnswerOutcome;
import io.escrowmq.saga.CancelResult;
import io.escrowmq.saga.Done;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.SagaState;
import io.escrowmq.saga.StepCall;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Starts, awaits, queries and cancels sagas. Within a transaction, a start, cancellation or answer
 * takes effect if and only if the transaction commits. A thread that waits returns its idle
 * database connection to the pool. Thread-safe.
 */
public interface Sagas {

  /**
   * Starts a saga. If a saga with this key exists, nothing is started, and its {@link SagaEnd} is
   * not sent again.
   *
   * @param key distinguishes this saga from others of the same name: 1 to 255 characters, for
   *     example the order number
   * @throws IllegalArgumentException if the key or a command is too long
   * @throws SendFailedException see {@link EscrowTemplate#send}
   */
  <T> void start(Saga<T> saga, String key, T input);

  /**
   * Starts a saga and waits for its end. If the key is in use for the same commands, nothing is
   * started, and the end of the first start is returned as {@link SagaEnd#repeated}.
   *
   * @return empty if the saga has not ended in time; the saga continues
   * @throws io.escrowmq.saga.SagaKeyConflictException if the key is in use for other commands
   * @throws IllegalStateException within a transaction
   */
  <T> Optional<SagaEnd> startAndAwait(Saga<T> saga, String key, T input, Duration timeout);

  /**
   * Waits for the end of a saga, which any instance may have started or may still start.
   *
   * @return empty if no end is known in time
   * @throws IllegalStateException within a transaction
   * @see EscrowSagas#awaitEnd
   */
  Optional<SagaEnd> awaitEnd(Saga<?> saga, String key, Duration timeout);

  /**
   * Like {@link #awaitEnd}, without blocking. Cancelling the future does not cancel the saga.
   *
   * @throws IllegalStateException within a transaction
   */
  CompletableFuture<Optional<SagaEnd>> awaitEndAsync(Saga<?> saga, String key, Duration timeout);

  /** See {@link EscrowSagas#state}. */
  Optional<SagaState> state(Saga<?> saga, String key);

  /**
   * Cancels a saga. Within a transaction, the cancellation is a message like the start, and the
   * result is {@link CancelResult#REQUESTED}. Without one, the call asks the server.
   *
   * @throws SendFailedException see {@link EscrowTemplate#send}
   * @see EscrowSagas#cancel(Saga, String, String)
   */
  CancelResult cancel(Saga<?> saga, String key, String reason);

  /** Returns the answers of the steps that were done, including steps that were undone later. */
  Done answers(SagaEnd end);

  /**
   * Answers a step of this application whose method has called {@link StepCall#answerLater}. Within
   * a transaction, the step is answered if and only if the transaction commits: write the answer's
   * effects in that transaction if the result is {@link AnswerOutcome#ACCEPTED}. In an after-commit
   * callback, the answer is committed in a new transaction. The call can be repeated safely.
   *
   * @param token the step's {@link StepCall#token}
   * @param answer a value of the step method's return type, or null
   * @throws IllegalArgumentException if the token is invalid, or the answer has the wrong type
   * @throws IllegalStateException if the step's method has not committed; try again later
   * @throws SendFailedException without the mode {@code outbox}, if the server cannot be reached;
   *     nothing has changed
   */
  AnswerOutcome answer(String token, @Nullable Object answer);

  /**
   * Refuses a step that waits for its answer: the step is undone, and so are the saga's earlier
   * steps. See {@link #answer}.
   *
   * @param reason the reason that the saga's end reports
   * @throws IllegalStateException also if the step follows the pivot
   */
  AnswerOutcome refuse(String token, String reason);
}
