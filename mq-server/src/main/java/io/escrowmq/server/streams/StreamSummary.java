package io.escrowmq.server.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of a stream application.
 *
 * @param name the application's name, which is also the name of its consumer group
 * @param instances the connected instances
 * @param lag the number of unprocessed events, in the input topics and in repartitioning
 * @param lagMs how long the oldest pending event has waited; absent if there is none
 * @param watermarkAgeMs how far the watermark is behind the clock; absent before the first event.
 *     The value comes from the slowest input queue that has pending events, or from the most
 *     advanced queue if none has any. While the watermark is stalled, it comes from the slowest of
 *     all queues
 * @param events the number of events processed since the first start, counted once for each task
 *     that they pass
 * @param late the number of events that arrived after their window had closed
 * @param failed the number of events that were skipped or became dead letters
 * @param brokers the brokers that store tasks of the application
 * @param homes the brokers to which the application's partitions are assigned; if one of them is
 *     missing from {@code brokers}, a reset was interrupted
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StreamSummary(
    String name,
    StreamState state,
    List<String> instances,
    long parkedTasks,
    long lag,
    @Nullable Long lagMs,
    @Nullable Long watermarkAgeMs,
    long events,
    long late,
    long failed,
    long stateRows,
    long stateBytes,
    List<String> brokers,
    List<String> homes) {

  /**
   * Combines the summaries that several brokers report for one application.
   *
   * @param answered the brokers that responded, including those that do not know the application
   */
  public static StreamSummary of(List<StreamSummary> parts, List<String> answered) {
    List<String> brokers = parts.stream().flatMap(it -> it.brokers.stream()).toList();
    List<String> homes = parts.stream().flatMap(it -> it.homes.stream()).distinct().toList();
    boolean whole = homes.stream().filter(answered::contains).allMatch(brokers::contains);
    return new StreamSummary(
        parts.getFirst().name,
        whole
            ? Collections.min(parts, Comparator.comparing(StreamSummary::state)).state
            : StreamState.HALF_RESET,
        parts.stream().flatMap(it -> it.instances.stream()).distinct().sorted().toList(),
        sum(parts, StreamSummary::parkedTasks),
        sum(parts, StreamSummary::lag),
        parts.stream()
            .map(StreamSummary::lagMs)
            .filter(Objects::nonNull)
            .max(Long::compare)
            .orElse(null),
        watermarkAgeMs(
            parts.stream()
                .map(it ->
                    new Clock(it.lag > 0 || it.state == StreamState.STALLED, it.watermarkAgeMs))
                .toList()),
        sum(parts, StreamSummary::events),
        sum(parts, StreamSummary::late),
        sum(parts, StreamSummary::failed),
        sum(parts, StreamSummary::stateRows),
        sum(parts, StreamSummary::stateBytes),
        brokers,
        homes);
  }

  private static long sum(List<StreamSummary> parts, ToLongFunction<StreamSummary> metric) {
    return parts.stream().mapToLong(metric).sum();
  }

  /** How far the watermark of one input queue, or of one broker, is behind the clock. */
  record Clock(boolean hasPendingEvents, @Nullable Long ageMs) {}

  /**
   * Returns the largest watermark age among the queues with pending events or, if there is none,
   * the smallest among all queues. A fully read queue is not counted as slow, because an idle queue
   * does not keep a window open for long.
   */
  static @Nullable Long watermarkAgeMs(List<Clock> clocks) {
    return clocks.stream()
        .filter(Clock::hasPendingEvents)
        .map(Clock::ageMs)
        .filter(Objects::nonNull)
        .max(Long::compare)
        .or(() -> clocks.stream().map(Clock::ageMs).filter(Objects::nonNull).min(Long::compare))
        .orElse(null);
  }
}
