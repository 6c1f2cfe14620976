package io.escrowmq.simulation.steps;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.simulation.driver.Answers;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** An operator's changes of consumer groups. */
final class GroupSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(
              ResetOffsets.class,
              3,
              c -> new ResetOffsets(c.group(), c.of(List.of(0, 15, 10_000)), c.oneIn(3))),
          StepKind.of(ChangeRetries.class, 2, c -> new ChangeRetries(c.group(), c.between(0, 2))),
          StepKind.of(RecreateGroup.class, 1, c -> new RecreateGroup(c.group())));

  private GroupSteps() {}

  record ResetOffsets(String group, int minutesAgo, boolean firstQueueOnly) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      GroupModel model = broker.model().group(group);
      if (!model.isTracked() || !broker.node().isBucketReachable()) {
        return false;
      }
      Map<QueueId, Long> offsets = new TreeMap<>();
      List<QueueId> queues = model.topic().queues();
      for (QueueId queue : firstQueueOnly ? queues.subList(0, 1) : queues) {
        offsets.put(queue, targetOffset(broker, queue));
      }
      if (model.hasExactProgress(broker.nowMs())) {
        BrokerAdmin.of(broker.operator().services())
            .groups()
            .previewReset(group, offsets)
            .forEach(it -> checkPreview(it, model, broker.nowMs()));
      }
      GroupProgress progress = broker.operator().groups().progress();
      Answers.requireOtherGroupsUnchanged(
          broker,
          group,
          () -> {
            progress.move(group, offsets);
            progress.announce(group, model.spec().topic(), offsets);
          });
      offsets.forEach((queue, offset) -> model.reset(queue.queue(), offset));
      return true;
    }

    private static void checkPreview(GroupAdmin.ResetEffect preview, GroupModel group, long nowMs) {
      List<StoredMessage> unread = group.unread(nowMs);
      List<StoredMessage> queue =
          group.topic().stored().stream()
              .filter(it -> it.queueId().equals(preview.queue()))
              .toList();
      long again =
          queue.stream().filter(it -> it.offset() >= preview.to() && !unread.contains(it)).count();
      long skipped =
          queue.stream().filter(it -> it.offset() < preview.to() && unread.contains(it)).count();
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

  record ChangeRetries(String group, int maxRetries) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.model().group(group).setMaxRetries(maxRetries);
      Answers.requireOtherGroupsUnchanged(
          broker, group, () -> broker.operator().updateGroup(group));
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
