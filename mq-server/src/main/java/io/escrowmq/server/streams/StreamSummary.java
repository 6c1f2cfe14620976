package io.escrowmq.server.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A stream application in figures.
 *
 * @param name also that of its consumer group
 * @param instances those that are connected
 * @param lag events that wait: in its inputs, and on their way to the partition of their key
 * @param lagMs for how long the oldest of them has waited; absent if none does
 * @param retentionUsedPercent the most that a waiting event has used of the time for which it is
 *     kept
 * @param watermarkAgeMs how far event time is behind the clock: in the slowest input queue where
 *     events wait, else in the one that is furthest; absent if no event has given it a time
 * @param events taken by its tasks since the first start, once by each task that they pass
 * @param late events that came after their window had closed
 * @param failed events that were skipped, or became dead letters
 * @param brokers those that have a part of it
 * @param homes the brokers that have to have a part of it
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StreamSummary(
    String name,
    StreamState state,
    List<String> instances,
    long parkedTasks,
    long lag,
    @Nullable Long lagMs,
    long retentionUsedPercent,
    @Nullable Long watermarkAgeMs,
    long events,
    long late,
    long failed,
    long stateRows,
    long stateBytes,
    List<String> brokers,
    List<String> homes) {

  /**
   * The parts of several brokers, added up.
   *
   * @param answered the brokers that were asked and have answered, be it that they do not know it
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
        parts.stream().mapToLong(StreamSummary::retentionUsedPercent).max().orElse(0),
        watermarkAgeMs(parts.stream().map(it -> new Clock(it.lag > 0, it.watermarkAgeMs)).toList()),
        sum(parts, StreamSummary::events),
        sum(parts, StreamSummary::late),
        sum(parts, StreamSummary::failed),
        sum(parts, StreamSummary::stateRows),
        sum(parts, StreamSummary::stateBytes),
        brokers,
        homes);
  }

  private static long sum(List<StreamSummary> parts, ToLongFunction<StreamSummary> figure) {
    return parts.stream().mapToLong(figure).sum();
  }

  /** The event time of a queue, or of all queues of a broker. */
  record Clock(boolean eventsWait, @Nullable Long ageMs) {}

  /** A queue that is read to its end holds no window open for long, however old its time is. */
  static @Nullable Long watermarkAgeMs(List<Clock> clocks) {
    return clocks.stream()
        .filter(Clock::eventsWait)
        .map(Clock::ageMs)
        .filter(Objects::nonNull)
        .max(Long::compare)
        .or(() -> clocks.stream().map(Clock::ageMs).filter(Objects::nonNull).min(Long::compare))
        .orElse(null);
  }
}
