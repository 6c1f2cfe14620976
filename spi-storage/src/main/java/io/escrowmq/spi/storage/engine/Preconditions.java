package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableOwnership;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Evaluates the preconditions of a batch against the state of the store before the batch.
 * Stateless.
 */
public final class Preconditions {

  private Preconditions() {}

  /** The engine's view of the rows and holds against which preconditions are evaluated. */
  public interface Known {

    /**
     * Returns the row, if it exists. Only the version is used, except for rows of the lease table,
     * whose value holds the epoch.
     */
    Optional<TableRow> row(String table, Bytes key);

    /**
     * Returns the status of a hold id. The status is unknown once the hold's decision has expired.
     */
    HoldStatus status(HoldId id);
  }

  /**
   * Evaluates a batch's preconditions.
   *
   * @return empty if all preconditions hold; otherwise the outcomes of the rejected batch, one per
   *     mutation
   * @throws StorageException.Fenced if a lease was lost
   */
  public static Optional<List<Outcome>> evaluate(List<Mutation> mutations, Known store) {
    boolean failed = false;
    List<Outcome> outcomes = new ArrayList<>(mutations.size());
    for (Mutation mutation : mutations) {
      Outcome judged = evaluate(mutation, store);
      failed |= !judged.equals(Outcome.NOT_APPLIED);
      outcomes.add(judged);
    }
    return failed ? Optional.of(outcomes) : Optional.empty();
  }

  private static Outcome evaluate(Mutation mutation, Known store) {
    return switch (mutation) {
      case Mutation.Require require ->
          isMet(require, store)
              ? Outcome.NOT_APPLIED
              : Outcome.of(Outcome.Result.PRECONDITION_FAILED);
      case Mutation.RequireHeld required -> {
        HoldStatus status = store.status(required.id());
        yield status.state() == HoldStatus.State.HELD ? Outcome.NOT_APPLIED : Outcome.of(status);
      }
      case Mutation.Fence fence -> {
        Bytes scope = TableOwnership.keyOf(fence.scope());
        TableOwnership.check(fence, store.row(TableOwnership.TABLE, scope).map(TableRow::value));
        yield Outcome.NOT_APPLIED;
      }
      default -> Outcome.NOT_APPLIED;
    };
  }

  private static boolean isMet(Mutation.Require require, Known store) {
    Optional<HoldId> unused = require.unusedHold();
    if (unused.isPresent()) {
      return store.status(unused.get()).state() == HoldStatus.State.UNKNOWN;
    }
    Optional<TableRow> row = store.row(require.table(), require.key());
    return row.map(TableRow::version).orElse(Mutation.Require.ABSENT) == require.version();
  }
}
