package io.escrowmq.broker.streams;

import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.sending.DelayHistoryTable;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.DelayHistory;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskAssignment;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Determines the event-time progress of the applications that write another application's inputs,
 * so that the reading application does not mistake a writer's outage for an idle input. Delayed
 * outboxes and links count as writers too. Uses only stored progress, so stopped applications are
 * covered too. Each request uses a new object of this class. Blocks.
 */
final class WriterWatermarks {
  /**
   * How long a running application may hold back its readers' watermarks, for example during a
   * grace period, before the readers are told that this application is the cause of their delay.
   */
  private static final long MAX_SILENT_HOLD_MS = Duration.ofDays(1).toMillis();

  private final BrokerSettings settings;
  private final TimeSource time;
  private final GroupCursors cursors;
  private final ApplicationRegistry registry;
  private final InputQueues queues;
  private final DelayHistoryTable delays;
  private final List<ApplicationState> applications;
  private final long nowMs;
  private final Map<String, Bound> bounds = new HashMap<>();

  /**
   * The earliest event time of the results that an application has yet to send.
   *
   * @param stopped the application that causes the bound, if it is stopped, parked or far behind;
   *     otherwise empty
   */
  private record Bound(long timeMs, String stopped) {
    Bound min(Bound other) {
      return other.timeMs < timeMs ? other : this;
    }
  }

  WriterWatermarks(
      BrokerSettings settings,
      TimeSource time,
      GroupCursors cursors,
      InputQueues queues,
      ApplicationRegistry registry,
      DelayHistoryTable delays) {
    this.delays = delays;
    this.settings = settings;
    this.time = time;
    this.cursors = cursors;
    this.registry = registry;
    this.queues = queues;
    this.applications = registry.all();
    this.nowMs = time.nowMs();
  }

  /**
   * Returns one entry for each input of the reader that another application or a delayed sender
   * writes.
   */
  List<ReadEvents.Writer> of(ApplicationState reader) {
    List<ReadEvents.Writer> writers = new ArrayList<>();
    for (String topic : reader.row().plan().inputs()) {
      // Writers that consume this reader's output, directly or indirectly, are ignored, because
      // applications in a cycle would wait for each other forever.
      Optional<ReadEvents.Writer> application =
          applications.stream()
              .filter(it ->
                  it.row().plan().outputs().contains(topic)
                      && !it.row().resetting()
                      && !feeds(reader, it, new HashSet<>()))
              .map(this::boundOf)
              .reduce(Bound::min)
              .map(it ->
                  new ReadEvents.Writer(topic, it.stopped(), gated(reader, topic, it.timeMs())));
      Optional<ReadEvents.Writer> sender =
          delays
              .currentDelayOf(topic)
              .map(it -> new ReadEvents.Writer(topic, it.sender(), it.completeMs()));
      Stream.concat(application.stream(), sender.stream())
          .min(Comparator.comparingLong(ReadEvents.Writer::watermarkMs))
          .ifPresent(writers::add);
    }
    return writers;
  }

  /** Returns the past delays of the reader's inputs. */
  List<DelayHistory> pastDelaysOf(ApplicationState reader) {
    return reader.row().plan().inputs().stream().flatMap(it -> delays.find(it).stream()).toList();
  }

  /** Returns the earliest time of the delayed messages that the writer has yet to read. */
  private long delayedMs(ApplicationState writer) {
    long lowestMs = Long.MAX_VALUE;
    for (DelayHistory history : pastDelaysOf(writer)) {
      for (QueueId queue : queues.of(history.topic())) {
        long position = progress(writer, queue).position(TaskRow.SOURCE);
        Optional<DelayHistory.Delay> delay = history.at(queues.estimatedStoreMs(queue, position));
        lowestMs = Math.min(lowestMs, delay.map(DelayHistory.Delay::oldestMs).orElse(lowestMs));
      }
    }
    return lowestMs;
  }

  private boolean feeds(ApplicationState from, ApplicationState to, Set<String> visited) {
    return from.equals(to)
        || (visited.add(from.name())
            && applications.stream()
                .anyMatch(next ->
                    !Collections.disjoint(from.row().plan().outputs(), next.row().plan().inputs())
                        && feeds(next, to, visited)));
  }

