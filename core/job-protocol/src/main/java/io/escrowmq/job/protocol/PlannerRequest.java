package io.escrowmq.job.protocol;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request from the server to the planner, the child process that compiles and tries SQL scripts.
 * The planner sends one {@link PlannerResponse} for each request. A session holds a sample of
 * messages and at most one trial run.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
public sealed interface PlannerRequest {
  /**
   * Compiles the script of a job, and warns if the session's sampled messages do not match the
   * declared tables.
   *
   * @param continued the stored job whose state the script takes over; null for a new job or a
   *     reset
   */
  record Compile(long session, String job, String script, @Nullable StoredJob continued)
      implements PlannerRequest {}

  /**
   * Adds a script's declaration of a delivered table to the delivery's declarations.
   *
   * @param storedScript the script under which the delivery has run; null for a new delivery
   * @param waitingSinceMs the store time of the oldest undelivered message, or {@link
   *     Long#MAX_VALUE}
   * @param refusesConflicts whether the request fails if the change makes undelivered results
   *     ambiguous
   */
  record PlanDelivery(
      String job,
      String script,
      @Nullable String storedScript,
      JobDelivery delivery,
      long nowMs,
      long waitingSinceMs,
      boolean refusesConflicts)
      implements PlannerRequest {}

  /**
   * Checks that a destination database can store the rows of a script, and the results that have
   * waited since a time.
   */
  record CheckDatabase(
      String job,
      String script,
      JobDelivery delivery,
      JobDestination.Jdbc database,
      long waitingSinceMs)
      implements PlannerRequest {}

  /** Lists the topics that a trial run of a script reads. */
  record ListInputs(String script) implements PlannerRequest {}

  /** Adds messages to a session's sample. */
  record AddMessages(long session, List<SampledMessage> messages) implements PlannerRequest {}

  /** Derives a {@code CREATE TABLE} statement from a session's sample. */
  record Describe(long session, String topic) implements PlannerRequest {}

  /** Runs a script on the {@code last} newest messages of each topic in the sample. */
  record StartTrial(long session, String script, int last) implements PlannerRequest {}

  /**
   * Passes the messages that were added since the last request to the trial run, and returns the
   * new results.
   */
  record AdvanceTrial(long session, long nowMs, boolean finish) implements PlannerRequest {}

  /** Releases a session's memory. */
  record CloseSession(long session) implements PlannerRequest {}
}
