package io.escrowmq.simulation.driver;

import io.escrowmq.simulation.model.DeadLetter;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.HeldMessages;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Compares a broker's answers to queries before and after a change that must not affect them. */
public final class Answers {

  /** The number of each topic's messages that are looked up, besides the dead-lettered ones. */
  private static final int OLDEST_MESSAGES = 6;

  private final SimulatedBroker broker;
  private final Map<Question, Object> answers = new LinkedHashMap<>();

  /** The bounds of all queues, including retries and audit records, and the topics' messages. */
  private record Contents(Map<QueueId, QueueBounds> bounds, List<StoredMessage> messages) {}

  private record Question(String kind, Object subject) {}

  private Answers(SimulatedBroker broker) {
    this.broker = broker;
  }

  /**
   * Runs a change that only moves data. Answers may change if messages expire or are compacted
   * meanwhile, and may become "not searched" during an outage; then only the model checks them.
   */
  public static void requireUnchanged(SimulatedBroker broker, Runnable change) {
    Answers before = all(broker);
    Contents contents = contentsOf(broker);
    change.run();
    broker.inspector().inspect();
    if (broker.node().isBucketReachable() && contents.equals(contentsOf(broker))) {
      before.compare(all(broker), Invariant.STABLE_ANSWERS);
      broker.record("compared", before.answers.size() + " answers");
    }
  }

  /** Runs an operation for one group. */
  public static void requireOtherGroupsUnchanged(
      SimulatedBroker broker, String group, Runnable operation) {
    Answers before = ofGroups(broker, it -> !it.equals(group));
    operation.run();
    before.compare(ofGroups(broker, it -> !it.equals(group)), Invariant.GROUP_ISOLATION);
  }

  private static Answers all(SimulatedBroker broker) {
    Answers all = ofGroups(broker, _ -> true);
    OperatorClient operator = broker.operator();
    all.ask("the list of topics", "", () -> operator.services().topics().list());
    all.ask("the list of delayed messages", "", operator::delayedMessages);
    for (HeldMessages.Decided decided : broker.model().held().decided()) {
      all.ask(
          "the history of a transaction",
          decided,
          () -> operator.transactions().find(decided.transaction().handle()));
    }
    broker
        .model()
        .topics()
        .forEach(topic -> topic.stored().stream().limit(OLDEST_MESSAGES).forEach(all::askAbout));
    for (GroupModel group : broker.model().groups()) {
      group.deadLetters().all().stream()
          .map(DeadLetter::original)
          .filter(group.topic().stored()::contains)
          .forEach(all::askAbout);
    }
    return all;
  }

  private void askAbout(StoredMessage message) {
    QueueId queue = message.queueId();
    ask(
        "the offset at a time",
        message,
        () -> broker.operator().services().offsets().offsetAt(queue, message.storeMs(), false));
    for (MessageDesk.Course course : broker.operator().historyOf(message).orElse(List.of())) {
      GroupModel group = broker.model().group(course.consumerGroup());
      // Only connected members tell the broker their filter.
      if (group != null && group.isTracked() && group.spec().matches(message.sent())) {
        ask("the history of a message", List.of(message, group.spec()), () -> course);
      }
    }
  }

  private static Answers ofGroups(SimulatedBroker broker, Predicate<String> selected) {
    Answers answers = new Answers(broker);
    GroupDirectory groups = broker.operator().groups();
    for (GroupModel group : broker.model().groups()) {
      String name = group.spec().name();
      if (group.isTracked() && selected.test(name)) {
        answers.ask("the configuration of a group", name, () -> groups.find(name));
        answers.ask("the offsets of a group", name, () -> groups.progress().of(name));
        answers.ask("the lag of a group", name, () -> broker.operator().lagOf(name));
      }
    }
    return answers;
  }

  private static Contents contentsOf(SimulatedBroker broker) {
    return new Contents(
        boundsOf(broker),
        broker.model().topics().stream().flatMap(it -> it.stored().stream()).toList());
  }

  private static Map<QueueId, QueueBounds> boundsOf(SimulatedBroker broker) {
    BrokerServices services = broker.node().broker();
    return services.topics().list().stream()
        .flatMap(topic ->
            IntStream.range(0, topic.readQueues()).mapToObj(it -> new QueueId(topic.name(), it)))
        .collect(Collectors.toMap(queue -> queue, services.offsets()::bounds));
  }

  private void ask(String kind, Object subject, Supplier<Object> query) {
    broker
        .unlessOutage(query)
        .ifPresent(answer -> answers.put(new Question(kind, subject), answer));
  }

  private void compare(Answers later, Invariant invariant) {
    answers.forEach((question, before) -> {
      Object after = later.answers.get(question);
      invariant.require(
          before.equals(after),
          question.kind() + " has changed (%s)%n  from %s%n  to   %s",
          question.subject(),
          before,
          after);
    });
  }
}
