package io.escrowmq.server.rest.decisions;

import io.escrowmq.server.rest.transactions.TransactionFilter;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Proposal;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Undecided transactions that are to be decided together.
 *
 * @param nextCursor the cursor from which to continue if there are more
 */
record SelectedTransactions(Collection<TransactionEntry> entries, @Nullable String nextCursor) {

  private static final int PAGE_SIZE = 1_000;

  /**
   * The number of transactions with the same producer group, topic and state.
   *
   * @param topic the destination of their messages; a system topic for multi-message transactions
   * @param oldestAt when the oldest half message arrived
   */
  record GroupCount(
      String producerGroup,
      String topic,
      State state,
      long count,
      Instant oldestAt,
      Instant newestAt) {}

  /**
   * Finds the undecided transactions that match a filter. If the filter has no state, finds parked
   * transactions, and also held ones when looking for proposals.
   *
   * @param proposed selects only transactions for which this decision has been proposed
   * @param max the maximum number of transactions
   * @param expired returns true when the search must stop early
   */
  static SelectedTransactions matching(
      TransactionDesk desk,
      TransactionFilter filter,
      Optional<Decision> proposed,
      @Nullable String cursor,
      int max,
      BooleanSupplier expired) {
    Predicate<TransactionEntry> wanted = proposed.map(it -> proposedTo(desk, it)).orElse(_ -> true);
    // By default, held transactions are included only in a search for proposed decisions, because
    // held transactions still get check-backs.
    Set<State> defaultStates =
        proposed.isPresent() ? Set.of(State.PARKED, State.HELD) : Set.of(State.PARKED);
    Set<State> states = filter.states().isEmpty() ? defaultStates : filter.states();
    Map<String, TransactionEntry> found = new LinkedHashMap<>();
    Optional<String> next = Optional.ofNullable(cursor);
    do {
      int pageSize = Math.min(PAGE_SIZE, max - found.size());
      TransactionDesk.Page page = desk.list(filter.query(states, pageSize, next.orElse(null)));
      page.entries().stream()
          .filter(it -> it.open().isPresent())
          .filter(wanted)
          .forEach(it -> found.put(it.handle(), it));
      next = page.cursor();
    } while (next.isPresent() && found.size() < max && !expired.getAsBoolean());
    return new SelectedTransactions(found.values(), next.orElse(null));
  }

  private static Predicate<TransactionEntry> proposedTo(TransactionDesk desk, Decision decision) {
    Set<String> handles =
        desk.proposals().stream()
            .filter(it -> it.decision() == decision)
            .map(Proposal::handle)
            .collect(Collectors.toSet());
    return entry -> handles.contains(entry.handle());
  }

  /** Returns the currently undecided transactions among the given handles. */
  static SelectedTransactions named(TransactionDesk desk, Collection<String> handles) {
    List<TransactionEntry> found = new ArrayList<>();
    for (String handle : handles) {
      desk.find(handle)
          .map(TransactionDesk.Details::entry)
          .filter(it -> it.open().isPresent())
          .ifPresent(found::add);
    }
    return new SelectedTransactions(found, null);
  }

  List<String> handles() {
    return entries.stream().map(TransactionEntry::handle).toList();
  }

  /** Returns the counts by producer group, topic and state, largest first. */
  List<GroupCount> kinds() {
    return entries.stream()
        .collect(
            Collectors.groupingBy(it -> List.of(it.producerGroup(), it.topic(), it.state().name())))
        .values()
        .stream()
        .map(SelectedTransactions::kind)
        .sorted(
            Comparator.comparingLong(GroupCount::count)
                .reversed()
                .thenComparing(GroupCount::producerGroup))
        .toList();
  }

  private static GroupCount kind(List<TransactionEntry> same) {
    TransactionEntry one = same.getFirst();
    var ages = same.stream().mapToLong(TransactionEntry::heldAtMs).summaryStatistics();
    return new GroupCount(
        one.producerGroup(),
        one.topic(),
        one.state(),
        same.size(),
        Instant.ofEpochMilli(ages.getMin()),
        Instant.ofEpochMilli(ages.getMax()));
  }
}
