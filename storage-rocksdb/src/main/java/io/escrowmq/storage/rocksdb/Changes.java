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
 * Decides each batch against the database and the earlier batches of the same group, and collects the changes until {@link #commit} writes the group atomically. Confined to the committer.
 */
final class Changes implements Preconditions.Known {

  private final GroupSink sink;
  private final StoreClock clock;
  private final long mostReleasedBytes;
  private final BatchBuffer out = new BatchBuffer();
  private final StoreState state;
  private final Buckets buckets;
  private final Queues queues;
  private final Holds holds;
  private final Rows rows;

  Changes(Database database, GroupSink sink, StoreClock clock, RocksDbOptions options) {
    this.sink = sink;
    this.clock = clock;
    this.mostReleasedBytes = options.releaseBytes();
    this.state = new StoreState(database, clock);
    this.buckets = new Buckets(database, state, options);
    this.queues = new Queues(database, state, buckets, out);
    this.holds = new Holds(database, queues, clock, out);
    this.rows = new Rows(database, state, out);
  }

  StoreClock clock() {
    return clock;
  }

  Buckets buckets() {
    return buckets;
  }

  Queues queues() {
    return queues;
  }

  Holds holds() {
    return holds;
  }

  BatchBuffer out() {
    return out;
  }

  /**
   * Decides a batch: first all preconditions, against the state before the batch, and then the changes in order.
   * @throws StorageException.Fenced if a lease was lost
   * @throws StorageException.TooLarge if the batch releases too many bytes at once
   */
  WriteReceipt decide(Submission batch) throws RocksDBException {
    List<Mutation> mutations = batch.mutations();
    if (batch.needsJudging()) {
      Optional<List<Outcome>> rejected = Preconditions.judge(mutations, this);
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

  /**
   * Writes the collected changes atomically, and returns the queues that have new messages.
   */
  Map<QueueId, Long> commit(boolean sync) throws RocksDBException {
    queues.stage();
    holds.stage();
    rows.stage();
    if (out.isEmpty()) {
      return queues.takeGrown();
    }
    buckets.stage(out);
    state.stage(out);
    sink.write(out.take(), sync);
    buckets.flushFinished();
    return queues.takeGrown();
  }

  private void checkReleases(List<Mutation> mutations) {
    long released = 0;
    for (Mutation mutation : mutations) {
      released += mutation instanceof Mutation.Release release ? holds.bodyBytes(release.id()) : 0;
    }
    if (released > mostReleasedBytes) {
      throw new StorageException.TooLarge(
          "the total size that the batch releases", released, mostReleasedBytes);
    }
  }

  @Override
  public Optional<TableRow> row(String table, Bytes key) {
    return rows.find(table, key);
  }

  @Override
  public HoldStatus status(HoldId id) {
    return holds.status(id);
  }

  private Outcome change(Mutation mutation, long[] hashes) throws RocksDBException {
    if (mutation instanceof Mutation.Append append) {
      return append(append, hashes);
    }
    return switch (mutation) {
      case Mutation.Append append -> append(append, hashes);
      case Mutation.Hold hold -> holds.hold(hold.entry(clock.lastMs()), hold.message());
      case Mutation.Release release -> holds.release(release.id());
      case Mutation.Discard discard -> holds.discard(discard.id());
      case Mutation.Reschedule change -> holds.reschedule(change);
      case Mutation.Put put -> {
        rows.put(put);
        yield Outcome.APPLIED;
      }
      case Mutation.Delete delete -> {
        rows.delete(delete);
        yield Outcome.APPLIED;
      }
      case Mutation.Trim trim -> {
        queues.trim(trim.queue(), trim.newMinOffset());
        yield Outcome.APPLIED;
      }
      case Mutation.Restore.Begin begin -> queues.begin(begin.queue(), begin.firstOffset());
      case Mutation.Restore.Visible visible -> {
        Message message = visible.message();
        yield queues.append(visible.queue(), message.bytes(), hashes, message.storeTimeMs());
      }
      case Mutation.Restore.Held held -> holds.hold(held.entry(), held.message());
      case Mutation.Restore.Decided decided -> holds.restore(decided);
      case Mutation.Require ignored -> Outcome.APPLIED;
      case Mutation.RequireHeld ignored -> Outcome.APPLIED;
      case Mutation.Fence ignored -> Outcome.APPLIED;
    };
  }

  private Outcome append(Mutation.Append append, long[] hashes) throws RocksDBException {
    return queues.append(append.queue(), append.message().bytes(), hashes, clock.lastMs());
  }
}
