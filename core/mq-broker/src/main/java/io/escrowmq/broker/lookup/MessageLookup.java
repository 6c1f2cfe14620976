package io.escrowmq.broker.lookup;

import java.util.List;

/** Finds a message wherever a broker has a record of it. Blocking and thread-safe. */
public interface MessageLookup {
  /** Searches for a bounded time. A place that fails or takes too long is reported as a gap. */
  Result find(LookupQuery query);

  /**
   * The result of a lookup.
   *
   * @param matches newest first
   * @param more true if the limit has cut off further matches
   */
  record Result(List<LookupMatch> matches, boolean more, List<SearchGap> notSearched) {}
}
