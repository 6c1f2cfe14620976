package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverMessageDraft;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The messages of one send call, grouped into requests.
 *
 * @param batches one atomic batch for each queue
 * @param single messages that must be sent individually
 */
record SendPlan(List<List<DriverMessageDraft>> batches, List<DriverMessageDraft> single) {

  static SendPlan of(List<DriverMessageDraft> messages) {
    Map<String, List<DriverMessageDraft>> byTopic = new LinkedHashMap<>();
    List<DriverMessageDraft> single = new ArrayList<>();
    for (DriverMessageDraft each : messages) {
      if (messages.size() > 1 && each.fitsInBatch()) {
        byTopic.computeIfAbsent(each.topic(), topic -> new ArrayList<>()).add(each);
      } else {
        single.add(each);
      }
    }
    return new SendPlan(List.copyOf(byTopic.values()), List.copyOf(single));
  }
}
