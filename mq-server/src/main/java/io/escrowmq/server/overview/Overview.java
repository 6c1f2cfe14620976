package io.escrowmq.server.overview;

import java.util.List;

/**
 * Whether all is well, and if not, what to do.
 *
 * @param well false if somebody has to do something
 * @param findings the urgent ones first
 */
public record Overview(boolean well, List<Finding> findings, Counts counts) {

  /**
   * How much there is of what people have to see to.
   *
   * @param transactions parked ones, and decisions that wait for a second operator
   * @param groups that are behind for a reason
   * @param deadLetters dead letters of all groups that nobody sent again
   * @param streams stream applications about which there is a finding
   */
  public record Counts(long transactions, long groups, long deadLetters, long streams) {}
}
