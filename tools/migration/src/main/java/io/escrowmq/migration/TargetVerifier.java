package io.escrowmq.migration;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyStep;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads the target back and compares it with the pulled data: all messages that no earlier run has
 * verified, and every row. Single-use and not thread-safe.
 */
final class TargetVerifier {

  private static final ReadLimits PAGE = new ReadLimits(1024, 1 << 20);
  private static final int ROWS_PER_BATCH = 1000;

  private final TargetStore target;
  private final CopyListener listener;
  private final ChainedDigest chainedDigest = new ChainedDigest();
  private final Map<String, String> differences = new TreeMap<>();
  private long total;
  private long done;

  TargetVerifier(TargetStore target, CopyListener listener) {
    this.target = target;
    this.listener = listener;
  }

  /**
   * Verifies the target and records the verified offsets for later runs. Returns the differences by
   * topic or table.
   */
  Map<String, String> run(Collection<QueueProgress> queues, List<Mutation.Put> rows) {
    total = queues.stream().mapToLong(it -> it.next() - it.comparedNext()).sum() + rows.size();
    listener.progress(CopyStep.COMPARISON, 0, total);
    List<Mutation> compared = new ArrayList<>();
    for (QueueProgress queue : queues) {
      if (isEqual(queue) && queue.next() > queue.comparedNext()) {
        compared.add(queue.compared().put());
      }
      if (compared.size() == ROWS_PER_BATCH) {
        target.write(compared);
        compared.clear();
      }
    }
    if (!compared.isEmpty()) {
      target.write(compared);
    }
    rows.forEach(this::compare);
    return differences;
  }

  private boolean isEqual(QueueProgress queue) {
    QueueId name = queue.target();
    QueueBounds bounds = target.storage().log().bounds(name);
    if (bounds.max() != queue.next() || bounds.min() != queue.first()) {
      differs(
          name,
          "holds offsets "
              + bounds
              + ", but the copied range is "
              + queue.first()
              + " to "
              + queue.next());
      return false;
    }
    Bytes found = queue.comparedChain();
    long next = queue.comparedNext();
    while (next < queue.next()) {
      try (MessageBatch page = target.storage().log().read(name, next, PAGE)) {
        for (Message message : page.messages()) {
          if (message.queueOffset() != next) {
            differs(name, "has offset " + message.queueOffset() + " where " + next + " should be");
            return false;
          }
          found = chainedDigest.next(found, message);
          next++;
          listener.progress(CopyStep.COMPARISON, ++done, total);
        }
        if (page.messages().isEmpty()) {
          differs(name, "has nothing at offset " + next);
          return false;
        }
      }
    }
    if (!found.equals(queue.chain())) {
      differs(name, "has messages that differ from those pulled");
      return false;
    }
    return true;
  }

  private void differs(QueueId queue, String what) {
    differs(queue.topic(), "queue " + queue.queue() + " " + what);
  }

  private void differs(String where, String what) {
    differences.merge(where, what, (one, other) -> one + "; " + other);
  }

  private void compare(Mutation.Put row) {
    Optional<TableRow> found = target.storage().tables().get(row.table(), row.key());
    if (!found.map(TableRow::value).equals(Optional.of(row.value()))) {
      differs("table " + row.table(), row.key().asUtf8() + " differs from the value written");
    }
    listener.progress(CopyStep.COMPARISON, ++done, total);
  }
}
