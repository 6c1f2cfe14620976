package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.incarnations.StoreIds;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest.Action;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse.Status;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Issues and stores the checkpoints of consumers' databases. Thread-safe; blocks. */
public final class CheckpointService {

  private static final Logger LOG = LoggerFactory.getLogger(CheckpointService.class);
  private static final int MAX_DATABASES_PER_GROUP = 10_000;
  private static final int MAX_NAME_LENGTH = 255;
  private static final int MAX_MEMBER_LENGTH = 64;

  private final Storage storage;
  private final TimeSource time;
  private final IdGenerator ids;
  private final ReadChecks checks;
  private final RecoveryLog recovery;
  private final ReplayTracker replays;
  private final QuarantineService holds;
  private final GroupRewinder rewinder;
  private final RebuildService rebuilds;
  private final boolean disposable;

  /** The databases of each group. A group's map is also the lock of its requests. */
  private final Map<String, Map<Bytes, CheckpointStateMachine>> groups = new ConcurrentHashMap<>();

  public CheckpointService(
      Storage storage,
      TimeSource time,
      IdGenerator ids,
      ReadChecks checks,
      RecoveryLog recovery,
      ReplayTracker replays,
      QuarantineService holds,
      GroupRewinder rewinder,
      RebuildService rebuilds) {
    this.rebuilds = rebuilds;
    this.storage = storage;
    this.time = time;
    this.ids = ids;
    this.checks = checks;
    this.recovery = recovery;
    this.replays = replays;
    this.holds = holds;
    this.rewinder = rewinder;
    this.disposable = StoreIds.isDisposable(storage.tables());
  }

  /** See {@link io.escrowmq.spi.protocol.OffsetServices#checkpoint}. */
  public CheckpointResponse exchange(CheckpointRequest request) {
    validate(request);
    return rebuilds
        .intercept(request)
        .orElseGet(() -> disposable ? acceptUnchecked(request) : check(request));
  }

  private CheckpointResponse check(CheckpointRequest request) {
    Map<Bytes, CheckpointStateMachine> databases =
        groups.computeIfAbsent(request.group(), _ -> new HashMap<>());
    synchronized (databases) {
      Bytes key = CheckpointKeys.LAST.of(request);
      if (request.action() == Action.LEAVE
          && storage.tables().get(CheckpointKeys.TABLE, key).isEmpty()) {
        return new CheckpointResponse(Status.WAIT, 0, 0, Optional.empty(), 0);
      }
      require(
          databases.size() < MAX_DATABASES_PER_GROUP || databases.containsKey(key),
          "the group has more than " + MAX_DATABASES_PER_GROUP + " tenants",
          "Divide the tenants among several groups.");
      return exchange(request, databases.computeIfAbsent(key, _ -> load(request)));
    }
  }

  /**
   * A disposable store remembers no checkpoint. No database is then behind or a copy, so a group
   * never returns, and no message is quarantined.
   */
  private CheckpointResponse acceptUnchecked(CheckpointRequest request) {
    InboxCheckpoint last = request.checkpoint();
    boolean first = last.id() == 0 && request.action() != Action.LEAVE;
    if (first) {
      LOG.info(
          "group {}: the new database {} starts at the group's offsets, because the store is disposable",
          request.group(),
          request.database());
    }
    return new CheckpointResponse(
        Status.ACCEPTED,
        last.epoch(),
        0,
        first || request.action() == Action.WRITE
            ? Optional.of(issue(request, last.epoch(), last.sequence()))
            : Optional.empty(),
        0);
  }

  private CheckpointResponse exchange(CheckpointRequest request, CheckpointStateMachine state) {
    CheckpointStateMachine.Decision decision =
        isSecondService(request, state.row())
            ? new CheckpointStateMachine.Decision(Status.COPY, state.row())
            : state.decide(request, time.nowMs(), time.steadyMs());
    CheckpointRow row = decision.row();
    if (decision.status() == Status.ACCEPTED
        && request.checkpoint().sequence() > state.row().sequence() + 1) {
      rewinder.reportIfLost(request.group(), positionsOf(request));
    }
    if (row.epoch() != state.row().epoch()) {
      rewind(request, state.row());
    }
    if (!row.equals(state.row())) {
      store(request, row, state);
    }
    if (decision.status() == Status.COPY) {
      RecoveryId _ =
          report(RecoveryKind.COPY_REFUSED, request, request.checkpoint().id(), time.nowMs());
    }
    boolean writes = decision.status() == Status.ACCEPTED && state.needsCheckpoint(request);
    return new CheckpointResponse(
        decision.status(),
        row.epoch(),
        row.returnedAtMs(),
        writes ? Optional.of(issue(request, row.epoch(), row.sequence())) : Optional.empty(),
        0);
  }

  private void store(CheckpointRequest request, CheckpointRow row, CheckpointStateMachine state) {
    WriteBatch.Builder batch =
        WriteBatch.builder()
            .add(
                new Mutation.Put(
                    CheckpointKeys.TABLE, CheckpointKeys.LAST.of(request), row.encode()));
    boolean joins =
        row.members().contains(request.member())
            && !state.row().members().contains(request.member());
    if (joins && request.topics().stream().anyMatch(TopicNames::isDeadLetter)) {
      Bytes key = CheckpointKeys.SHARED.prefix(request.group());
      batch.add(
          request.sharesInbox()
              ? new Mutation.Put(CheckpointKeys.TABLE, key, Bytes.EMPTY)
              : new Mutation.Delete(CheckpointKeys.TABLE, key));
    }
    if (joins && isFromStepService(request)) {
      batch.add(
          new Mutation.Put(
              CheckpointKeys.TABLE,
              CheckpointKeys.APPLICATION.of(request),
              Bytes.utf8(request.application())));
    }
    StoreWrites.atomic(storage, batch.build());
    state.onStored(row, time.steadyMs());
  }

