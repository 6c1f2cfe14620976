package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The log output of a leader. It groups the sequencer's frames, proposes each group for
 * replication, and counts a group as written once the group is committed and applied. Frames that
 * arrive while the maximum number of groups is in flight form the next group. Queries are
 * thread-safe; all other methods are confined to the engine thread.
 */
final class ReplicatingOutput implements LogOutput {

  /** Matches any leader epoch. */
  static final long ANY = 0;

  /** A value that is not the epoch of any chunk. */
  private static final long NONE = -1;

  /**
   * While one group is in flight, a second group is proposed only if the ring holds at least this
   * many bytes. Each group costs CPU time on every member regardless of its size, so a smaller
   * group waits until the group in flight is committed.
   */
  private static final int MIN_PIPELINED_BYTES = 128 << 10;

  /**
   * Limits a larger {@code group-bytes}, because many groups can be on their way to a slow
   * follower. With its headers, such a group fits into 2 MiB of heap regions or of a socket buffer.
   */
  private static final int MAX_GROUP_BYTES = (2 << 20) - 1024;

  private final FrameRingBuffer<?> frameRingBuffer;
  private final LogChunkBuilder chunks;
  private final LogDevice device;
  private final ArrayDeque<LogWriter.WriteRequest> queue = new ArrayDeque<>();
  private final int groupBytes;

  /** The start times of the proposals in flight, oldest first. */
  private final ArrayDeque<Long> proposedNanos = new ArrayDeque<>();

  private volatile long committedPosition;
  private volatile int inFlight;
  private volatile @Nullable Leadership leadership;
  private long lastEpoch = NONE;
  private long proposed;
  private long lostFromPosition = Long.MAX_VALUE;

  /**
   * One period of leadership. If a proposed chunk may not have been committed, {@code onFailure} is
   * called with the epoch, on the engine thread, and must stop further proposals.
   */
  record Leadership(
      long epoch, LogConsensus logConsensus, Executor engine, LongConsumer onFailure) {}

  ReplicatingOutput(FrameRingBuffer<?> frameRingBuffer, LogDevice device, int groupBytes) {
    this.frameRingBuffer = frameRingBuffer;
    this.chunks = new LogChunkBuilder(frameRingBuffer.view());
    this.device = device;
    this.groupBytes = Math.min(groupBytes, MAX_GROUP_BYTES);
    this.committedPosition = device.written();
  }

  /** Starts leading at the end of the log, and proposes an empty chunk. */
  void lead(Leadership begun, long storeId) {
    lastEpoch = begun.epoch();
    clearInFlight();
    lostFromPosition = Long.MAX_VALUE;
    proposed = committedPosition;
    chunks.begin(storeId, begun.epoch(), committedPosition);
    leadership = begun;
    propose(chunks.take());
  }

  /**
   * Stops proposing. Returns the log position up to which proposals may still be committed; batches
   * that end after that position will never take effect.
   */
  long stepDown() {
    leadership = null;
    clearInFlight();
    wake();
    return Math.min(lostFromPosition, proposed);
  }

  /** Returns whether this member is proposing chunks. */
  boolean isLeading() {
    return leadership != null;
  }

  /**
   * Records that a proposed chunk will not take effect. Members skip all chunks behind the gap. An
   * empty chunk leaves no gap, so the next chunk can still take effect.
   */
  void markLost(LogChunk chunk) {
    if (chunk.to() > chunk.from()) {
      lostFromPosition = Math.min(lostFromPosition, chunk.from());
    }
  }

  /** Returns whether this member created the chunk during its last leadership in this process. */
  boolean isOwn(LogChunk chunk) {
    return chunk.epoch() == lastEpoch;
  }

  /**
   * Returns whether an entry of this epoch proves that no more entries of this member's last
   * leadership will arrive.
   */
  boolean isEndedBy(long epoch) {
    return lastEpoch != NONE && epoch != lastEpoch;
  }

  /** Records that no more entries of this member's last leadership can arrive. */
  void clearPendingEpoch() {
    lastEpoch = NONE;
  }

  /** Returns whether entries of this member's last leadership can still arrive. */
  boolean hasPendingEpoch() {
    return lastEpoch != NONE;
  }

  /**
   * Records that the log is committed and written up to {@code end}; {@code own} is true if this
   * member proposed the chunk.
   */
  void written(long end, boolean own) {
    if (own && end > lostFromPosition) {
      throw new IllegalStateException(
          "a log chunk was committed up to "
              + end
              + ", although proposals were refused from position "
              + lostFromPosition
              + " on");
    }
    committedPosition = end;
    if (own && inFlight > 0) {
      device.stalls().end(StallCause.REPLICATION, proposedNanos.remove());
      inFlight = proposedNanos.size();
    }
  }

