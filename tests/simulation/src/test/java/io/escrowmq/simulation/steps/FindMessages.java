package io.escrowmq.simulation.steps;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.lookup.LookupMatch;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.MatchState;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.broker.lookup.SearchGap;
import io.escrowmq.simulation.driver.MessageCatalog;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.DeadLetter;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.HeldMessages;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.PendingDelivery;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.simulation.model.StoredMessage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Looks up a key, and then the id of one stored message. Both results must equal the model. */
record FindMessages(String key, Pick message) implements Step {
  private static final Set<MatchState> COPIES = Set.of(MatchState.RETRY, MatchState.DEAD_LETTER);

  /** The matches that a broker knows only from audit records. */
  private static final Set<MatchState> DECISIONS =
      Set.of(MatchState.COMMITTED, MatchState.ROLLED_BACK);

  @Override
  public boolean apply(SimulatedBroker broker) {
    check(broker, key, it -> it.key().equals(key));
    return message.from(
        stored(broker.model()).toList(),
        it -> {
          check(broker, MessageCatalog.uniqueKey(it.sent()), it.sent()::equals);
          broker
              .operator()
              .historyOf(it)
              .ifPresent(history -> HistoryCheck.check(broker, it, history));
          return true;
        });
  }

  private static void check(SimulatedBroker broker, String text, Predicate<SentMessage> selected) {
    MessageLookup.Result result =
        BrokerAdmin.of(broker.operator().services())
            .lookup()
            .find(new LookupQuery(text, Optional.empty(), LookupQuery.MAX_LIMIT, true));
    if (!broker.node().isBucketReachable()
        && result.notSearched().stream().anyMatch(it -> it.place() != SearchGap.Place.OUTBOXES)) {
      return;
    }
    List<String> found =
        result.matches().stream()
            .filter(
                it -> broker.model().topic(it.topic()) != null && !DECISIONS.contains(it.state()))
            .map(it -> it.uniqueId() + " " + inModel(it.state()))
            .sorted()
            .toList();
    List<String> expected =
        places(broker.model()).entrySet().stream()
            .flatMap(place ->
                place
                    .getValue()
                    .filter(selected)
                    .map(it -> MessageCatalog.uniqueKey(it) + " " + place.getKey()))
            .sorted()
            .toList();
    Invariant.HISTORY.require(
        found.equals(expected), "a lookup found %s instead of %s", found, expected);
    checkCopies(broker.model(), result, selected);
    if (Draft.KEYS.contains(text)) {
      checkRollbacks(broker, result, selected);
    }
  }

  private static Map<MatchState, Stream<SentMessage>> places(BrokerModel model) {
    HeldMessages held = model.held();
    List<SentMessage> open =
        held.undecided().stream().flatMap(it -> it.messages().stream()).toList();
    return Map.of(
        MatchState.OPEN,
        open.stream(),
        MatchState.BLOCKED,
        held.inTransactions().filter(it -> !open.contains(it)),
        MatchState.DELAYED,
        held.delayed().stream().map(HeldMessages.Delayed::message),
        MatchState.STORED,
        stored(model).map(StoredMessage::sent));
  }

  /** The model has neither tiers nor a count of check-backs. */
  private static MatchState inModel(MatchState state) {
    return Map.of(MatchState.ARCHIVED, MatchState.STORED, MatchState.PARKED, MatchState.OPEN)
        .getOrDefault(state, state);
  }

  /** An unfinished retry or dead letter stands for its deleted original. */
  private static void checkCopies(
      BrokerModel model, MessageLookup.Result result, Predicate<SentMessage> selected) {
    List<String> found =
        result.matches().stream()
            .filter(it -> COPIES.contains(it.state()))
            .map(LookupMatch::uniqueId)
            .toList();
    for (GroupModel group : model.groups()) {
      Stream.concat(
              group.pending().stream()
                  .filter(it -> it.retry() && it.required())
                  .map(PendingDelivery::message),
              group.deadLetters().all().stream()
                  .filter(it -> !it.resent())
                  .map(DeadLetter::original))
          .map(StoredMessage::sent)
          .filter(selected)
          .forEach(sent ->
              Invariant.HISTORY.require(
                  found.contains(MessageCatalog.uniqueKey(sent))
                      == stored(model).noneMatch(it -> it.sent().equals(sent)),
                  "a lookup of the failed %s found the copies %s",
                  sent,
                  found));
    }
  }

  private static void checkRollbacks(
      SimulatedBroker broker, MessageLookup.Result result, Predicate<SentMessage> selected) {
    List<String> found =
        result.matches().stream()
            .filter(it -> it.state() == MatchState.ROLLED_BACK)
            .map(it -> ((LookupMatch.InTransaction) it.location()).handle())
            .toList();
    for (HeldMessages.Decided decided : broker.model().held().decided()) {
      if (broker.nowMs() - decided.atMs() < broker.model().defaultRetention().toMillis()
          && decided.transaction().sequences().isEmpty()) {
        boolean expected =
            !decided.committed() && decided.transaction().messages().stream().anyMatch(selected);
        Invariant.HISTORY.require(
            found.contains(decided.transaction().handle()) == expected,
            "a lookup found the rollbacks %s despite %s",
            found,
            decided);
      }
    }
  }

  private static Stream<StoredMessage> stored(BrokerModel model) {
    return model.topics().stream().flatMap(it -> it.stored().stream());
  }
}
