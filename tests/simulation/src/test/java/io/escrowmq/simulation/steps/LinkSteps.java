package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.Configuration;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.driver.SimulatedLink;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The work of a link, and an operator's repairs. */
final class LinkSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(CopyOverLink.class, 10, c -> new CopyOverLink(c.oneIn(4)))
              .onlyWith(Configuration::linked)
              .always(),
          StepKind.of(SkipRefusedMessage.class, 1, c -> new SkipRefusedMessage(c.topic()))
              .onlyWith(Configuration::linked),
          StepKind.of(ReplayTopic.class, 2, c -> new ReplayTopic(c.topic()))
              .onlyWith(Configuration::linked),
          StepKind.of(ReregisterSite.class, 1, _ -> new ReregisterSite())
              .onlyWith(Configuration::linked));

  private LinkSteps() {}

  /** Copies the broker's messages to the other site. */
  record CopyOverLink(boolean interrupted) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.deployment().link().resumeStoppedQueues(broker);
      return !hasQuota(broker) && broker.deployment().link().copy(broker, interrupted) > 0;
    }
  }

  /**
   * Stops a topic's inbound queues by making the topic read-only, and skips exactly one message.
   */
  record SkipRefusedMessage(String topic) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      SimulatedLink link = broker.deployment().link();
      String site = link.peerOf(broker);
      Restriction readOnly = new Restriction(Restriction.Kind.TOPIC_READ_ONLY, topic);
      AccessSteps.set(broker, readOnly, true);
      link.brokersOf(site).forEach(new CopyOverLink(false)::apply);
      AccessSteps.set(broker, readOnly, false);
      LinkAdmin admin = broker.operator().services().links().admin();
      List<LinkStatus.QueueStatus> stopped =
          admin.find(site).stream()
              .flatMap(it -> it.queues().stream())
              .filter(it -> it.skippable() && it.direction() == LinkStatus.Direction.INBOUND)
              .sorted(
                  Comparator.comparing(LinkStatus.QueueStatus::sourceBroker)
                      .thenComparing(LinkStatus.QueueStatus::source))
              .toList();
      return Pick.FIRST.from(
          stopped,
          queue -> {
            admin.skip(site, queue);
            link.waive(
                broker.deployment().broker(queue.sourceBroker()),
                it -> it.queueId().equals(queue.source()) && it.offset() == queue.position());
            return true;
          });
    }
  }

  /** Replays the preferred topic if it is compacted, and otherwise another compacted topic. */
  record ReplayTopic(String preferred) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      Set<String> topics = broker.deployment().configuration().topics().keySet();
      return !hasQuota(broker)
          && Stream.concat(Stream.of(preferred), topics.stream())
              .filter(it -> broker.model().topic(it).settings().cleanup().compacted())
              .findFirst()
              .map(it -> replay(broker, it))
              .orElse(false);
    }

    private static boolean replay(SimulatedBroker broker, String topic) {
      SimulatedLink link = broker.deployment().link();
      link.copy(broker, false);
      if (!broker.operator().services().links().admin().replay(link.peerOf(broker), topic)) {
        return false;
      }
      link.expectReplay(broker, topic);
      return link.copy(broker, false) > 0;
    }
  }

  /** Removes the edge at the centre and allows it again. The positions stay, so nothing repeats. */
  record ReregisterSite() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      LinkAdmin admin = broker.operator().services().links().admin();
      String site = broker.deployment().link().peerOf(broker);
      if (SimulatedLink.isEdge(broker) || !admin.remove(site, false)) {
        return false;
      }

      admin.register(site);
      return true;
    }
  }

  /** Under a quota, a link blocks until the clock moves. */
  private static boolean hasQuota(SimulatedBroker broker) {
    return broker.deployment().brokers().stream()
        .anyMatch(it -> it.model().has(Restriction.Kind.TOPIC_QUOTA));
  }
}
