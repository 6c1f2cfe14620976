package io.escrowmq.server.rest.transactions;

import io.escrowmq.server.files.DurationParser;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The transaction filter of a request. An absent criterion matches all transactions.
 *
 * @param state the states, separated by commas
 * @param minAge the minimum time since the half message arrived
 */
public record TransactionFilter(
    @Nullable String state,
    @Nullable String group,
    @Nullable String topic,
    @Nullable String key,
    @Nullable String minAge) {

  /** Returns the requested states; empty if the request names none. */
  public Set<State> states() {
    if (state == null || state.isBlank()) {
      return Set.of();
    }
    try {
      return Arrays.stream(state.split(","))
          .map(it -> it.strip().toUpperCase(Locale.ROOT).replace('-', '_'))
          .map(TransactionEntry.State::valueOf)
          .collect(Collectors.toSet());
    } catch (IllegalArgumentException e) {
      throw TransactionController.invalid("'state' has an unknown value: " + state);
    }
  }

  /** Returns the query for the broker's list of transactions. */
  public TransactionDesk.Query query(Set<State> states, int limit, @Nullable String cursor) {
    return new TransactionDesk.Query(
        states,
        Optional.ofNullable(group),
        Optional.ofNullable(topic),
        Optional.ofNullable(key),
        ageMs(),
        limit,
        Optional.ofNullable(cursor).filter(it -> !it.isBlank()));
  }

  private long ageMs() {
    if (minAge == null) {
      return 0;
    }
    try {
      return DurationParser.parse(minAge).toMillis();
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw TransactionController.invalid("'minAge' is not a duration: " + e.getMessage());
    }
  }
}
