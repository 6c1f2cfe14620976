package io.escrowmq.server.rest.jobs;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The version and the delivery epochs that every broker must store when an SQL job changes. The
 * server that coordinates the change chooses them from the brokers' previews.
 *
 * @param number the job's version; 0 if there is only one broker, which then chooses the version
 * @param deliveryEpochs for each table that the job delivers to a destination, the number within
 *     which the destination deduplicates messages; empty if there is only one broker
 */
record AgreedJobVersion(long number, List<Long> deliveryEpochs) {

  /** Parses the parameters of a request between servers; commas separate the epochs. */
  static AgreedJobVersion parse(long number, @Nullable String epochs) {
    try {
      return new AgreedJobVersion(
          number,
          epochs == null || epochs.isEmpty()
              ? List.of()
              : Arrays.stream(epochs.split(",", -1)).map(Long::valueOf).toList());
    } catch (NumberFormatException _) {
      throw invalidEpochs();
    }
  }

  /** Returns the plan with the agreed epochs, if there are any. */
  JobPlan applyTo(JobPlan plan) {
    if (deliveryEpochs.isEmpty()) {
      return plan;
    }
    if (deliveryEpochs.size() != plan.deliveries().size()) {
      throw invalidEpochs();
    }
    return plan.withDeliveryEpochs(deliveryEpochs);
  }

  private static RuntimeException invalidEpochs() {
    return ApiException.invalid(
        "'epochs' must have one number for each delivered table",
        "Omit 'epochs', which is for requests between servers.");
  }
}
