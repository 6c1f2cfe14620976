package io.escrowmq.server.jobs;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A job with its state.
 *
 * @param error the cause of the state and the remedy; absent if there is no problem
 * @param owner empty without authentication
 * @param lag the number of events that the queries have not processed
 * @param failed the number of rows that the queries have skipped or turned into dead letters
 * @param late the number of rows that went to the topic of late rows
 * @param unmatched the number of events for which a temporal join or a lookup join found no row
 * @param deadLetters the number of dead letters that have not been resent
 * @param missingTopics the topics that the job reads and that do not exist
 * @param defects the causes for which the running job can give wrong results, and would be refused
 *     as a new job
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record JobStatus(
    String name,
    JobState state,
    @Nullable String error,
    long version,
    String owner,
    Instant appliedAt,
    String from,
    String script,
    List<String> inputs,
    List<String> outputs,
    long lag,
    long failed,
    long late,
    long unmatched,
    long deadLetters,
    List<String> missingTopics,
    List<String> defects,
    List<DeliveryStatus> deliveries) {

  static final String HALF_APPLIED_ERROR =
      "the last change is in progress or was interrupted; if this state persists, repeat the change";

  /**
   * The delivery of one table.
   *
   * @param group the consumer group, which also has the dead letters
   * @param lag the number of messages that have not been delivered
   * @param error why messages are waiting
   * @param errorSince when the outage began; absent if the error needs an operator in any case
   * @param lastRejection the last message since the job's start that was skipped or became a dead
   *     letter, and the cause
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record DeliveryStatus(
      String table,
      String topic,
      String destination,
      String group,
      long lag,
      @Nullable String error,
      @Nullable Instant errorSince,
      @Nullable String lastRejection) {
    DeliveryStatus plus(DeliveryStatus other) {
      DeliveryStatus worse = error == null ? other : this;
      return new DeliveryStatus(
          table,
          topic,
          destination,
          group,
          lag + other.lag,
          worse.error,
          worse.errorSince,
          lastRejection == null ? other.lastRejection : lastRejection);
    }
  }

  /**
   * Combines the statuses that several brokers have for one job.
   *
   * @param brokers the number of brokers that have responded
   */
  public static JobStatus merge(List<JobStatus> parts, int brokers) {
    JobStatus newest = Collections.max(parts, Comparator.comparingLong(JobStatus::version));
    JobStatus worst = Collections.min(parts, Comparator.comparing(JobStatus::state));
    boolean consistent =
        parts.size() == brokers
            && parts.stream()
                .allMatch(it ->
                    it.version == newest.version
                        && it.script.equals(newest.script)
                        && (it.state == JobState.STOPPED) == (newest.state == JobState.STOPPED));
    Map<String, DeliveryStatus> deliveries = new LinkedHashMap<>();
    parts.forEach(part ->
        part.deliveries.forEach(it -> deliveries.merge(it.table(), it, DeliveryStatus::plus)));
    return new JobStatus(
        newest.name,
        consistent ? worst.state : JobState.HALF_APPLIED,
        consistent ? worst.error : HALF_APPLIED_ERROR,
        newest.version,
        newest.owner,
        newest.appliedAt,
        newest.from,
        newest.script,
        newest.inputs,
        newest.outputs,
        parts.stream().mapToLong(JobStatus::lag).sum(),
        parts.stream().mapToLong(JobStatus::failed).sum(),
        parts.stream().mapToLong(JobStatus::late).sum(),
        parts.stream().mapToLong(JobStatus::unmatched).sum(),
        parts.stream().mapToLong(JobStatus::deadLetters).sum(),
        newest.missingTopics.stream()
            .filter(topic -> parts.stream().allMatch(it -> it.missingTopics.contains(topic)))
            .toList(),
        parts.stream().flatMap(it -> it.defects.stream()).distinct().toList(),
        List.copyOf(deliveries.values()));
  }
}
