package io.escrowmq.spi.protocol.jobs;

import io.escrowmq.spi.storage.Internal;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The summary of a compiled SQL script. The planner process derives it, so that the server need not
 * parse SQL.
 *
 * @param inputs the topics that the queries read; empty if the script has no queries and only
 *     delivers topics to destinations
 * @param outputs the topics that the queries write
 * @param stateSignatures for each state store, a description of its format; a new script can reuse
 *     the state only if this text is unchanged
 */
@Internal
public record JobPlan(
    List<String> inputs,
    List<String> outputs,
    List<JobDelivery> deliveries,
    Map<String, String> stateSignatures) {
  public JobPlan {
    inputs = List.copyOf(inputs);
    outputs = List.copyOf(outputs);
    deliveries = List.copyOf(deliveries);
    stateSignatures = Collections.unmodifiableMap(new TreeMap<>(stateSignatures));
  }

  /** Returns the topics that the queries and the deliveries read. */
  public List<String> topicsRead() {
    return Stream.concat(inputs.stream(), deliveries.stream().map(JobDelivery::topic))
        .distinct()
        .toList();
  }

  /** Returns the topics that the queries and the HTTP functions write. */
  public List<String> topicsWritten() {
    return Stream.concat(outputs.stream(), deliveries.stream().map(JobDelivery::answers))
        .filter(topic -> !topic.isEmpty())
        .distinct()
        .toList();
  }

  /** Returns the consumer groups of a job with this plan. */
  public List<String> groups(String job) {
    return Stream.concat(
            inputs.isEmpty() ? Stream.empty() : Stream.of(job),
            deliveries.stream().map(it -> it.group(job)))
        .toList();
  }

  /** Returns the epoch of each delivery. */
  public List<Long> deliveryEpochs() {
    return deliveries.stream().map(JobDelivery::epoch).toList();
  }

  /** Returns a copy with another epoch for each delivery. */
  public JobPlan withDeliveryEpochs(List<Long> epochs) {
    return withDeliveries(
        IntStream.range(0, deliveries.size())
            .mapToObj(i -> deliveries.get(i).withEpoch(epochs.get(i)))
            .toList());
  }

  /** Returns a copy with other deliveries. */
  public JobPlan withDeliveries(List<JobDelivery> changed) {
    return new JobPlan(inputs, outputs, changed, stateSignatures);
  }
}