  private long gated(ApplicationState reader, String topic, long watermarkMs) {
    List<QueueId> all = queues.of(topic);
    return reader
        .writerGate(topic)
        .update(
            watermarkMs,
            all.stream().mapToLong(it -> queues.bounds(it).max()).toArray(),
            all.stream()
                .mapToLong(it ->
                    Math.max(
                        queues.bounds(it).min(), progress(reader, it).position(TaskRow.SOURCE)))
                .toArray(),
            time.steadyMs());
  }

  private static TaskRow.Progress progress(ApplicationState application, QueueId queue) {
    TaskName name = new TaskName(queue.topic(), queue.queue());
    return application.task(name).orElseGet(() -> TaskRow.first(name, 0, 0)).progress();
  }

  /**
   * Returns the earliest event time of the results that the writer has yet to send. The stages
   * (upstream writers, unread input, repartition queues, pending results) are examined in the order
   * in which events pass through them, so that an event that moves on meanwhile is seen at its next
   * stage.
   */
  private Bound boundOf(ApplicationState writer) {
    Bound known = bounds.get(writer.name());
    if (known != null) {
      return known;
    }
    Bound bound = new Bound(nowMs, "");
    bounds.put(writer.name(), bound); // ends the recursion if a plan change creates a cycle
    for (ReadEvents.Writer upstream : of(writer)) {
      bound = bound.min(new Bound(upstream.watermarkMs(), upstream.application()));
    }
    long inputMs = Math.min(delayedMs(writer), unreadMs(writer));
    long ownMs = Math.min(inputMs, Math.min(handedOverMs(writer), pendingMs(writer)));
    if (ownMs < bound.timeMs()) {
      bound =
          new Bound(
              ownMs, isStopped(writer) || nowMs - ownMs > MAX_SILENT_HOLD_MS ? writer.name() : "");
    }
    bounds.put(writer.name(), bound);
    return bound;
  }

  private long unreadMs(ApplicationState writer) {
    long lowestMs = Long.MAX_VALUE;
    for (String topic : writer.row().plan().inputs()) {
      for (QueueId queue : MessageOrigin.isRetry(topic) ? List.<QueueId>of() : queues.of(topic)) {
        TaskRow.Progress progress = progress(writer, queue);
        long position = progress.position(TaskRow.SOURCE);
        if (queues.bounds(queue).sizeFrom(position) > 0) {
          Long watermarkMs = progress.watermarks().get(TaskRow.SOURCE);
          lowestMs =
              Math.min(
                  lowestMs,
                  watermarkMs != null
                      ? watermarkMs
                      : queues.firstTimeMs(queue, position, Message::bornTimeMs));
        }
      }
    }
    return lowestMs;
  }

  private long handedOverMs(ApplicationState writer) {
    ApplicationRow row = writer.row();
    long lowestMs = Long.MAX_VALUE;
    Map<QueueId, Long> offsets = cursors.all(row.name());
    for (String step : row.plan().handOvers()) {
      for (int partition = 0; partition < row.layout().partitions(); partition++) {
        QueueId queue = new QueueId(row.handOverTopic(step), partition);
        long position =
            Math.max(
                offsets.getOrDefault(queue, 0L),
                writer
                    .task(TaskName.partition(partition))
                    .map(it -> it.progress().position(TaskRow.input(step, settings.name())))
                    .orElse(0L));
        lowestMs = Math.min(lowestMs, queues.firstTimeMs(queue, position, Message::bornTimeMs));
      }
    }
    return lowestMs;
  }

  private static long pendingMs(ApplicationState writer) {
    return writer.tasks().stream()
        .mapToLong(it -> it.progress().watermarks().getOrDefault(TaskRow.PENDING, Long.MAX_VALUE))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private boolean isStopped(ApplicationState writer) {
    registry.expireMembers(writer);
    return writer.withAssignment(TaskAssignment::members).isEmpty()
        || writer.tasks().stream().anyMatch(it -> it.stop().isPresent());
  }
}
