package io.escrowmq.broker.history;

/**
 * A period in which a finding was present. Times are in milliseconds since the epoch.
 *
 * @param finding the observation with the highest count, of the urgent ones if there are any
 * @param active whether the latest inspection reported the finding
 */
public record FindingEpisode(
    ObservedFinding finding, long firstSeenMs, long lastSeenMs, boolean active) {}
