package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Draft;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Messages that are sent by one call.
 *
 * @param batches messages of one queue each, which are stored together or not at all
 * @param single messages that the server takes one by one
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
