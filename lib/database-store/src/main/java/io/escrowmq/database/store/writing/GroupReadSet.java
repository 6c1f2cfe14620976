package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableOwnership;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The hold ids and table rows on which the results of a group's batches depend. */
public final class GroupReadSet {

  /**
   * All ids, each with whether the group creates its hold, and afterwards at most requires that
   * hold.
   */
  public final Map<HoldId, Boolean> ids = new LinkedHashMap<>();

  /** All rows, each with whether every precondition expects the row to be absent. */
  public final Map<RowKey, Boolean> rows = new LinkedHashMap<>();

  public void add(List<Mutation> mutations) {
    mutations.forEach(this::add);
  }

  private void add(Mutation mutation) {
    switch (mutation) {
      case Mutation.Hold hold -> ids.putIfAbsent(hold.id(), true);
      case Mutation.Release release -> ids.put(release.id(), false);
      case Mutation.Discard discard -> ids.put(discard.id(), false);
      case Mutation.Reschedule reschedule -> ids.put(reschedule.id(), false);
      case Mutation.RequireHeld requireHeld -> ids.putIfAbsent(requireHeld.id(), false);
      case Mutation.Restore.Held held -> ids.put(held.entry().id(), false);
      case Mutation.Restore.Decided decided -> ids.put(decided.id(), false);
      case Mutation.Require require ->
          require
              .unusedHold()
              .ifPresentOrElse(
                  id -> ids.putIfAbsent(id, true),
                  () ->
                      rows.merge(
                          new RowKey(require.table(), require.key()),
                          require.version() == Mutation.Require.ABSENT,
                          Boolean::logicalAnd));
      case Mutation.Fence fence ->
          rows.put(new RowKey(TableOwnership.TABLE, TableOwnership.keyOf(fence.scope())), false);
      case Mutation.Restore.Begin ignored -> {}
      case Mutation.Restore.Visible ignored -> {}
      case Mutation.Append ignored -> {}
      case Mutation.Put ignored -> {}
      case Mutation.Delete ignored -> {}
      case Mutation.Trim ignored -> {}
    }
  }
}
