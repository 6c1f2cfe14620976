package io.escrowmq.broker.pop;

import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.offsets.BrokerOffsetService;
import io.escrowmq.broker.offsets.GroupCursor;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.OffsetCommit;
import io.escrowmq.broker.offsets.PopQueueState;
import io.escrowmq.broker.offsets.RewindGuard;
import io.escrowmq.broker.offsets.StartOffsets;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.Entry;
import io.escrowmq.spi.protocol.ProgressReport.Result;
import io.escrowmq.spi.protocol.ProgressReport.Status;
import io.escrowmq.spi.protocol.ProgressReport.Step;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Takes the progress reports of consumers that keep the order by key (ADR 45). While a queue has no
 * POP state, a position is an ordinary commit. Thread-safe; blocks.
 */
public final class ReaderService {

  private final Storage storage;
  private final PopService pops;
  private final GroupCursors cursors;
  private final ReadChecks checks;
  private final StartOffsets startOffsets;
  private final RewindGuard rewindGuard;
  private final ConsumerGroups consumers;
  private final BrokerRuntime runtime;

  public ReaderService(
      Storage storage,
      PopService pops,
      GroupCursors cursors,
      ReadChecks checks,
      StartOffsets startOffsets,
      RewindGuard rewindGuard,
      ConsumerGroups consumers,
      BrokerRuntime runtime) {
    this.storage = storage;
    this.pops = pops;
    this.cursors = cursors;
    this.checks = checks;
    this.startOffsets = startOffsets;
    this.rewindGuard = rewindGuard;
    this.consumers = consumers;
    this.runtime = runtime;
  }

  public Result report(ProgressReport report) {
    return BrokerExceptions.translate(() -> {
      check(report);
      return switch (report.step()) {
        case ACQUIRE -> acquire(report);
        case CONTINUE, RELEASE -> advance(report);
        case LEASES -> settleLeases(report);
      };
    });
  }

  private void check(ProgressReport report) {
    String group = report.consumerGroup();
    QueueId queue = report.queue();
    BrokerOffsetService.check(checks.topics(), group, queue, 0);
    checks.requireNotStreamInput(group, queue.topic());
    PopLimits.check(report.reader());
    if (report.step() == Step.ACQUIRE) {
      checks.ensure(group);
    }
    if (!report.reader().reports() || report.entries().size() > ProgressReport.MAX_ENTRIES) {
      throw BrokerExceptions.invalidParameter(
          "invalid progress report with " + report.entries().size() + " entries",
          "Name the reader, and send at most " + ProgressReport.MAX_ENTRIES + " entries.");
    }
    if (queue.queue() >= checks.settleableQueues(group, queue.topic())
        && cursors.find(group, queue).isEmpty()) {
      throw BrokerExceptions.invalidParameter(
          "group %s has no position in queue %s".formatted(group, queue),
          "Fetch the route of the topic again.");
    }
  }

  /** The position is read after the acquisition, so any later reset revokes the reader. */
  private Result acquire(ProgressReport report) {
    String group = report.consumerGroup();
    PopQueue queue = pops.queueOf(group, report.queue());
    GroupCursor cursor = queue.cursor();
    checks.resizeGate().onReaderStarting(group, report.queue().topic());
    Result result =
        BrokerExceptions.await(
            queue.submit(round -> {
              cursor.pendingMove().ifPresent(round::reset);
              PopQueueState state = round.loadedOrNull();
              Status status =
                  cursor
                      .tenure()
                      .acquire(
                          report.reader().id(), report.connection(), runtime.time().steadyMs());
              if (status == Status.ACCEPTED && state != null && cursor.pendingMove().isPresent()) {
                cursor.tenure().revoke();
                status = Status.REVOKED;
              }
              return new Result(
                  status, state == null ? ProgressReport.NO_POSITION : state.cursor(), List.of());
            }));
    if (result.status() != Status.ACCEPTED || result.position() != ProgressReport.NO_POSITION) {
      return result;
    }
    long position =
        cursors
            .find(group, report.queue())
            .orElseGet(() -> startOffsets.ofPull(group, report.queue()).orElse(0));
    return new Result(Status.ACCEPTED, position, List.of());
  }

  /** A repetition waits for the request that a slow store delays, and then finds it applied. */
  private Result advance(ProgressReport report) {
    PopQueue queue = pops.queueOf(report.consumerGroup(), report.queue());
    synchronized (queue) {
      return advance(report, queue);
    }
  }

  private Result advance(ProgressReport report, PopQueue queue) {
    GroupCursor cursor = queue.cursor();
    String reader = report.reader().id();
    boolean hasState = cursor.hasPopState();
    boolean repeated = cursor.tenure().hasApplied(reader, report.sequence());
    if (repeated && report.step() == Step.RELEASE) {
      return new Result(Status.ACCEPTED, report.position(), List.of());
    }
    Optional<OffsetCommit> commit =
        cursor.tenure().admits(reader, report.connection()) && !repeated
            ? commitOf(report, cursor)
            : Optional.empty();
    List<Long> stale = List.of();
    if (hasState || !report.entries().isEmpty()) {
      stale = applyEntries(report, queue, commit);
    } else {
      commit.ifPresent(it -> cursors.commit(Map.of(cursor, it)));
    }
    boolean owns = cursor.tenure().isOwner(reader);
    cursor.tenure().onApplied(reader, report.sequence(), owns && report.step() == Step.RELEASE);
    return new Result(owns ? Status.ACCEPTED : Status.REVOKED, report.position(), stale);
  }

