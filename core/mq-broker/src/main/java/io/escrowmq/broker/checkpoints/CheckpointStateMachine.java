package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest.Action;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Decides on the checkpoints of one database. Only members advance the checkpoint. A candidate
 * becomes a member by presenting a checkpoint that was written after the candidate's arrival, which
 * a copy cannot have, or when no member is alive. Not thread-safe.
 */
final class CheckpointStateMachine {

  static final long MEMBER_TIMEOUT_MS = 10_000;
  static final int MAX_INSTANCES = 1_024;

  /** The first checkpoint after a claim may have been written before the database went back. */
  private static final int CHECKPOINTS_THAT_PROVE_A_COPY = 2;

  /**
   * The result of a request.
   *
   * @param row must be stored, and passed to {@link #onStored}, before the response is sent
   */
  record Decision(Status status, CheckpointRow row) {}

  /** An instance whose status is decided once the stored checkpoint has a sequence number. */
  private record Candidate(boolean behind, long decidedAtSequence, long seenMs) {}

  private final Map<String, Long> memberSeenMs = new HashMap<>();
  private final Map<String, Candidate> candidates = new HashMap<>();
  private CheckpointRow row;

  /** The stored members count as alive, because they may not have reconnected yet. */
  CheckpointStateMachine(CheckpointRow row, long steadyMs) {
    this.row = row;
    onStored(row, steadyMs);
  }

  CheckpointRow row() {
    return row;
  }

  void onStored(CheckpointRow stored, long steadyMs) {
    if (stored.epoch() != row.epoch()) {
      candidates.clear();
    }
    row = stored;
    candidates.keySet().removeAll(stored.members());
    memberSeenMs.keySet().retainAll(stored.members());
    stored.members().forEach(it -> memberSeenMs.putIfAbsent(it, steadyMs));
  }

  Decision decide(CheckpointRequest request, long nowMs, long steadyMs) {
    String member = request.member();
    candidates.values().removeIf(it -> steadyMs - it.seenMs() >= MEMBER_TIMEOUT_MS);
    memberSeenMs.replace(member, steadyMs);
    Set<String> others = new HashSet<>(row.members());
    others.removeIf(it ->
        it.equals(member)
            || steadyMs - memberSeenMs.getOrDefault(it, steadyMs) >= MEMBER_TIMEOUT_MS);
    if (request.action() == Action.LEAVE) {
      return new Decision(Status.WAIT, row.withMembers(others));
    }
    if (!row.isContinuedBy(request.checkpoint())) {
      return decideOutdated(request, others, nowMs, steadyMs);
    }
    boolean admitted =
        row.members().contains(member)
            || others.isEmpty()
            || (isDecided(request, false, steadyMs) && request.checkpoint().id() == row.id());
    if (!admitted) {
      return new Decision(Status.WAIT, row);
    }
    others.add(member);
    return new Decision(Status.ACCEPTED, accept(request, nowMs).withMembers(others));
  }

  private CheckpointRow accept(CheckpointRequest request, long nowMs) {
    return request.action() == Action.REPORT_LOSS && request.checkpoint().epoch() == row.epoch()
        ? row.returnedTo(request.checkpoint(), nowMs)
        : row.advancedTo(request.checkpoint(), nowMs);
  }

  private Decision decideOutdated(
      CheckpointRequest request, Set<String> others, long nowMs, long steadyMs) {
    if (request.action() != Action.RETURN) {
      return new Decision(Status.BEHIND, row);
    }
    if (others.isEmpty()) {
      return new Decision(
          Status.ACCEPTED,
          row.returnedTo(request.checkpoint(), nowMs).withMembers(Set.of(request.member())));
    }
    return new Decision(
        isDecided(request, true, steadyMs) ? Status.COPY : Status.WAIT, row.withMembers(others));
  }

  /**
   * Registers a candidate, and returns whether the members have since written enough checkpoints.
   */
  private boolean isDecided(CheckpointRequest request, boolean behind, long steadyMs) {
    String member = request.member();
    Candidate known = candidates.get(member);
    if (known == null && candidates.size() + row.members().size() >= MAX_INSTANCES) {
      throw BrokerExceptions.illegalOperation(
          "a group with checkpoints has at most " + MAX_INSTANCES + " instances",
          "Stop some instances.");
    }
    // A copy can have a checkpoint that a member has written but not presented yet.
    long needed =
        behind
            ? row.sequence() + CHECKPOINTS_THAT_PROVE_A_COPY
            : Math.max(row.sequence(), request.checkpoint().sequence()) + 1;
    long sequence = known != null && known.behind() == behind ? known.decidedAtSequence() : needed;
    candidates.put(member, new Candidate(behind, sequence, steadyMs));
    return row.sequence() >= sequence;
  }

  /** Whether the sender of an accepted request must write a checkpoint. */
  boolean needsCheckpoint(CheckpointRequest request) {
    return request.action() == Action.WRITE
        || row.id() == 0
        || request.checkpoint().epoch() != row.epoch()
        || candidates.values().stream().anyMatch(it -> it.decidedAtSequence() > row.sequence());
  }
}
