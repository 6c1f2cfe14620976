package io.escrowmq.streams.internal;

import io.escrowmq.stream.coordinator.LateEvents;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The topics to which a topology sends. Not thread-safe. */
public final class OutputTopics {

  private final String lateTopic;
  private final Set<String> all = new LinkedHashSet<>();
  private boolean lateTopicIsNamed;
  private boolean lateTopicIsDefault;

  public OutputTopics(String application) {
    this.lateTopic = LateEvents.topicOf(application);
  }

  /** Adds a topic that a step names, and returns the topic. */
  public String add(String topic) {
    all.add(topic);
    lateTopicIsNamed |= topic.equals(lateTopic);
    return topic;
  }

  /** Adds the topic for the late events of a step that names none, and returns the topic. */
  public String addLate() {
    all.add(lateTopic);
    lateTopicIsDefault = true;
    return lateTopic;
  }

  /** Returns the topics. Throws if late events would be mixed with the messages of another step. */
  public List<String> list() {
    if (lateTopicIsNamed && lateTopicIsDefault) {
      throw new IllegalArgumentException(
          ("a step sends to the topic %s, which also receives the late events of the steps"
                  + " without late(topic); name a topic for late events in each of these steps")
              .formatted(lateTopic));
    }
    return List.copyOf(all);
  }
}
