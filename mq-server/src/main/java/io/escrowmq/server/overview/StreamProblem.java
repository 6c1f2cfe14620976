package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.streams.StreamApplicationSnapshot;
import io.escrowmq.server.streams.StreamDetails;
import io.escrowmq.server.streams.StreamState;
import io.escrowmq.server.streams.StreamSummary;
import io.escrowmq.server.streams.StreamTask;
import io.escrowmq.stream.coordinator.LateEvents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A problem of a stream application on one broker.
 *
 * @param count the number of parked tasks, pending events or late events
 */
record StreamProblem(Code code, @Nullable Long count, @Nullable Long sinceMs, String text) {
  private static final Duration LATE_EVENTS_PERIOD = Duration.ofHours(1);

  /**
   * Returns all problems of the application on one broker. One problem does not hide another,
   * because their remedies differ.
   */
  static List<StreamProblem> of(StreamApplicationSnapshot snapshot, long nowMs) {
    StreamSummary it = snapshot.summary();
    String name = "Stream application " + it.name();
    if (it.state() == StreamState.HALF_RESET) {
      return List.of(
          new StreamProblem(
              Code.STREAM_HALF_RESET,
              null,
              null,
              name
                  + " is only partly reset and cannot start: wait for the reset to finish, or"
                  + " repeat it"));
    }
    List<StreamProblem> found = new ArrayList<>();
    if (it.parkedTasks() > 0) {
      StreamTask.Parked first =
          Collections.min(
              snapshot.parkedTasks().values(), Comparator.comparing(StreamTask.Parked::at));
      String text =
          "%s has %s, the first in step %s: fix the cause and resume, or skip the event"
              .formatted(name, countOf(it.parkedTasks(), "parked task"), first.step());
      found.add(
          new StreamProblem(Code.STREAM_PARKED, it.parkedTasks(), first.at().toEpochMilli(), text));
    }
    String refusal = snapshot.usage().refusal();
    if (refusal != null) {
      found.add(
          new StreamProblem(
              Code.STREAM_REFUSED, null, null, name + " had its last commit rejected: " + refusal));
    }
    addTimeProblems(name, snapshot, found);
    Long lagMs = it.lagMs();
    if (lagMs != null) {
      addLagProblems(it, nowMs - lagMs, found);
    }
    return found;
  }

  private static void addTimeProblems(
      String name, StreamApplicationSnapshot snapshot, List<StreamProblem> found) {
    long late = snapshot.lateEventsOfLast(LATE_EVENTS_PERIOD);
    if (late > 0) {
      String text =
          ("The results of %s lack late events, which are in the topic %s. Check the unit of the event times, or lengthen"
                  + " the grace period or the idle time. For a feed that is behind the clock, do not let the watermark follow the clock")
              .formatted(snapshot.name(), LateEvents.topicOf(snapshot.name()));
      found.add(new StreamProblem(Code.LATE_EVENTS, late, null, text));
    }
    StreamDetails.BrokerUsage usage = snapshot.usage();
    if (usage.stall() != null) {
      found.add(
          new StreamProblem(
              Code.STREAM_STALLED, null, null, name + " closes no windows: " + usage.stall()));
    }
  }

  private static void addLagProblems(StreamSummary it, long sinceMs, List<StreamProblem> found) {
    if (it.instances().isEmpty()) {
      found.add(ofLag(CountedText.NO_STREAM_INSTANCE, it, sinceMs));
    }
    if (it.state() == StreamState.BEHIND) {
      found.add(ofLag(CountedText.SLOW_STREAM, it, sinceMs));
    }
  }

  private static StreamProblem ofLag(CountedText text, StreamSummary it, long sinceMs) {
    return new StreamProblem(
        text.code(), it.lag(), sinceMs, text.format(it.name(), null, it.lag()));
  }
}
