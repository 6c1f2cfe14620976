package io.escrowmq.saga;

import io.escrowmq.light.Received;
import java.util.concurrent.Callable;

/**
 * Wraps the processing of every saga command, outside its transactions, for example to continue a
 * trace, record a metric or select a tenant's database. Thread-safe.
 */
@FunctionalInterface
public interface StepInterceptor {

  /**
   * A command for a step, or a request to build a step's command from earlier answers.
   *
   * @param message the message, whose properties include those of the saga's start
   * @param saga the saga's name
   * @param key the saga's key
   * @param step the step's name
   * @param action {@code do}, {@code settle}, {@code undo}, {@code confirm} or {@code compose}
   */
  record Command(Received message, String saga, String key, String step, String action) {}

  /** The result of a command that has not failed. */
  enum Result {
    /** The step is done, undone or confirmed, or its command is composed. */
    DONE,
    /** The step is refused. */
    REFUSED,
    /** The step waits for its answer. */
    PENDING
  }

  /**
   * Wraps a command. If the interceptor throws or does not call {@code next}, the attempt fails.
   *
   * @param next the next interceptor, or the step; throws the exception of a failed attempt
   */
  void intercept(Command command, Callable<Result> next) throws Exception;
}
