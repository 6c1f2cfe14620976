package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Draft;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The messages of one send call, grouped into requests.
 * @param batches one atomic batch for each queue
 * @param single messages that must be sent individually
 */
record Parcel(List<List<Draft>> batches, List<Outgoing> single) {

  static Parcel of(List<Outgoing> messages) {
    Map<String, List<Draft>> byTopic = new LinkedHashMap<>();
    List<Outgoing> single = new ArrayList<>();
    for (Outgoing each : messages) {
      if (messages.size() > 1 && each.fitsInBatch()) {
        byTopic
            .computeIfAbsent(each.message().topic(), topic -> new ArrayList<>())
            .add(each.message());
      } else {
        single.add(each);
      }
    }
    return new Parcel(List.copyOf(byTopic.values()), List.copyOf(single));
  }
}