  /** Returns the failures that a committed chunk survives, as far as this member knows. */
  Set<Mishap> survives() {
    Leadership now = leadership;
    return now == null ? Set.of() : now.logConsensus().survives();
  }

  @Override
  public void submit(LogWriter.WriteRequest writeRequest) {
    queue.add(writeRequest);
  }

  @Override
  public void wake() {
    if (leadership == null && !queue.isEmpty()) {
      frameRingBuffer.release(queue.getLast().ringEnd());
      queue.clear();
    }
    while (!queue.isEmpty() && !isBusy()) {
      List<LogWriter.WriteRequest> group = nextGroup();
      group.forEach(chunks::add);
      LogChunk chunk = chunks.take();
      if (!chunk.steps().isEmpty()) {
        propose(chunk);
      }
      frameRingBuffer.release(group.getLast().ringEnd());
    }
  }

  @Override
  public boolean isBusy() {
    int now = inFlight;
    return now >= ReplicaStore.MAX_IN_FLIGHT
        || (now > 0 && frameRingBuffer.usedBytes() < MIN_PIPELINED_BYTES);
  }

  @Override
  public long written() {
    return committedPosition;
  }

  @Override
  public long durable() {
    return committedPosition;
  }

  /**
   * Returns 0, so that a replicated frame never states that earlier data was synced. Followers
   * store the same frame but sync on their own schedule, and would mistake lost unsynced data for
   * corruption.
   */
  @Override
  public long provenDurable() {
    return 0;
  }

  @Override
  public Optional<StorageException> refusal() {
    Optional<StorageException> broken = device.failure();
    return broken.isPresent() || leadership != null ? broken : Optional.of(notLeader());
  }

  @Override
  public Optional<StorageException> refusal(long epoch) {
    return refusal().or(() -> epochEnded(epoch));
  }

  @Override
  public Optional<StorageException> failure() {
    return device.failure();
  }

  @Override
  public Optional<StorageException> staleness() {
    Leadership now = leadership;
    boolean current = now != null && now.logConsensus().isCurrent();
    return current ? Optional.empty() : Optional.of(notLeader());
  }

  /** Like {@link #staleness()}, for a read that is valid only in the given leader epoch. */
  Optional<StorageException> stalenessInEpoch(long epoch) {
    return staleness().or(() -> epochEnded(epoch));
  }

  /**
   * Returns a fencing error unless this member is leading in the given epoch. For a broker, a
   * member that lost and regained the leadership counts as a different leader.
   */
  private Optional<StorageException> epochEnded(long epoch) {
    Leadership now = leadership;
    return epoch == ANY || (now != null && now.epoch() == epoch)
        ? Optional.empty()
        : Optional.of(
            new StorageException.Fenced(
                "epoch " + epoch + " of this member's leadership has ended"));
  }

  @Override
  public void close() {
    leadership = null;
  }

  /** Returns the error with which a member that is not the leader rejects requests. */
  static StorageException notLeader() {
    return new StorageException.Fenced("this member of the replicated store is not the leader");
  }

  static StorageException unknownOutcome() {
    return StorageException.retriable(
        "this member lost the leadership before it learned whether the write was committed",
        "Check with the new leader whether the write took effect, or retry it.");
  }

  private List<LogWriter.WriteRequest> nextGroup() {
    List<LogWriter.WriteRequest> group = new ArrayList<>();
    long bytes = 0;
    while (!queue.isEmpty() && (bytes == 0 || bytes + queue.element().length() <= groupBytes)) {
      bytes += queue.element().length();
      group.add(queue.remove());
    }
    return group;
  }

  private void propose(LogChunk chunk) {
    Leadership now = leadership;
    if (now == null) {
      return;
    }
    proposedNanos.add(device.stalls().start());
    inFlight = proposedNanos.size();
    proposed = chunk.to();
    var _ =
        now.logConsensus()
            .agree(chunk)
            .whenComplete((done, failure) -> {
              if (failure != null) {
                now.engine().execute(() -> onProposalFailed(now, chunk, failure));
              }
            });
  }

  private void clearInFlight() {
    proposedNanos.clear();
    inFlight = 0;
  }

  private void onProposalFailed(Leadership proposer, LogChunk chunk, Throwable failure) {
    if (proposer.epoch() != lastEpoch) {
      return;
    }
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof LogConsensus.Refused) {
      markLost(chunk);
    }
    proposer.onFailure().accept(proposer.epoch());
  }
}
