package io.escrowmq.broker.history;

import java.util.List;
import java.util.Map;

/**
 * A broker's metrics and findings of the last seven days. Times are in milliseconds since the
 * epoch. Blocking and thread-safe.
 */
public interface MetricHistory {

  /**
   * Returns the recorded intervals that overlap a range, oldest first. No interval covers a time at
   * which the broker was down. Two intervals may overlap, but never count the same sample.
   */
  List<SeriesInterval> series(SeriesName name, long fromMs, long toMs);

  /** Returns the findings that were present at some time in a range. */
  List<FindingEpisode> findings(long fromMs, long toMs);

  /**
   * Adds a sample. Only the server's sampler calls this method.
   *
   * @param atMs a time within the sampled period
   * @param observedMs the length of the sampled period, above 0
   * @param values the active series; every other series counts as zero
   */
  void record(long atMs, long observedMs, Map<SeriesName, SeriesValues> values);

  /**
   * Continues or starts an episode for each present finding, and ends all other episodes. Only the
   * server's sampler calls this method.
   */
  void recordFindings(long atMs, List<ObservedFinding> present);
}
