package io.escrowmq.job.protocol;

import java.util.List;

/**
 * The effect of a script on the state of its previous version.
 *
 * @param conflicts describes each step that cannot continue with its state
 * @param emptySteps the new steps whose results depend on earlier events, once for each pair of
 *     input and output
 * @param loadedTopics the topics of the tables that new or changed joins read from the oldest
 *     message
 * @param versionedTopics the topics of the tables of all temporal joins
 * @param replacedJoins the removed joins with tables whose work a new join may take over
 * @param partialOperands the added aggregates, which are NULL in existing groups, on which a filter
 *     or another value depends
 */
public record PlannedChange(
    List<String> conflicts,
    List<EmptyStep> emptySteps,
    List<String> loadedTopics,
    List<String> versionedTopics,
    List<String> replacedJoins,
    List<String> partialOperands) {
  /** A step without state, through which the rows of an input topic reach an output topic. */
  public record EmptyStep(String name, String input, String output) {}
}
