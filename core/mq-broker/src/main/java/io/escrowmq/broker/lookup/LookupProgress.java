package io.escrowmq.broker.lookup;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The matches, gaps and time limit of one lookup. For use by one thread. */
final class LookupProgress {
  private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(2);

  private final LookupQuery query;
  private final TimeSource time;
  private final Map<Object, LookupMatch> matches = new LinkedHashMap<>();
  private final Set<SearchGap> gaps = new LinkedHashSet<>();
  private long deadlineNanos;
  private boolean more;

  LookupProgress(LookupQuery query, TimeSource time) {
    this.query = query;
    this.time = time;
  }

  LookupQuery query() {
    return query;
  }

  /** Runs the search of one place with its own time limit, and records a failure as a gap. */
  void search(SearchGap.Place place, Runnable search) {
    deadlineNanos = time.nanos() + SEARCH_TIMEOUT.toNanos();
    searchPart(place, search);
  }

  /** Runs a part of the current search, which continues if that part fails. */
  void searchPart(SearchGap.Place place, Runnable search) {
    try {
      BrokerExceptions.run(search);
    } catch (BrokerException e) {
      addGap(place, "The search is incomplete: " + e.describe());
    }
  }

  /** Ends the current search if its time is up. */
  void checkDeadline(String remedy) {
    if (time.nanos() - deadlineNanos > 0) {
      throw new BrokerException(
          ErrorCode.STORE_UNAVAILABLE,
          "the time limit of " + SEARCH_TIMEOUT.toSeconds() + " seconds has passed",
          remedy);
    }
  }

  /** Adds a match, unless it is in another topic, or a match with an equal identity exists. */
  void add(Object identity, LookupMatch match) {
    if (query.selects(match.topic()) || match.origins().stream().anyMatch(query::selects)) {
      matches.putIfAbsent(identity, match);
    }
  }

  void addGap(SearchGap.Place place, String detail) {
    gaps.add(new SearchGap(place, detail));
  }

  boolean has(Object identity) {
    return matches.containsKey(identity);
  }

  boolean hasMatches() {
    return !matches.isEmpty();
  }

  void markTruncated() {
    more = true;
  }

  /** Whether a message has the searched text as a key, so that the text is no id. */
  boolean hasMatchByKey() {
    return matches.values().stream().anyMatch(it -> query.isAmong(it.keys()));
  }

  /** Whether the message was found in a queue or among the delayed messages. */
  boolean hasPublished(String topic, String uniqueId) {
    return matches.values().stream()
        .filter(it ->
            it.location() instanceof LookupMatch.InQueue
                || it.location() instanceof LookupMatch.InSchedule)
        .anyMatch(it -> it.topic().equals(topic) && it.uniqueId().equals(uniqueId));
  }

  /**
   * Retries and dead letters belong to their original's history. Without the original, each group's
   * newest copy stands for the message.
   */
  MessageLookup.Result result() {
    Set<List<String>> copies = new HashSet<>();
    List<LookupMatch> listed = new ArrayList<>();
    List<LookupMatch> sorted = new ArrayList<>(matches.values());
    sorted.sort(Comparator.comparingLong(LookupMatch::atMs).thenComparing(LookupMatch::state));
    for (LookupMatch match : sorted.reversed()) {
      if (match.origins().isEmpty()
          || match.uniqueId().isEmpty()
          || (!hasPublished(match.origins().getFirst(), match.uniqueId())
              && copies.add(
                  List.of(
                      TopicNames.groupOf(match.topic()),
                      match.origins().getFirst(),
                      match.uniqueId())))) {
        listed.add(match);
      }
      if (listed.size() > query.limit()) {
        return new MessageLookup.Result(listed.subList(0, query.limit()), true, List.copyOf(gaps));
      }
    }
    return new MessageLookup.Result(listed, more, List.copyOf(gaps));
  }
}
