package io.escrowmq.server.overview;

import java.util.List;

/**
 * A summary of a broker's condition, with the actions that are needed.
 *
 * @param well false if an operator must act
 * @param findings the findings, most urgent first
 */
public record Overview(boolean well, List<Finding> findings, Counts counts) {

  /**
   * The numbers of items that need an operator's attention.
   *
   * @param transactions parked transactions, plus decisions that wait for a second operator
   * @param groups groups that lag for a known cause
   * @param deadLetters dead letters of all groups that have not been resent
   * @param streams stream applications with at least one finding
   */
  public record Counts(long transactions, long groups, long deadLetters, long streams) {}
}
