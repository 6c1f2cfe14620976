package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Preconditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/**
 * Determines the outcome of each batch from the database and the earlier batches of the same group,
 * and collects the changes until {@link #commit} writes the group atomically. Confined to the
 * committer.
 */
final class MutationApplier implements Preconditions.Known {

  private final GroupSink sink;
  private final RocksDbClock clock;
  private final long maxReleasedBytes;
  private final BatchBuffer out = new BatchBuffer();
  private final RocksDbCounters state;
  private final BucketRoller bucketRoller;
  private final QueueAppender queueAppender;
  private final HoldWriter holdWriter;
  private final TableRowWriter tableRowWriter;

  MutationApplier(
      RocksDbDatabase database, GroupSink sink, RocksDbClock clock, RocksDbOptions options) {
    this.sink = sink;
    this.clock = clock;
    this.maxReleasedBytes = options.releaseBytes();
    this.state = new RocksDbCounters(database, clock);
    this.bucketRoller = new BucketRoller(database, state, options);
    this.queueAppender = new QueueAppender(database, state, bucketRoller, out);
    this.holdWriter = new HoldWriter(database, queueAppender, clock, out);
    this.tableRowWriter = new TableRowWriter(database, state, out);
  }

  RocksDbClock clock() {
    return clock;
  }

  BucketRoller bucketRoller() {
    return bucketRoller;
  }

  QueueAppender queueAppender() {
    return queueAppender;
  }

  HoldWriter holdWriter() {
    return holdWriter;
  }

  BatchBuffer out() {
    return out;
  }

  /**
   * Checks all of a batch's preconditions against the state before the batch, and then adds its
   * changes to the group in order.
   *
   * @throws StorageException.Fenced if a lease was lost
   * @throws StorageException.TooLarge if the batch releases too many bytes at once
   */
  WriteReceipt decide(QueuedBatch batch) throws RocksDBException {
    List<Mutation> mutations = batch.mutations();
    if (batch.needsValidation()) {
      Optional<List<Outcome>> rejected = Preconditions.evaluate(mutations, this);
      checkReleases(mutations);
      if (rejected.isPresent()) {
        return new WriteReceipt(false, clock.nowMs(), rejected.get());
      }
    }
    clock.advanceTo(clock.nowMs());
    if (mutations.size() == 1) {
      Outcome only = change(mutations.getFirst(), batch.hashes().getFirst());
      return new WriteReceipt(true, clock.lastMs(), List.of(only));
    }
    List<Outcome> outcomes = new ArrayList<>(mutations.size());
    for (int i = 0; i < mutations.size(); i++) {
      outcomes.add(change(mutations.get(i), batch.hashes().get(i)));
    }
    return new WriteReceipt(true, clock.lastMs(), outcomes);
  }

  int sizeBytes() {
    return out.sizeBytes();
  }

  /** Writes the collected changes atomically, and returns the queues that have new messages. */
  Map<QueueId, Long> commit(boolean sync) throws RocksDBException {
    queueAppender.stage();
    holdWriter.stage();
    tableRowWriter.stage();
    if (out.isEmpty()) {
      return queueAppender.takeGrown();
    }
    bucketRoller.stage(out);
    state.stage(out);
    sink.write(out.take(), sync);
    bucketRoller.flushFinished();
    return queueAppender.takeGrown();
  }

  private void checkReleases(List<Mutation> mutations) {
    long released = 0;
    for (Mutation mutation : mutations) {
      released +=
          mutation instanceof Mutation.Release release ? holdWriter.bodyBytes(release.id()) : 0;
    }
    if (released > maxReleasedBytes) {
      throw new StorageException.TooLarge(
          "the total size of the messages that the batch releases", released, maxReleasedBytes);
    }
  }

  @Override
  public Optional<TableRow> row(String table, Bytes key) {
    return tableRowWriter.find(table, key);
  }

  @Override
  public HoldStatus status(HoldId id) {
    return holdWriter.status(id);
  }

  private Outcome change(Mutation mutation, long[] hashes) throws RocksDBException {
    if (mutation instanceof Mutation.Append append) {
      return append(append, hashes);
    }
    return switch (mutation) {
      case Mutation.Append append -> append(append, hashes);
      case Mutation.Hold hold -> holdWriter.hold(hold.entry(clock.lastMs()), hold.message());
      case Mutation.Release release -> holdWriter.release(release.id());
      case Mutation.Discard discard -> holdWriter.discard(discard.id());
      case Mutation.Reschedule change -> holdWriter.reschedule(change);
      case Mutation.Put put -> {
        tableRowWriter.put(put);
        yield Outcome.APPLIED;
      }
      case Mutation.Delete delete -> {
        tableRowWriter.delete(delete);
        yield Outcome.APPLIED;
      }
      case Mutation.Trim trim -> {
        queueAppender.trim(trim.queue(), trim.newMinOffset());
        yield Outcome.APPLIED;
      }
      case Mutation.Restore.Begin begin -> queueAppender.begin(begin.queue(), begin.firstOffset());
      case Mutation.Restore.Visible visible -> {
        Message message = visible.message();
        yield queueAppender.append(visible.queue(), message.bytes(), hashes, message.storeTimeMs());
      }
      case Mutation.Restore.Held held -> holdWriter.hold(held.entry(), held.message());
      case Mutation.Restore.Decided decided -> holdWriter.restore(decided);
      case Mutation.Require ignored -> Outcome.APPLIED;
      case Mutation.RequireHeld ignored -> Outcome.APPLIED;
      case Mutation.Fence ignored -> Outcome.APPLIED;
    };
  }

  private Outcome append(Mutation.Append append, long[] hashes) throws RocksDBException {
    return queueAppender.append(append.queue(), append.message().bytes(), hashes, clock.lastMs());
  }
}
