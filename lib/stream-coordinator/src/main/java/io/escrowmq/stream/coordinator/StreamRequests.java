package io.escrowmq.stream.coordinator;

import java.util.concurrent.CompletionStage;

/**
 * What an instance asks of one broker. Each request has the name of the application, which is also
 * its consumer group, and may be repeated. No method blocks.
 */
public interface StreamRequests {
  int TAKE_TASKS = 30_005;
  int COMMIT_TASKS = 30_006;
  int READ_STATE = 30_007;
  int READ_EVENTS = 30_008;
  int OPEN_STREAMS = 30_009;

  /** Looks at an application, or makes it known. */
  CompletionStage<Open.Answer> open(Open request);

  /** Joins, stays or leaves, and learns which tasks are the member's. */
  CompletionStage<Take.Answer> take(Take request);

  /** Reads several queues, and waits while all of them have nothing. */
  CompletionStage<ReadEvents.Answer> events(ReadEvents request);

  /** Reads what was committed. */
  CompletionStage<ReadState.Answer> state(ReadState request);

  /** Writes results, state and positions of several tasks, all or nothing. */
  CompletionStage<Commit.Verdict> commit(Commit request);
}
