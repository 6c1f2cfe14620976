package io.escrowmq.broker.recovery;

import io.escrowmq.broker.recovery.RecoveryEvents.ListedHold;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Reads the undecided quarantined messages of one event from all shards. Blocks. */
final class QuarantineList {

  private final ReportIndex index;
  private final List<ReportIndex.Details> lists;
  private final QuarantineDecisionTable decisions;

  /** The stored copies that a group has quarantined of one message: at least one. */
  record HeldCopies(List<ListedHold> all) {

    /** Returns the copy that operators see. */
    ListedHold shown() {
      return all.stream()
          .max(
              Comparator.comparing((ListedHold it) -> it.message().reason())
                  .thenComparingLong(it -> -it.message().storedAtMs()))
          .orElseThrow();
    }
  }

  QuarantineList(
      ReportIndex index, List<ReportIndex.Details> lists, QuarantineDecisionTable decisions) {
    this.index = index;
    this.lists = lists;
    this.decisions = decisions;
  }

  /** Reads on demand. A shard lists a message until it has applied the decision. */
  Stream<HeldCopies> after(String cursor) {
    return MessageListMerge.readHeld(index, lists, cursor)
        .gather(Gatherers.windowFixed(ReportIndex.PAGE_SIZE))
        .flatMap(page -> undecided(page).stream());
  }

  private List<HeldCopies> undecided(List<List<ListedHold>> page) {
    var decided =
        decisions.find(page.stream().flatMap(List::stream).map(ListedHold::message).toList());
    return page.stream()
        .map(copies -> copies.stream().filter(it -> isOpen(it.message(), decided)).toList())
        .filter(copies -> !copies.isEmpty())
        .map(HeldCopies::new)
        .toList();
  }

  /** A released message can still wait behind another one. */
  private static boolean isOpen(
      QuarantinedMessage message,
      Function<QuarantinedMessage, Optional<QuarantineDecisionTable.StoredDecision>> decided) {
    return message.reason() == QuarantinedMessage.Reason.KEY_ORDER
        || decided.apply(message).isEmpty();
  }

  Map<QuarantinedMessage.Reason, Long> countByReason() {
    Map<QuarantinedMessage.Reason, Long> counts = new EnumMap<>(QuarantinedMessage.Reason.class);
    after("").forEach(it -> counts.merge(it.shown().message().reason(), 1L, Long::sum));
    return Collections.unmodifiableMap(counts);
  }
}
