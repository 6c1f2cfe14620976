package io.escrowmq.stream.coordinator;

import java.util.concurrent.CompletionStage;

/**
 * The requests that an instance of a stream application sends to one broker. Each request carries
 * the name of the application, which is also its consumer group, and is safe to retry. No method
 * blocks.
 */
public interface StreamRequests {
  int TAKE_TASKS = 30_005;
  int COMMIT_TASKS = 30_006;
  int READ_STATE = 30_007;
  int READ_EVENTS = 30_008;
  int OPEN_STREAMS = 30_009;

  /** Queries or registers an application. */
  CompletionStage<Open.Answer> open(Open request);

  /**
   * Sends an instance's heartbeat, which joins the application, renews the instance's lease or
   * leaves. Returns the instance's tasks.
   */
  CompletionStage<Take.Answer> take(Take request);

  /** Reads several queues, and waits while none of them has events. */
  CompletionStage<ReadEvents.Answer> events(ReadEvents request);

  /** Reads committed state. */
  CompletionStage<ReadState.Answer> state(ReadState request);

  /** Atomically writes the results, state and positions of several tasks. */
  CompletionStage<Commit.Verdict> commit(Commit request);
}
