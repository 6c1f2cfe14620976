package io.escrowmq.broker.streams;

import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.OffsetRange;
import io.escrowmq.broker.offsets.RangeEvidence;
import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.broker.runtime.ClockMonitor;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.TaskAssignment;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Reads events for an instance of a stream application. Event time is correct only because the
 * reads happen in this order: the frontier ({@code StoreFrontier}), the events, the clock, the
 * writers' and the tasks' progress, and the queues' end offsets. An instance that has read a queue
 * up to that end offset has therefore received every event that the tasks had sent at their
 * reported progress. Thread-safe; blocks.
 */
final class StreamEventReader {
  private static final int MAX_CURSORS =
      StreamLimits.SOURCE_TASKS + Plan.MAX_ELEMENTS * Layout.PARTITIONS;

  private final Storage storage;
  private final TimeSource time;
  private final StreamQuarantine quarantine;
  private final GroupCursors offsets;
  private final ReadChecks checks;
  private final IdGenerator ids;
  private final ClockMonitor clock;
  private final Supplier<WriterWatermarks> writerWatermarks;
  private final PositionChecker positionChecker;
  private final ApplicationRegistry registry;
  private final AppendWaiters<WaitingFetch> fetchWaiters;
  private final StoreFrontier storeFrontier;

  StreamEventReader(
      Storage storage,
      TimeSource time,
      StreamQuarantine quarantine,
      GroupCursors offsets,
      ReadChecks checks,
      IdGenerator ids,
      ClockMonitor clock,
      Supplier<WriterWatermarks> writerWatermarks,
      PositionChecker positionChecker,
      ApplicationRegistry registry,
      AppendWaiters<WaitingFetch> fetchWaiters,
      StoreFrontier storeFrontier) {
    this.storage = storage;
    this.time = time;
    this.quarantine = quarantine;
    this.offsets = offsets;
    this.checks = checks;
    this.ids = ids;
    this.clock = clock;
    this.writerWatermarks = writerWatermarks;
    this.positionChecker = positionChecker;
    this.registry = registry;
    this.fetchWaiters = fetchWaiters;
    this.storeFrontier = storeFrontier;
  }

  private record QueueEvents(PackedEvents packed, List<ReadEvents.Gap> gaps) {
    static final QueueEvents NONE = new QueueEvents(PackedEvents.NONE, List.of());
  }

