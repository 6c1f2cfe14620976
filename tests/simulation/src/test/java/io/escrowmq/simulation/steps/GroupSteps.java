package io.escrowmq.simulation.steps;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.simulation.driver.Answers;
import io.escrowmq.simulation.driver.Reaction;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.PendingDelivery;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** An operator's changes of consumer groups. */
final class GroupSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(
              ResetOffsets.class,
              3,
              c ->
                  new ResetOffsets(
                      c.group(),
                      c.of(List.of(0, c.between(1, 20), 10_000)),
                      c.oneIn(3) ? Optional.of(c.pick()) : Optional.empty())),
          StepKind.of(ChangeRetries.class, 2, c -> new ChangeRetries(c.group(), c.between(0, 2))),
          StepKind.of(KeepUnfinished.class, 3, c -> new KeepUnfinished(c.group(), !c.oneIn(4))),
          StepKind.of(ChangeMode.class, 2, c -> new ChangeMode(c.group(), c.oneIn(2))),
          StepKind.of(
              SkipMessage.class,
              3,
              c -> new SkipMessage(c.group(), c.oneIn(2) ? Pick.FIRST : c.pick())),
          StepKind.of(RecreateGroup.class, 1, c -> new RecreateGroup(c.group())));

  private GroupSteps() {}

  record ResetOffsets(String group, int minutesAgo, Optional<Pick> onlyQueue) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupModel model = broker.model().group(group);
      if (!model.isTracked() || !broker.node().isBucketReachable()) {
        return false;
      }
      Map<QueueId, Long> offsets = new TreeMap<>();
      List<QueueId> queues = model.topic().queues();
      for (QueueId queue : onlyQueue.map(it -> List.of(it.of(queues))).orElse(queues)) {
        offsets.put(queue, targetOffset(broker, queue));
      }
      if (model.hasExactProgress()) {
        BrokerAdmin.of(broker.operator().services())
            .groups()
            .previewReset(group, offsets)
            .forEach(it -> checkPreview(it, model, minOffset(broker, it.queue())));
      }
      GroupProgress progress = broker.operator().groups().progress();
      Answers.requireOtherGroupsUnchanged(
          broker,
          group,
          () -> {
            progress.move(group, offsets);
            progress.announce(group, model.spec().topic(), offsets);
          });
      offsets.forEach(
          (queue, offset) -> model.reset(queue.queue(), offset, minOffset(broker, queue)));
      return true;
    }

    private static long minOffset(SimulatedBroker broker, QueueId queue) {
      return broker.operator().services().offsets().bounds(queue).min();
    }

    private static void checkPreview(
        GroupAdmin.ResetEffect preview, GroupModel group, long minOffset) {
      List<StoredMessage> unread =
          group.endedByReset(preview.queue().queue(), preview.to(), minOffset).stream()
              .map(PendingDelivery::message)
              .distinct()
              .toList();
      List<StoredMessage> queue =
          group.topic().stored().stream()
              .filter(it -> it.queueId().equals(preview.queue()))
              .toList();
      long again =
          queue.stream().filter(it -> it.offset() >= preview.to() && !unread.contains(it)).count();
      long skipped = unread.stream().filter(it -> it.offset() < preview.to()).count();
      Invariant.PREVIEW.require(
          preview.again() == again && preview.skipped() == skipped,
          "%s should repeat %s and skip %s messages of %s",
          preview,
          again,
          skipped,
          group.spec());
    }

    private long targetOffset(SimulatedBroker broker, QueueId queue) {
      long timeMs = broker.nowMs() - TimeUnit.MINUTES.toMillis(minutesAgo);
      long offset = broker.operator().services().offsets().offsetAt(queue, timeMs, false);
      for (StoredMessage message : broker.model().topic(queue.topic()).stored()) {
        Invariant.DELIVERY.require(
            message.queue() != queue.queue()
                || (message.offset() >= offset) == (message.storeMs() >= timeMs),
            "the offset %s for a time is on the wrong side of %s",
            offset,
            message);
      }
      return offset;
    }
  }

  /** Only the first unfinished message of a queue is skipped, and only once. */
  record SkipMessage(String group, Pick message) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupModel model = broker.model().group(group);
      return model.isTracked()
          && model.hasExactProgress()
          && broker.node().isBucketReachable()
          && message.from(model.unread(), it -> skip(broker, model, it));
    }

    private boolean skip(SimulatedBroker broker, GroupModel model, StoredMessage chosen) {
      GroupAdmin admin = BrokerAdmin.of(broker.operator().services()).groups();
      boolean blocking = model.unread().stream().noneMatch(it -> it.precedes(chosen));
      Answers.requireOtherGroupsUnchanged(
          broker,
          group,
          () -> {
            List<Boolean> results =
                Stream.of(true, false, false)
                    .map(preview -> admin.skip(group, chosen.queueId(), chosen.offset(), preview))
                    .toList();
            Invariant.DEAD_LETTERS.require(
                results.equals(List.of(blocking, blocking, false)),
                "the preview, the skip and its repetition returned %s for %s",
                results,
                chosen);
          });
      if (blocking) {
        model.skip(chosen);
      }
      return blocking;
    }
  }

  record ChangeRetries(String group, int maxRetries) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.model().group(group).setMaxRetries(maxRetries);
      Answers.requireOtherGroupsUnchanged(
          broker, group, () -> broker.operator().updateGroup(group));
      return true;
    }
  }

  record KeepUnfinished(String group, boolean keeps) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupDirectory groups = broker.operator().groups();
      groups.createOrUpdate(
          groups
              .find(group)
              .orElseThrow()
              .withAttributes(
                  Map.of(GroupRetentionPolicy.KEEP_UNFINISHED, Boolean.toString(keeps))));
      broker.model().group(group).setKeepsUnfinished(keeps);
      return true;
    }
  }

  /** Replaces a POP consumer with a pulling one, or the reverse. All retries must follow. */
  record ChangeMode(String group, boolean popsInOrder) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupModel model = broker.model().group(group);
      if (!model.isTracked()
          || !broker.model().restrictions().isEmpty()
          || !broker.node().isBucketReachable()) {
        return false;
      }
      broker.stopConsumer(model.spec());
      broker.deployment().advance(Recovery.QUIET_PERIOD);
      broker.deployment().inspect();

      GroupSpec.Mode pop = popsInOrder ? GroupSpec.Mode.ORDERED_POP : GroupSpec.Mode.POP;
      model.changeMode(model.spec().pops() ? GroupSpec.Mode.PULL : pop);
      broker.operator().setMode(model.spec());
      broker.consumer(group).consume(ConsumerSteps.ALL, Reaction.ACKNOWLEDGE);
      // The broker moves the retries when it next scans its clients.
      broker.deployment().advance(BrokerSettings.DEFAULT.timings().memberScan());
      return true;
    }
  }

  /** Deletes a group with its offsets. A new group of the same name must inherit nothing. */
  record RecreateGroup(String group) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupSpec spec = broker.model().group(group).spec();
      broker.stopConsumer(spec);
      Answers.requireOtherGroupsUnchanged(
          broker,
          group,
          () -> {
            broker.operator().groups().delete(group, true);
            broker.operator().createGroup(spec);
          });
      return true;
    }
  }
}
