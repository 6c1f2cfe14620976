package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.MessageCatalog;
import io.escrowmq.simulation.driver.OperatorClient;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.HeldMessages;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.model.TopicModel;
import io.escrowmq.simulation.model.Transaction;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** An operator's queries, whose answers must equal the model. */
final class QuerySteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(QueryLag.class, 6, _ -> new QueryLag()),
          StepKind.of(QueryMessageHistories.class, 3, _ -> new QueryMessageHistories()),
          StepKind.of(SearchByKey.class, 2, c -> new SearchByKey(c.topic(), c.of(Draft.KEYS))),
          StepKind.of(FindMessages.class, 3, c -> new FindMessages(c.of(Draft.KEYS), c.pick())),
          StepKind.of(QueryTransactions.class, 2, _ -> new QueryTransactions()),
          StepKind.of(QueryDelayedMessages.class, 1, _ -> new QueryDelayedMessages()));

  private QuerySteps() {}

  record QueryLag() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      List<GroupModel> groups = trackedGroups(broker);
      groups.forEach(it -> it.checkLag(broker.operator().lagOf(it.spec().name())));
      return !groups.isEmpty();
    }
  }

  record QueryMessageHistories() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      List<GroupModel> groups = trackedGroups(broker);
      for (TopicModel topic : broker.model().topics()) {
        for (StoredMessage message : topic.stored()) {
          broker
              .operator()
              .historyOf(message)
              .ifPresent(it -> HistoryCheck.check(broker, message, it));
        }
      }
      return groups.stream().anyMatch(it -> !it.topic().stored().isEmpty());
    }
  }

  record SearchByKey(String topic, String key) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      var query =
          new MessageIndex.Query(
              topic,
              MessageIndex.Field.KEY,
              key,
              0,
              Long.MAX_VALUE,
              OperatorClient.MAX_RESULTS,
              Optional.empty());
      TieredIndex index = new TieredIndex(broker.operator().services().offsets()::find);
      List<Integer> expected =
          broker.model().topic(topic).stored().stream()
              .filter(it -> it.key().equals(key))
              .map(StoredMessage::id)
              .sorted()
              .toList();
      broker
          .unlessOutage(() -> index.findAll(query))
          .map(answer ->
              answer.messages().stream()
                  .map(broker.deployment().messages()::identify)
                  .map(SentMessage::id)
                  .sorted()
                  .toList())
          .ifPresent(found ->
              Invariant.HISTORY.require(
                  found.equals(expected),
                  "a search found the messages %s instead of %s",
                  found,
                  expected));
      return !expected.isEmpty();
    }
  }

  record QueryTransactions() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      TransactionDesk admin = broker.operator().transactions();
      HeldMessages held = broker.model().held();
      var query =
          new TransactionDesk.Query(
              Set.of(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              0,
              OperatorClient.MAX_RESULTS,
              Optional.empty());
      List<String> listed =
          admin.list(query).entries().stream().map(TransactionEntry::handle).sorted().toList();
      Invariant.HISTORY.require(
          listed.equals(held.undecided().stream().map(Transaction::handle).sorted().toList()),
          "the undecided transactions are %s instead of %s",
          listed,
          held.undecided());
      for (HeldMessages.Decided decided : held.decided()) {
        if (broker.nowMs() - decided.atMs() < broker.model().defaultRetention().toMillis()) {
          broker
              .unlessOutage(() -> admin.find(decided.transaction().handle()).orElseThrow())
              .ifPresent(it -> check(it, decided));
        }
      }
      return !listed.isEmpty() || !held.decided().isEmpty();
    }

    private static void check(TransactionDesk.Details details, HeldMessages.Decided decided) {
      TransactionEntry.State state =
          decided.committed()
              ? TransactionEntry.State.COMMITTED
              : TransactionEntry.State.ROLLED_BACK;
      boolean hasDecision = details.events().stream().anyMatch(it -> it.event().equals("DECIDED"));
      Invariant.HISTORY.require(
          details.entry().state() == state && (hasDecision || !details.complete()),
          "the history of %s is %s",
          decided,
          details);
    }
  }

  record QueryDelayedMessages() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      List<String> listed =
          broker.operator().delayedMessages().stream()
              .map(it -> it.uniqueKey() + " at " + it.dueAtMs())
              .sorted()
              .toList();
      List<String> expected =
          broker.model().held().delayed().stream()
              .map(it -> MessageCatalog.uniqueKey(it.message()) + " at " + it.dueMs())
              .sorted()
              .toList();
      Invariant.HISTORY.require(
          listed.equals(expected), "the delayed messages are %s instead of %s", listed, expected);
      return !listed.isEmpty();
    }
  }

  private static List<GroupModel> trackedGroups(SimulatedBroker broker) {
    return broker.model().groups().stream().filter(GroupModel::isTracked).toList();
  }
}
