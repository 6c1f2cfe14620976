package io.escrowmq.broker.offsets;

import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.Heartbeat.ConsumeType;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a commit is accepted, dropped without an error, or refused. The rules apply in
 * this order: handover, rewind, mode, reset and staleness. {@code CommitTableTest} has their result
 * for each kind of commit and client. Changes nothing; the caller holds the cursor's lock.
 */
final class CommitRules {

  /**
   * @param fromMember whether the commit reports a member's progress, as opposed to setting the
   *     offset on purpose
   * @param endsFence whether the group has left its last reset behind
   */
  record Verdict(boolean accepted, boolean fromMember, boolean endsFence) {
    private static final Verdict DROP = new Verdict(false, false, false);
  }

  /** The client that committed the current offset, and its last commit of each kind. */
  record LastCommits(String clientId, long inPull, long inRequest) {

    static LastCommits after(@Nullable LastCommits last, OffsetCommit commit) {
      long offset = commit.offset();
      if (last == null || !commit.clientId().equals(last.clientId) || offset < last.current()) {
        return new LastCommits(commit.clientId(), offset, offset);
      }
      return commit.kind() == OffsetCommit.Kind.PULL
          ? new LastCommits(last.clientId, offset, last.inRequest)
          : new LastCommits(last.clientId, last.inPull, offset);
    }

    private long current() {
      return Math.max(inPull, inRequest);
    }

    private boolean isSeek(OffsetCommit commit) {
      return commit.clientId().equals(clientId)
          && commit.offset() < (commit.kind() == OffsetCommit.Kind.PULL ? inPull : inRequest);
    }
  }

  private CommitRules() {}

  /**
   * Returns the verdict on a commit.
   *
   * @throws BrokerException if the commit is refused
   */
  static Verdict decide(GroupCursors shard, GroupCursor cursor, OffsetCommit commit) {
    if (isHandedOver(cursor, commit) || skipsReusedOffsets(cursor, commit)) {
      return Verdict.DROP;
    }
    boolean member = isFromMember(shard, cursor, commit);
    if (member && undoesPops(cursor, commit)) {
      return Verdict.DROP;
    }
    GroupCursor.ResetFence fence = bindingFence(shard, cursor, member);
    if ((fence != null && !fence.isProgress(commit.offset())) || isStale(shard, cursor, commit)) {
      return Verdict.DROP;
    }
    // A late commit would skip the rest of a replay, whose effects the group's database lacks.
    boolean replaying =
        fence != null && shard.replays().isReplaying(cursor.group(), cursor.queue());
    return new Verdict(true, member, !replaying);
  }

  /** Handover: the final commit of the queue's former owner may have overtaken a pull. */
  private static boolean isHandedOver(GroupCursor cursor, OffsetCommit commit) {
    return commit.handedOver()
        || (!commit.reader().isEmpty() && !cursor.tenure().isOwner(commit.reader()));
  }

  /** Rewind: a pull is corrected in its response, and any other client needs an error. */
  private static boolean skipsReusedOffsets(GroupCursor cursor, OffsetCommit commit) {
    if (commit.foreign() && commit.kind() != OffsetCommit.Kind.PULL) {
      throw BrokerExceptions.invalidParameter(
          "the offset %s of %s may date from before the store went back in time, and would skip new messages"
              .formatted(commit.offset(), cursor.queue()),
          "Pull again: the response has the offset at which to continue. To skip the messages on"
              + " purpose, reset the group's offsets.");
    }
    return commit.foreign();
  }

  /** Mode: a member knows only its own progress, and never takes back that of POP consumers. */
  private static boolean undoesPops(GroupCursor cursor, OffsetCommit commit) {
    long popped = cursor.popProgress().committed();
    if (commit.offset() < popped && commit.kind() == OffsetCommit.Kind.EXPLICIT) {
      throw BrokerExceptions.invalidParameter(
          "group %s cannot go back from offset %s to %s of %s, because it reads the queue both by POP and by pull"
              .formatted(cursor.group(), popped, commit.offset(), cursor.queue()),
          "Reset the group with './mq group reset' or 'mqadmin resetOffsetByTime', or stop its consumers first.");
    }
    return commit.offset() < popped;
  }

  private static boolean isFromMember(GroupCursors shard, GroupCursor cursor, OffsetCommit commit) {
    if (!commit.reader().isEmpty() || cursor.isPulledBy(commit.clientId())) {
      return true;
    }
    return cursor.popProgress().committed() >= 0
        && switch (commit.kind()) {
          case PULL, PROGRESS -> true;
          // A push consumer commits by itself, and may not have pulled the queue yet.
          case REQUEST ->
              typesOf(shard, cursor, commit.clientId())
                      .findFirst()
                      .map(ConsumeType.PASSIVELY::equals)
                      .orElseGet(shard::isReconnecting)
                  || (commit.clientId().isEmpty()
                      && cursor.wasPulledWithin(GroupCursors.RECONNECT_TIMEOUT_MS));
          case EXPLICIT, BROKER -> false;
        };
  }

  /**
   * Reset: a commit outside the fence dates from before the reset. If no consumer pulls, the commit
   * comes from an operator's tool, which no fence binds.
   */
  private static GroupCursor.@Nullable ResetFence bindingFence(
      GroupCursors shard, GroupCursor cursor, boolean member) {
    GroupCursor.ResetFence fence = cursor.fence();
    return fence != null && (member || isPulled(shard, cursor, fence)) ? fence : null;
  }

  /** A member that has just left can still send its last commit. */
  private static boolean isPulled(
      GroupCursors shard, GroupCursor cursor, GroupCursor.ResetFence fence) {
    ConsumerGroups consumers = shard.consumers();
    String group = cursor.group();
    return ((fence.restored && shard.isReconnecting())
            || consumers.online(group)
            || !consumers.modes().activeTopics(group).isEmpty())
        && !consumers.modes().lastPopped(group, cursor.queue().topic());
  }

  /**
   * Staleness: an outdated commit must not undo the progress of a live push consumer. The official
   * client sends such commits in two cases (see its {@code RemoteBrokerOffsetStore}). A queue's
   * former owner commits its last offset until it rebalances, which is common after a restart of
   * the broker. And one client commits from two threads, in pulls and in requests, which can
   * overtake each other. Each thread's offsets ascend, so an offset below the same thread's
   * previous one is a seek.
   *
   * <p>Only an offset that its client has reached by pulling counts as progress. Any other offset
   * may date from before a restore or a reset, and would skip messages if the queue's owner could
   * not overwrite it.
   */
  private static boolean isStale(GroupCursors shard, GroupCursor cursor, OffsetCommit commit) {
    LastCommits last = cursor.lastCommits();
    return last != null
        && !commit.isAwaited()
        && commit.offset() < last.current()
        && !last.isSeek(commit)
        && last.current() <= cursor.servedTo(last.clientId())
        && typesOf(shard, cursor, last.clientId()).anyMatch(ConsumeType.PASSIVELY::equals)
        && typesOf(shard, cursor, commit.clientId()).noneMatch(ConsumeType.ACTIVELY::equals);
  }

  /** Returns the kind of each of the group's members with this client id. */
  private static Stream<ConsumeType> typesOf(
      GroupCursors shard, GroupCursor cursor, String clientId) {
    return shard.consumers().all(cursor.group()).stream()
        .filter(it -> it.clientId().equals(clientId))
        .map(it -> it.membership().type());
  }
}
