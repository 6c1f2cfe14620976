package io.escrowmq.simulation.model;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The messages that one direction of a link must copy. A restore does not rewind this model. */
public final class LinkModel {
  private final String sourceSite;
  private final List<String> topics;
  private final Set<Integer> waived = new HashSet<>();

  public LinkModel(String sourceSite, List<String> topics) {
    this.sourceSite = sourceSite;
    this.topics = topics;
  }

  /** Returns the source's own messages that no receiver has stored. */
  public List<StoredMessage> uncopied(BrokerModel source, List<BrokerModel> receivers) {
    return topics.stream()
        .flatMap(topic -> source.topic(topic).stored().stream())
        .filter(message -> message.sent().site().equals(sourceSite))
        .filter(message ->
            receivers.stream()
                .noneMatch(it -> it.topic(message.sent().topic()).hasEverStored(message.id())))
        .toList();
  }

  /** Allows the link to omit a message, for example because an operator has skipped it. */
  public void waive(StoredMessage message) {
    waived.add(message.id());
  }

  /** Requires another copy of each of the topic's messages. */
  public void replay(TopicModel source, List<BrokerModel> receivers) {
    for (StoredMessage message : source.stored()) {
      if (message.sent().site().equals(sourceSite)) {
        waived.remove(message.id());
        receivers.forEach(it -> it.topic(source.name()).allowAgain(message.id()));
      }
    }
  }

  public boolean isRequired(StoredMessage message) {
    return !waived.contains(message.id());
  }

  /** Checks that each copy has an uncopied original, and that the copies of a key are in order. */
  public void checkCopies(List<StoredMessage> uncopied, List<StoredMessage> copies) {
    List<StoredMessage> remaining = new ArrayList<>(uncopied);
    for (StoredMessage copy : copies) {
      StoredMessage original =
          remaining.stream()
              .filter(it -> it.id() == copy.id())
              .findFirst()
              .orElseThrow(() -> Invariant.LINK.violation("%s was not waiting to be copied", copy));
      remaining.remove(original);
      Invariant.KEY_ORDER.require(
          remaining.stream()
              .filter(it -> isRequired(it) && it.sent().topic().equals(copy.sent().topic()))
              .noneMatch(original::supersedes),
          "the link copied %s before an earlier message of its key",
          original);
      // A receiver that is restored to a time before the link gets no replay.
      waive(original);
    }
  }
}
