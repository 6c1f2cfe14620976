package io.escrowmq.inbox.checkpoint;

import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.TableOwner;
import io.escrowmq.tables.internal.TableOwner.Verdict;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rule of {@link TableOwner} to a listener. Listeners write no heartbeat, so another
 * cluster requests a takeover, which any running listener of the owner cancels. Not thread-safe.
 */
final class InboxOwnership {
  private static final long TAKEOVER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** A listener that is neither admitted nor refused waits for the next decision. */
  record Decision(boolean admitted, Optional<String> refusal) {
    static Decision of(boolean admitted) {
      return new Decision(admitted, Optional.empty());
    }
  }

  private final TableSchema schema;
  private final LongSupplier nanos;
  private @Nullable InboxOwnerRow request;
  private long requestedNanos;
  private boolean addressRecorded;

  InboxOwnership(TableSchema schema, LongSupplier nanos) {
    this.schema = schema;
    this.nanos = nanos;
  }

  /** Compares the listener's cluster with the owner. Needs auto-commit. */
  Decision decide(Connection connection, TableOwner own) throws SQLException {
    InboxOwnerRow row = InboxOwnerRow.read(schema, connection);
    Verdict verdict = own.judge(row.owner());
    if (verdict == Verdict.FOREIGN || verdict == Verdict.UNKNOWN) {
      return refuse(own, row);
    }
    if (own.isTest()) {
      // Cached test contexts share an inbox, and each has its own server.
      return Decision.of(true);
    }
    return verdict == Verdict.OWN ? keep(connection, own, row) : takeOver(connection, own, row);
  }

  private Decision keep(Connection connection, TableOwner own, InboxOwnerRow row)
      throws SQLException {
    request = null;
    TableOwner recorded = row.owner();
    // Instances with different addresses must not overwrite each other every second.
    TableOwner next =
        addressRecorded && !recorded.address().isEmpty() ? recorded : own.replacing(recorded);
    boolean current =
        (next.equals(recorded) && !row.isTakeoverRequested())
            || row.replace(schema, connection, row.withOwner(next));
    addressRecorded = true;
    return Decision.of(
        current || InboxOwnerRow.read(schema, connection).owner().cluster().equals(own.cluster()));
  }

  /**
   * A cancelled request is never repeated, so a deployment of the owner does not free the table.
   */
  private Decision takeOver(Connection connection, TableOwner own, InboxOwnerRow row)
      throws SQLException {
    if (request == null || !request.owner().cluster().equals(row.owner().cluster())) {
      if (row.isTakeoverRequested() || row.replace(schema, connection, row.withTakeoverRequest())) {
        request = row.withTakeoverRequest();
        requestedNanos = nanos.getAsLong();
      }
      return Decision.of(false);
    }
    if (!row.equals(request)) {
      return refuse(own, row);
    }
    return Decision.of(
        nanos.getAsLong() - requestedNanos > TAKEOVER_TIMEOUT_NANOS
            && row.replace(schema, connection, row.withOwner(own)));
  }

  private static Decision refuse(TableOwner own, InboxOwnerRow row) {
    return new Decision(false, Optional.of(own.refusal("inbox", row.owner())));
  }
}
