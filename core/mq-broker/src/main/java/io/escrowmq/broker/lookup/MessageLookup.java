package io.escrowmq.broker.lookup;

import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/** Finds a message wherever a broker has a record of it. Blocking and thread-safe. */
public interface MessageLookup {
  /** Searches for a bounded time. A place that fails or takes too long is reported as a gap. */
  Result find(LookupQuery query);

  /** Returns the exceptions that POP consumers have reported for a visible message. */
  PopFailures popFailures(Message message);

  /**
   * Returns the handle of the transaction that has committed a visible message, while the store
   * remembers the decision.
   */
  Optional<String> transactionOf(Message message);

  /**
   * The result of a lookup.
   *
   * @param matches newest first
   * @param sagaIds the sagas with the key or of a match, newest first. Only {@code SagaDesk.find}
   *     decides whether the caller may see a saga
   * @param more true if the limit has cut off further matches or sagas
   */
  record Result(
      List<LookupMatch> matches, List<String> sagaIds, boolean more, List<SearchGap> notSearched) {}

  /**
   * The failures of a message in POP groups.
   *
   * @param failures oldest first
   * @param complete false if a limit may have cut off further failures
   */
  record PopFailures(List<PopFailure> failures, boolean complete) {}

  /** A failed attempt. The step has no attempt number. */
  record PopFailure(String group, MessageDesk.Step step) {}
}