  private Optional<OffsetCommit> commitOf(ProgressReport report, GroupCursor cursor) {
    long end = storage.log().bounds(report.queue()).max();
    if (report.position() > end || report.entries().stream().anyMatch(it -> it.offset() >= end)) {
      // The store has gone back in time, so the reader's offsets name other messages.
      cursor.tenure().revoke();
      return Optional.empty();
    }
    return Optional.of(report.position())
        .filter(it -> it >= 0)
        .map(it -> {
          boolean foreign = rewindGuard.isForeignCommit(cursor, OffsetCommit.Kind.PROGRESS, "", it);
          return new OffsetCommit(
              OffsetCommit.Kind.PROGRESS, "", it, false, foreign, report.reader().id());
        });
  }

  /** A POP consumer names a resent dead letter by an offset of the original topic. */
  private Result settleLeases(ProgressReport report) {
    String group = report.consumerGroup();
    consumers.modes().recordActivity(group, report.queue().topic());
    Map<QueueId, List<Entry>> byQueue =
        report.entries().stream()
            .collect(
                Collectors.groupingBy(
                    it -> stored(report, it.offset()).queue(), TreeMap::new, Collectors.toList()));
    List<Long> stale = new ArrayList<>();
    byQueue.forEach((id, entries) -> {
      long shift =
          entries.getFirst().offset() - stored(report, entries.getFirst().offset()).offset();
      List<Entry> stored =
          entries.stream()
              .map(it ->
                  new Entry(
                      it.outcome(),
                      it.offset() - shift,
                      it.orderingKey(),
                      it.delayMs(),
                      it.failure()))
              .toList();
      ProgressReport part =
          new ProgressReport(
              report.connection(),
              group,
              id,
              report.reader(),
              Step.LEASES,
              report.sequence(),
              ProgressReport.NO_POSITION,
              report.rules(),
              stored);
      PopQueue queue = pops.queueOf(group, id);
      applyEntries(part, queue, Optional.empty()).forEach(it -> stale.add(it + shift));
      queue.cursor().tenure().onApplied(report.reader().id(), report.sequence(), false);
    });
    return new Result(Status.ACCEPTED, ProgressReport.NO_POSITION, stale);
  }

  private Delivery stored(ProgressReport report, long offset) {
    return ResentMessages.asStored(
        checks.topics(), report.consumerGroup(), new Delivery(report.queue(), offset, 0, 0));
  }

  /** Applies the entries, and with the last of them the position. Returns the stale offsets. */
  private List<Long> applyEntries(
      ProgressReport report, PopQueue queue, Optional<OffsetCommit> commit) {
    ReportApplier applier = new ReportApplier(report, queue, runtime.time(), pops::newLease);
    boolean done = false;
    while (!done) {
      done =
          BrokerExceptions.await(
              queue.submit(round -> applyInRound(round, queue.cursor(), report, applier, commit)));
    }
    PopLease reported = pops.newLease(0);
    applier.failed.stream()
        .map(it ->
            pops.failureListener()
                .onFailure(
                    report.consumerGroup(),
                    report.queue().topic(),
                    new Delivery(
                        report.queue(), it.offset(), reported.popTimeMs(), reported.generation()),
                    it.failure()))
        .toList()
        .forEach(it -> it.toCompletableFuture().join());
    return applier.stale;
  }

  private static boolean applyInRound(
      PopQueue.Round round,
      GroupCursor cursor,
      ProgressReport report,
      ReportApplier applier,
      Optional<OffsetCommit> commit) {
    // Loading the state can reveal a reset, which revokes the reader.
    PopQueueState loaded = round.loadedOrNull();
    boolean owns = report.step() != Step.LEASES && cursor.tenure().isOwner(report.reader().id());
    if (!owns && (loaded == null || cursor.pendingMove().isPresent())) {
      report.entries().forEach(it -> applier.stale.add(it.offset()));
      return true;
    }
    if (cursor.tenure().hasApplied(report.reader().id(), report.sequence())) {
      return true;
    }
    PopQueueState state = round.loadedOrCreated();
    noteConsumer(round, cursor, state, owns);
    boolean done = applier.apply(round, state, owns);
    if (done && owns) {
      commit.filter(cursor::acceptPosition).ifPresent(it -> state.advance(it.offset()));
    }
    return done;
  }

  private static void noteConsumer(
      PopQueue.Round round, GroupCursor cursor, PopQueueState state, boolean owns) {
    if (owns) {
      state.setPulled(state.isPulled() || !cursor.excludesMember());
      round.store().onReaderProgress();
    } else if (!state.isPulled()) {
      cursor.onPopActivity();
    }
  }
}
