package io.escrowmq.links.session;

import io.escrowmq.links.protocol.FindRequest;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.MessageIdentity;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Removes the messages from a batch that an outbox has repeated. Asks all brokers of the receiving
 * site, because a copy can be in another queue than the first message. A compacted target gets
 * every copy, because a copy replaces the values between.
 */
final class RepeatFilter {

  private final LinkRoute route;
  private final Map<QueueId, LinkPosition.Target> targets;
  private final List<String> compactedTargets;

  private record Place(QueueId queue, long offset) {}

  RepeatFilter(
      LinkRoute route, Map<QueueId, LinkPosition.Target> targets, List<String> compactedTargets) {
    this.route = route;
    this.targets = targets;
    this.compactedTargets = compactedTargets;
  }

  /** Fails if a broker cannot be asked. */
  LinkBatch apply(LinkBatch batch) {
    if (batch.repeats().isEmpty()) {
      return batch;
    }
    Set<Place> copies = copiesIn(batch);
    return new LinkBatch(
        batch.parts().stream()
            .map(part -> part.without(it -> copies.contains(placeOf(part, it))))
            .toList(),
        batch.hasMore(),
        batch.compacted());
  }

  private Set<Place> copiesIn(LinkBatch batch) {
    Map<Place, Boolean> certain =
        batch.repeats().stream()
            .collect(
                Collectors.toMap(
                    it -> new Place(it.queue(), it.offset()),
                    LinkBatch.Repeat::certain,
                    Boolean::logicalAnd));
    Set<Place> copies = new HashSet<>();
    List<Place> possible = new ArrayList<>();
    List<FindRequest.Entry> entries = new ArrayList<>();
    for (LinkBatch.QueuePart part : batch.parts()) {
      LinkPosition.Target target = targets.get(part.source());
      if (target == null || compactedTargets.contains(target.queue().topic())) {
        continue;
      }
      for (Message record : part.records()) {
        Place place = placeOf(part, record);
        if (certain.getOrDefault(place, false)) {
          copies.add(place);
        } else if (certain.containsKey(place)) {
          possible.add(place);
          entries.add(new FindRequest.Entry(target, MessageIdentity.of(record)));
        }
      }
    }
    if (!entries.isEmpty()) {
      FindRequest request = new FindRequest(route.sourceBroker(), entries);
      route
          .receivers()
          .values()
          .forEach(it -> it.find(request).found().forEach(i -> copies.add(possible.get(i))));
    }
    return copies;
  }

  private static Place placeOf(LinkBatch.QueuePart part, Message record) {
    return new Place(part.source(), record.queueOffset());
  }
}