  ReadEvents.Answer read(ApplicationState application, ReadEvents request) {
    List<QueueId> queues = queues(application, request.cursors());
    ReadEvents.Options options = request.options();
    List<ReadEvents.LostPosition> lost = positionChecker.lost(options.positions(), queues);
    if (lost.isEmpty()) {
      publishOffsets(application, request.cursors(), queues);
    }
    application.assign(it -> application.progress.add(request, it, time.steadyMs()));
    if (options.frontierAgeMs() == 0) {
      // Renew the frontier and wake the idle instances, because they report their progress only
      // after they have received a newer frontier.
      long _ = storeFrontier.timeMs(0);
      fetchWaiters.wake(it -> it.idle() && it.application().equals(application.name()));
    }
    if (request.waitMs() > 0 && !hasUpdates(application, request, queues)) {
      Set<QueueId> wanted = new HashSet<>();
      for (int i = 0; i < queues.size(); i++) {
        if (request.cursors().get(i).mostEvents() > 0) {
          wanted.add(queues.get(i));
        }
      }
      try (var waiter =
          fetchWaiters.register(
              new WaitingFetch(application.name(), wanted, options.frontierAgeMs() > 0))) {
        if (!hasUpdates(application, request, queues)) {
          boolean _ = waiter.await(request.waitMs());
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      var _ = registry.require(request.application(), request.id());
    }
    return answer(application, request, queues, lost);
  }

  private boolean hasUpdates(
      ApplicationState application, ReadEvents request, List<QueueId> queues) {
    for (int i = 0; i < queues.size(); i++) {
      ReadEvents.Cursor cursor = request.cursors().get(i);
      if (cursor.mostEvents() > 0
          && readableEnd(application, request, cursor, queues.get(i)) != cursor.from()) {
        return true;
      }
    }
    return application.withAssignment(TaskAssignment::revision) != request.revision();
  }

  /**
   * Returns the offset up to which a cursor may read. A topology that asks for frontiers merges its
   * queues by arrival, which keeps a key's order across a resize. Any other topology reads each
   * queue independently, and therefore waits like an ordered group.
   */
  private long readableEnd(
      ApplicationState application, ReadEvents request, ReadEvents.Cursor cursor, QueueId queue) {
    if (quarantine.isStopped(application.name(), queue, cursor.from())) {
      return cursor.from();
    }
    long end = bounds(application, queue).max();
    if (cursor.handedOver()
        || end <= cursor.from()
        || request.options().frontierAgeMs() != ReadEvents.Options.NO_FRONTIER) {
      return end;
    }
    long limit = checks.resizeGate().limit(application.name(), queue, cursor.from());
    return Math.clamp(limit, cursor.from(), end);
  }

  /** Resolves the cursors to queues, and rejects those that the application may not read. */
  private List<QueueId> queues(ApplicationState application, List<ReadEvents.Cursor> cursors) {
    if (cursors.size() > MAX_CURSORS) {
      throw new StreamRejectedException(
          "a request may read at most " + MAX_CURSORS + " queues", "Request fewer queues.");
    }
    checks.throttle().admit(application.name(), checks.groups());
    Map<String, String> steps = new HashMap<>();
    Map<String, String> inputs = new HashMap<>();
    List<QueueId> queues = new ArrayList<>(cursors.size());
    for (ReadEvents.Cursor cursor : cursors) {
      String topic =
          (cursor.handedOver() ? steps : inputs)
              .computeIfAbsent(cursor.name(), _ -> topic(application.row(), cursor));
      QueueId queue = new QueueId(topic, cursor.queue());
      application.openingEnds.onFetch(queue, cursor.from());
      queues.add(queue);
    }
    return queues;
  }

  private void publishOffsets(
      ApplicationState application, List<ReadEvents.Cursor> cursors, List<QueueId> queues) {
    if (application.hasOnlyEarlierOwners()) {
      return;
    }
    for (int i = 0; i < queues.size(); i++) {
      long committed = cursors.get(i).committed();
      if (committed > 0 && committed <= bounds(application, queues.get(i)).max()) {
        application.publishOffset(queues.get(i), committed, offsets);
      }
    }
  }

  private String topic(ApplicationRow row, ReadEvents.Cursor cursor) {
    String name = cursor.name();
    if (!(cursor.handedOver() ? row.plan().handOvers() : row.plan().inputs()).contains(name)) {
      throw new StreamRejectedException(
          "the most recently started topology of application %s does not read %s"
              .formatted(row.name(), name),
          "Stop the instances that run a different topology.");
    }
    if (cursor.handedOver()) {
      return row.handOverTopic(name);
    }
    checks.requireConsumable(row.name(), name);
    checks.topics().configured(name).ifPresent(_ -> checks.readable(name));
    return name;
  }

  private ReadEvents.Answer answer(
      ApplicationState application,
      ReadEvents request,
      List<QueueId> queues,
      List<ReadEvents.LostPosition> lost) {
    int ageMs = request.options().frontierAgeMs();
    // Without new input, a frontier from before the wait is recent enough. A request that demands
    // an age of 0 has already renewed the frontier before waiting.
    OptionalLong frontierMs =
        ageMs == ReadEvents.Options.NO_FRONTIER
            ? OptionalLong.empty()
            : OptionalLong.of(
                storeFrontier.timeMs(
                    hasNewInput(application, request, queues)
                        ? 0
                        : Math.max(ageMs, request.waitMs() + 1)));
    List<QueueEvents> events = events(application, request, queues);
    long revision = registry.refresh(application);
    long nowMs = time.nowMs();
    Optional<WriterWatermarks> upstream =
        request.withTasks() ? Optional.of(writerWatermarks.get()) : Optional.empty();
    List<ReadEvents.Writer> writers = upstream.map(it -> it.of(application)).orElse(List.of());
    List<ReadEvents.Standing> tasks = request.withTasks() ? taskProgress(application) : List.of();
    List<ReadEvents.Page> pages = new ArrayList<>(queues.size());
    for (int i = 0; i < queues.size(); i++) {
      QueueBounds bounds = bounds(application, queues.get(i));
      pages.add(
          new ReadEvents.Page(
              bounds.min(), bounds.max(), events.get(i).packed(), events.get(i).gaps()));
    }
    return new ReadEvents.Answer(
        nowMs,
        clock.servingSinceMs(),
        revision,
        pages,
        tasks,
        frontierMs.orElse(nowMs),
        writers,
        0,
        positionChecker.incarnation(),
        lost,
        upstream.map(it -> it.pastDelaysOf(application)).orElse(List.of()));
  }

  private boolean hasNewInput(
      ApplicationState application, ReadEvents request, List<QueueId> queues) {
    return IntStream.range(0, queues.size())
        .anyMatch(i ->
            !request.cursors().get(i).handedOver()
                && hasEvents(application, request.cursors().get(i), queues.get(i)));
  }

  private boolean hasEvents(ApplicationState application, ReadEvents.Cursor cursor, QueueId queue) {
    return cursor.mostEvents() > 0 && bounds(application, queue).max() > cursor.from();
  }

  private QueueBounds bounds(ApplicationState application, QueueId queue) {
    return application.openingEnds.limit(queue, storage.log().bounds(queue));
  }

  private List<QueueEvents> events(
      ApplicationState application, ReadEvents request, List<QueueId> queues) {
    List<QueueEvents> events =
        new ArrayList<>(Collections.nCopies(queues.size(), QueueEvents.NONE));
    int bytes = 0;
    int count = 0;
    // Rotate the first queue; otherwise the last queues would starve behind large messages.
    int first = queues.isEmpty() ? 0 : ids.nextRoundRobin(queues.size());
    for (int n = 0;
        n < queues.size() && bytes < ReadEvents.MAX_BYTES && count < ReadEvents.MAX_EVENTS;
        n++) {
      int i = (first + n) % queues.size();
      ReadEvents.Cursor cursor = request.cursors().get(i);
      long readable =
          cursor.mostEvents() > 0
              ? readableEnd(application, request, cursor, queues.get(i)) - cursor.from()
              : 0;
      if (readable > 0) {
        ReadLimits limits =
            new ReadLimits(
                (int)
                    Math.min(
                        readable, Math.min(cursor.mostEvents(), ReadEvents.MAX_EVENTS - count)),
                Math.clamp(cursor.mostBytes(), 1, ReadEvents.MAX_BYTES - bytes));

        events.set(i, read(application, cursor, queues.get(i), limits, request.options()));
        bytes += events.get(i).packed().sizeBytes();
        count += events.get(i).packed().count();
      }
    }
    return events;
  }

  private QueueEvents read(
      ApplicationState application,
      ReadEvents.Cursor cursor,
      QueueId queue,
      ReadLimits limits,
      ReadEvents.Options options) {
    boolean withProperties =
        !cursor.handedOver() && options.withProperties().contains(cursor.name());
    EventPacker packer = new EventPacker(queue, cursor, limits, withProperties);
    long from = packer.nextOffset();
    // A resent dead letter was checked in its input topic.
    boolean input = !cursor.handedOver() && !MessageOrigin.isRetry(queue.topic());
    PackedEvents events =
        packer.read(
            storage.log(),
            it ->
                input ? quarantine.select(application.name(), it) : EventPacker.Selection.all(it));
    if (events.count() == 0 && packer.isBlocked()) {
      quarantine.onBlocked(application.name(), queue, from);
    }
    if (!options.acceptsGaps() && !packer.gaps().isEmpty()) {
      throw new StreamRejectedException(
          "topic %s is compacted, and this release of escrowmq-streams cannot read compacted topics"
              .formatted(queue.topic()),
          "Upgrade escrowmq-streams in application " + application.name() + ".");
    }
    if (!cursor.handedOver()) {
      OffsetRange range = new OffsetRange(from, packer.nextOffset());
      offsets.of(application.name(), queue).onRead(range, RangeEvidence.Read.ALL);
      checks.recordDelivery(
          application.name(), queue.topic(), events.count(), packer.storedBytes());
    }
    return new QueueEvents(events, packer.gaps());
  }

  private List<ReadEvents.Standing> taskProgress(ApplicationState application) {
    List<ReadEvents.Standing> all = new ArrayList<>();
    for (TaskName name : application.withAssignment(TaskAssignment::tasks)) {
      TaskRow.Progress known =
          application.progress.addFrontiers(
              name,
              () ->
                  application
                      .task(name)
                      .orElseGet(() -> TaskRow.first(name, 0, time.nowMs()))
                      .progress());
      if (name.isPartition()) {
        long events = application.task(name).map(it -> it.counts().events()).orElse(0L);
        Map<String, Long> positions = Map.of(ReadEvents.Standing.EVENTS, events);
        all.add(
            new ReadEvents.Standing(
                name, new TaskRow.Progress(positions, known.watermarks(), 0), 0));
      } else {
        all.add(
            new ReadEvents.Standing(
                name, known, storage.log().bounds(new QueueId(name.topic(), name.number())).max()));
      }
    }
    return all;
  }
}
