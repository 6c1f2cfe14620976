package io.escrowmq.job.protocol;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response to a {@link PlannerRequest}. The planner also sends {@link Done} when it has
 * started.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
public sealed interface PlannerResponse {
  /** The request succeeded and has no result. */
  record Done() implements PlannerResponse {}

  /**
   * The request failed.
   *
   * @param line the line of the error in the script, from 1; 0 if the error has no position
   */
  record Rejected(int line, int column, String reason) implements PlannerResponse {}

  /**
   * A compiled script.
   *
   * @param unboundedState the state stores that never delete a key
   */
  record Compiled(
      JobPlan plan, List<String> unboundedState, List<String> warnings, PlannedChange change)
      implements PlannerResponse {}

  /** The new declarations of a delivery. */
  record DeliveryPlanned(String declarations) implements PlannerResponse {}

  /** The topics that a script reads. */
  record Inputs(List<String> topics) implements PlannerResponse {}

  /** Whether the sample has reached its size limit, so that messages were left out. */
  record Added(boolean full) implements PlannerResponse {}

  /** A {@code CREATE TABLE} statement. */
  record Described(String statement) implements PlannerResponse {}

  /**
   * A trial run has started.
   *
   * @param columns the column names of each output table, in order
   */
  record TrialStarted(List<String> warnings, Map<String, List<String>> columns)
      implements PlannerResponse {}

  /**
   * The new results of a trial run.
   *
   * @param full whether the run has reached the limit on results
   */
  record TrialProgress(List<TrialRow> rows, TrialStatistics statistics, boolean full)
      implements PlannerResponse {}

  /**
   * One output row of a trial run.
   *
   * @param values the text of each column, in order; text keeps decimals exact in every client
   * @param incomplete whether the row's window extends beyond the sample, so that messages may be
   *     missing from the result
   */
  record TrialRow(String table, Map<String, @Nullable String> values, boolean incomplete) {}

  /**
   * The row counts of a trial run.
   *
   * @param errors the error messages of the first failed rows
   */
  record TrialStatistics(
      long read, long filtered, long failed, long late, long waiting, List<String> errors) {}
}
