package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.OperatorClient;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.CleanupRules;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.model.TopicModel;
import io.escrowmq.simulation.model.TopicSettings;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** An operator's changes of topics, each after its preview. */
final class TopicSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(ChangeQueues.class, 3, c -> new ChangeQueues(c.topic(), c.queues())),
          StepKind.of(ChangeCleanup.class, 3, c -> new ChangeCleanup(c.topic(), c.cleanup())),
          StepKind.of(
              ChangeTopic.class,
              1,
              c -> new ChangeTopic(c.topic(), TopicSettings.of(c.queues(), c.cleanup()))),
          StepKind.of(
              ChangeReadAndWriteQueues.class,
              1,
              c -> new ChangeReadAndWriteQueues(c.topic(), c.queues(), c.queues())),
          StepKind.of(
              RecreateTopic.class,
              1,
              c -> new RecreateTopic(c.topic(), TopicSettings.of(c.queues(), c.cleanup()))));

  private TopicSteps() {}

  record ChangeQueues(String topic, int queues) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      CleanupRules cleanup = broker.model().topic(topic).settings().cleanup();
      return new ChangeTopic(topic, TopicSettings.of(queues, cleanup)).apply(broker);
    }
  }

  record ChangeCleanup(String topic, CleanupRules cleanup) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      int queues = broker.model().topic(topic).settings().writeQueues();
      return new ChangeTopic(topic, TopicSettings.of(queues, cleanup)).apply(broker);
    }
  }

  record ChangeTopic(String topic, TopicSettings settings) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      TopicModel model = broker.model().topic(topic);
      return change(broker, model, settings);
    }
  }

  record ChangeReadAndWriteQueues(String topic, int readQueues, int writeQueues) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      TopicModel model = broker.model().topic(topic);
      return change(
          broker, model, new TopicSettings(readQueues, writeQueues, model.settings().cleanup()));
    }
  }

  record RecreateTopic(String topic, TopicSettings settings) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      BrokerModel model = broker.model();
      TopicChanges changes = broker.operator().services().topics().changes();
      TopicChanges.Loss loss = changes.previewDeletion(topic).loss();
      int held = model.held().of(topic).size();
      long delayed =
          model.held().delayed().stream().filter(it -> it.message().topic().equals(topic)).count();
      Invariant.PREVIEW.require(
          loss.messages() == model.topic(topic).stored().size() + held
              && loss.delayed() == delayed
              && loss.inTransactions() == held - delayed
              && loss.unread() >= held + unread(broker, topic, _ -> true),
          "the preview of a deletion is %s for %s and the held %s",
          loss,
          model.topic(topic).stored(),
          model.held().of(topic));
      model.groupsOf(topic).forEach(group -> broker.stopConsumer(group.spec()));
      if (broker
          .operator()
          .attempt(held > delayed, () -> changes.delete(topic, loss.unread()))
          .isEmpty()) {
        return false;
      }
      model.deleteTopic(topic);
      broker
          .operator()
          .services()
          .topics()
          .createOrUpdate(broker.operator().configOf(topic, settings));
      broker.deployment().link().onTopicChanged(topic);
      return true;
    }
  }

  /** Follows the remedy for a resize that the broker refuses while the topic is open. */
  private static boolean change(SimulatedBroker broker, TopicModel topic, TopicSettings settings) {
    OperatorClient operator = broker.operator();
    TopicChanges changes = operator.services().topics().changes();
    TopicConfig before = operator.configOf(topic.name(), topic.settings());
    TopicConfig onlyResized =
        operator.configOf(
            topic.name(), TopicSettings.of(settings.writeQueues(), topic.settings().cleanup()));
    if (settings.writeQueues() == before.writeQueues()
        || topic.settings().cleanup().compacted()
        || operator.attempt(true, () -> changes.previewUpdate(onlyResized)).isPresent()) {
      return changeAtOnce(broker, topic, settings);
    }
    var _ = changes.update(before.closedToSenders(), 0);
    boolean changed = changeAtOnce(broker, topic, settings);
    if (!changed) {
      var _ = changes.update(before, 0);
    }
    return changed;
  }

  private static boolean changeAtOnce(
      SimulatedBroker broker, TopicModel topic, TopicSettings settings) {
    OperatorClient operator = broker.operator();
    TopicChanges changes = operator.services().topics().changes();
    TopicConfig config = operator.configOf(topic.name(), settings);
    boolean mayBeRefused = settings.cleanup().compacted();
    Optional<TopicChanges.Effect> preview =
        broker
            .unlessOutage(() -> operator.attempt(mayBeRefused, () -> changes.previewUpdate(config)))
            .flatMap(it -> it);
    if (preview.isEmpty()) {
      return false;
    }
    TopicChanges.Effect effect = changes.update(config, preview.get().loss().unread());
    Invariant.PREVIEW.require(
        effect.equals(preview.get().asApplied()),
        "%s differs from its preview %s",
        effect,
        preview.get());
    TopicSettings after = operator.settingsOf(topic.name());
    Invariant.NO_LOSS.require(
        after.writeQueues() == settings.writeQueues()
            && after.readQueues() >= Math.max(settings.readQueues(), settings.writeQueues())
            && topic.stored().stream().allMatch(it -> it.queue() < after.readQueues()),
        "%s hides a queue that is requested, is writable or stores a message",
        effect);
    checkLoss(broker, topic, after, effect.loss());
    if (effect.note().filter(it -> it.contains("compacted by itself")).isPresent()
        && after.cleanup().compacted()
        && !topic.settings().cleanup().compacted()) {
      topic.acceptSplitKeys();
    }
    topic.configure(after);
    broker.deployment().link().onTopicChanged(topic.name());
    return true;
  }

  /** Compares the reported loss with the messages beyond a new age limit. */
  private static void checkLoss(
      SimulatedBroker broker, TopicModel topic, TopicSettings after, TopicChanges.Loss loss) {
    CleanupRules cleanup = after.cleanup();
    boolean sameCleanup = cleanup.equals(topic.settings().cleanup());
    // Compaction and size limits are estimated, and a restart delays expiry.
    if (!sameCleanup
        && (cleanup.compacted()
            || cleanup.sizeLimited()
            || topic.hasGaps()
            || broker.node().starts() > 1)) {
      return;
    }
    Predicate<StoredMessage> lost =
        it ->
            !sameCleanup
                && it.hasAge(
                    cleanup.maxAge(topic.defaultRetention()).orElseThrow(), broker.nowMs());
    long messages = topic.stored().stream().filter(lost).count();
    Invariant.PREVIEW.require(
        loss.messages() == messages && loss.unread() >= unread(broker, topic.name(), lost),
        "the preview of a change is %s, but %s messages are lost",
        loss,
        messages);
  }

  /** Counts the selected messages that some group has not finished. */
  private static long unread(
      SimulatedBroker broker, String topic, Predicate<StoredMessage> selected) {
    return broker.model().groupsOf(topic).stream()
        .filter(GroupModel::isTracked)
        .flatMap(group -> group.unread().stream())
        .filter(selected)
        .distinct()
        .count();
  }
}
