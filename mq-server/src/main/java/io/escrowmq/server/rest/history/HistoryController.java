package io.escrowmq.server.rest.history;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.history.SeriesInterval;
import io.escrowmq.broker.history.SeriesName;
import io.escrowmq.broker.history.SeriesValues;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.TimeParameters;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The metrics and findings of the last seven days. Without {@code broker}, a response covers all
 * brokers.
 */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/history")
final class HistoryController {

  private static final long DEFAULT_RANGE_MS = Duration.ofDays(1).toMillis();

  private final BrokerResolver brokers;
  private final TimeSource time;
  private final boolean enabled;

  HistoryController(BrokerResolver brokers, TimeSource time, EscrowSettings settings) {
    this.brokers = brokers;
    this.time = time;
    this.enabled = settings.history().enabled();
  }

  /**
   * The range and resolution of a series.
   *
   * @param from the start time; a day before the end if absent
   * @param to the end time, exclusive; now if absent
   * @param stepMinutes the length of a point: 1, 5, 15, 60, 360 or 1440. If absent, the shortest
   *     that gives at most 400 points. A longer step is used if the range is stored at a lower
   *     resolution
   */
  record SeriesQuery(@Nullable String from, @Nullable String to, @Nullable Integer stepMinutes) {}

  /**
   * The filter for past findings.
   *
   * @param from the start time; a day before the end if absent
   * @param to the end time, exclusive; now if absent
   * @param subject the exact name of a group, topic or other subject
   */
  record PastFindingQuery(@Nullable String from, @Nullable String to, @Nullable String subject) {}

  private record Range(long fromMs, long toMs) {}

  /** Returns the total rates, lag and dead letters, and the acknowledgement latency. */
  @GetMapping
  @MergedBy(HistoryMerges.SeriesMerge.class)
  HistorySeries totals(SeriesQuery query) {
    return series(SeriesName.BROKER, query, () -> {});
  }

  /** Returns a topic's rates and dead letters, and the highest lag among its groups. */
  @GetMapping("/topics/{name}")
  @MergedBy(HistoryMerges.SeriesMerge.class)
  HistorySeries topic(@PathVariable String name, SeriesQuery query) {
    return series(SeriesName.topic(name), query, () -> brokers.topic(name));
  }

  /** Returns a consumer group's rates, lag and dead letters. */
  @GetMapping("/groups/{name}")
  @MergedBy(HistoryMerges.SeriesMerge.class)
  HistorySeries group(@PathVariable String name, SeriesQuery query) {
    return series(SeriesName.group(name), query, () -> brokers.requireGroup(name));
  }

  /** Lists the findings that were present in a range, newest first. */
  @GetMapping("/findings")
  @MergedBy(HistoryMerges.FindingsMerge.class)
  PastFindings findings(PastFindingQuery query) {
    Range range = range(query.from(), query.to());
    String broker = brokers.current().identity().name();
    return PastFindings.of(
        history().findings(range.fromMs(), range.toMs()).stream()
            .filter(it -> query.subject() == null || it.finding().subject().equals(query.subject()))
            .map(it -> PastFindings.PastFinding.of(it, broker)),
        List.of());
  }

  private HistorySeries series(SeriesName name, SeriesQuery query, Runnable requireExists) {
    Range range = range(query.from(), query.to());
    List<SeriesInterval> intervals = history().series(name, range.fromMs(), range.toMs());
    // A deleted topic or group keeps its history, but a misspelt name must not look idle.
    if (intervals.stream().allMatch(it -> it.values().equals(SeriesValues.ZERO))) {
      requireExists.run();
    }
    return HistorySeries.of(intervals, range.fromMs(), range.toMs(), query.stepMinutes());
  }

  private Range range(@Nullable String from, @Nullable String to) {
    long nowMs = time.nowMs();
    long toMs = Math.min(nowMs, TimeParameters.endMs(time, from, to, nowMs));
    long fromMs = TimeParameters.ms(time, "from", from, toMs - DEFAULT_RANGE_MS);
    if (fromMs >= toMs) {
      throw ApiException.invalid(
          "'from' (%s) is not before the end of the range (%s)"
              .formatted(Instant.ofEpochMilli(fromMs), Instant.ofEpochMilli(toMs)),
          "Give a start time in the past, before 'to'.");
    }
    return new Range(fromMs, toMs);
  }

  private MetricHistory history() {
    if (!enabled) {
      throw ApiException.conflict(
          "HISTORY_DISABLED",
          "This server records no history",
          "Set escrowmq.history.enabled=true, and restart the server.");
    }
    return BrokerAdmin.of(brokers.current()).history();
  }
}