  /**
   * A renamed application keeps its database, and an emptied database keeps its application. Only a
   * second service has neither, and it must not count as a restore while the first one is stopped.
   */
  private boolean isSecondService(CheckpointRequest request, CheckpointRow last) {
    return request.action() == Action.RETURN
        && request.checkpoint().id() == 0
        && last.id() != 0
        && isFromStepService(request)
        && storage
            .tables()
            .get(CheckpointKeys.TABLE, CheckpointKeys.APPLICATION.of(request))
            .filter(it -> !it.value().asUtf8().equals(request.application()))
            .isPresent();
  }

  /** The group of a saga step has the name of its topic. */
  private static boolean isFromStepService(CheckpointRequest request) {
    return !request.application().isEmpty() && request.topics().equals(Set.of(request.group()));
  }

  /** Each response has its own id, so that two histories of a database never share a checkpoint. */
  private InboxCheckpoint issue(CheckpointRequest request, long epoch, long lastSequence) {
    GroupPositions positions = rewinder.positions(request);
    long id = ByteBuffer.wrap(HashFunctions.sha256(ids.uniqueKey())).getLong() | 1;
    return new InboxCheckpoint(epoch, lastSequence + 1, id, positions.encode());
  }

  private CheckpointStateMachine load(CheckpointRequest request) {
    holds.register(request.group());
    return new CheckpointStateMachine(
        storage
            .tables()
            .get(CheckpointKeys.TABLE, CheckpointKeys.LAST.of(request))
            .map(CheckpointRow::decode)
            .orElseGet(() -> register(request)),
        time.steadyMs());
  }

  private CheckpointRow register(CheckpointRequest request) {
    InboxCheckpoint first = request.checkpoint();
    CheckpointRow row =
        new CheckpointRow(first.epoch(), first.sequence(), first.id(), time.nowMs(), 0, Set.of());
    StoreWrites.atomic(
        storage,
        new Mutation.Put(CheckpointKeys.TABLE, CheckpointKeys.LAST.of(request), row.encode()),
        new Mutation.Put(
            CheckpointKeys.TABLE,
            CheckpointKeys.FIRST.of(request),
            Bytes.utf8(rewinder.positions(request).encode())));
    return row;
  }

  private void rewind(CheckpointRequest request, CheckpointRow last) {
    boolean checkpointLost = request.action() == Action.RETURN;
    GroupPositions to = checkpointLost ? positionsOf(request) : rewinder.positions(request);
    long fromMs = checkpointLost ? to.atMs() : last.storedAtMs();
    rewinder.rewind(request, to, report(RecoveryKind.RECEIVER_REWOUND, request, last.id(), fromMs));
    LOG.warn(
        "the database of group {} has gone back to {}; './mq recovery list' shows the repair",
        request.group(),
        Instant.ofEpochMilli(fromMs));
  }

  private GroupPositions positionsOf(CheckpointRequest request) {
    try {
      return request.checkpoint().id() == 0
          ? rewinder.firstPositions(request)
          : GroupPositions.decode(request.checkpoint().positions());
    } catch (IllegalArgumentException e) {
      throw BrokerExceptions.invalidParameter(
          "the checkpoint of group " + request.group() + " is damaged: " + e.getMessage(),
          "Restore the table escrow_inbox_checkpoint from the same backup as the other tables.");
    }
  }

  private RecoveryId report(
      RecoveryKind kind, CheckpointRequest request, long checkpointId, long fromMs) {
    String subject = request.database().isEmpty() ? request.group() : request.database();
    return recovery.open(kind, subject, request.group() + "@" + checkpointId, fromMs, time.nowMs());
  }

  private void validate(CheckpointRequest request) {
    TopicNames.checkGroup(request.group());
    require(
        request.database().length() <= MAX_NAME_LENGTH
            && request.application().length() <= MAX_NAME_LENGTH
            && request.member().length() <= MAX_MEMBER_LENGTH,
        "a name in the checkpoint request is too long",
        "Use at most "
            + MAX_NAME_LENGTH
            + " characters for the database and the application, and "
            + MAX_MEMBER_LENGTH
            + " for the member.");
    request.topics().forEach(topic -> checks.requireNotStreamInput(request.group(), topic));
    // Listeners with an inbox and saga steps send their first checkpoint before any heartbeat.
    checks.groups().ensure(request.group(), checks.topics());
  }

  private static void require(boolean condition, String cause, String remedy) {
    if (!condition) {
      throw BrokerExceptions.invalidParameter(cause, remedy);
    }
  }

  /**
   * Deletes the checkpoints, replays and quarantine of a group that has lost its offsets. Blocks.
   */
  public void onOffsetsDeleted(String group) {
    Map<Bytes, CheckpointStateMachine> databases =
        groups.computeIfAbsent(group, _ -> new HashMap<>());
    synchronized (databases) {
      databases.clear();
      holds.forget(group);
      replays.forget(group);
      rebuilds.forget(group);
      for (CheckpointKeys kind : CheckpointKeys.values()) {
        StoreWrites.deleteRows(storage, CheckpointKeys.TABLE, kind.prefix(group), _ -> true);
      }
      groups.remove(group);
    }
  }
}
