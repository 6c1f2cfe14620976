package io.escrowmq.server.overview;

import io.escrowmq.broker.history.FindingAcknowledgements.Acknowledgement;
import java.util.function.LongPredicate;

/**
 * Tells whether the event behind a finding about the past has occurred again.
 *
 * @param mark a text that every further occurrence changes, or empty
 * @param isAfter whether there is an occurrence after a time in milliseconds since the epoch
 */
record FindingOccurrence(String mark, LongPredicate isAfter) {

  /** For events that are counted. A mark is exact even if the clock steps back. */
  static FindingOccurrence marked(String mark) {
    return new FindingOccurrence(mark, _ -> false);
  }

  /** For events of which only the latest time is known. */
  static FindingOccurrence lastAt(long atMs) {
    return new FindingOccurrence("", timeMs -> atMs > timeMs);
  }

  boolean isCoveredBy(Acknowledgement acknowledgement) {
    return mark.equals(acknowledgement.mark()) && !isAfter.test(acknowledgement.seenAtMs());
  }
}
