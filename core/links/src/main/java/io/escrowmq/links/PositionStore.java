package io.escrowmq.links;

import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.SourceHistory;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Stores and caches how far this broker has copied the queues of one source broker. Every write
 * requires and renews the version of the session row, so a write whose outcome was unknown cannot
 * be applied twice. Callers must serialize all calls except {@link #lastKnown}.
 */
final class PositionStore {

  static final String SESSIONS_TABLE = "link-sessions";
  private static final String SOURCES_TABLE = "link-sources";
  private static final String POSITIONS_TABLE = "link-positions";

  private final MessageWriter messageWriter;
  private final LinkTables tables;
  private final String key;
  private volatile Snapshot snapshot;
  private boolean uncertain;

  /** The stored state that belongs to one version of the session row. */
  record Snapshot(
      long version, long sessionId, SourceHistory history, Map<QueueId, LinkPosition> positions) {}

  PositionStore(MessageWriter messageWriter, LinkTables tables, String site, String sourceBroker) {
    this.messageWriter = messageWriter;
    this.tables = tables;
    this.key = site + "@" + sourceBroker;
    this.snapshot = load();
  }

  Snapshot lastKnown() {
    return snapshot;
  }

  Snapshot current() {
    if (uncertain) {
      snapshot = load();
      uncertain = false;
    }
    return snapshot;
  }

  private Snapshot load() {
    // The session row is read first, so that a write between these reads leaves the snapshot with
    // an obsolete version, and the next write fails its precondition.
    Optional<TableRow> session = tables.row(SESSIONS_TABLE, key);
    Map<QueueId, LinkPosition> positions = new TreeMap<>();
    for (TableRow row : tables.rows(POSITIONS_TABLE, key + "@")) {
      LinkPosition position = LinkPosition.read(LinkTables.valueOf(row));
      positions.put(position.source(), position);
    }
    return new Snapshot(
        session.map(TableRow::version).orElse(Mutation.Require.ABSENT),
        session.map(it -> LinkTables.valueOf(it).int64()).orElse(0L),
        tables
            .row(SOURCES_TABLE, key)
            .map(it -> SourceHistory.read(LinkTables.valueOf(it)))
            .orElse(SourceHistory.EMPTY),
        positions);
  }

  /**
   * Writes the changes and {@code others} atomically, unless the rows have changed since {@link
   * #current}.
   */
  void write(
      long sessionId,
      SourceHistory history,
      Collection<LinkPosition> changed,
      List<Mutation> others) {
    Snapshot before = snapshot;
    WriteBatch.Builder batch =
        WriteBatch.builder()
            .add(new Mutation.Require(SESSIONS_TABLE, Bytes.utf8(key), before.version()))
            .add(LinkTables.put(SESSIONS_TABLE, key, out -> out.int64(sessionId)))
            .addAll(others);
    if (!history.equals(before.history())) {
      batch.add(LinkTables.put(SOURCES_TABLE, key, history::write));
    }
    Map<QueueId, LinkPosition> positions = new TreeMap<>(before.positions());
    for (LinkPosition position : changed) {
      QueueId queue = position.source();
      if (!position.equals(positions.put(queue, position))) {
        batch.add(
            LinkTables.put(
                POSITIONS_TABLE, key + "@" + queue.topic() + "@" + queue.queue(), position::write));
      }
    }
    uncertain = true;
    if (!messageWriter.writeAndWait(batch.build()).applied()) {
      throw LinkEndpoint.staleSession("an earlier write has changed the positions");
    }
    snapshot =
        new Snapshot(
            tables.row(SESSIONS_TABLE, key).orElseThrow().version(), sessionId, history, positions);
    uncertain = false;
  }

  void delete() {
    List<Mutation> deletions = new ArrayList<>(tables.deletions(POSITIONS_TABLE, key + "@"));
    deletions.add(new Mutation.Delete(SOURCES_TABLE, Bytes.utf8(key)));
    deletions.add(new Mutation.Delete(SESSIONS_TABLE, Bytes.utf8(key)));
    uncertain = true;
    tables.write(deletions);
  }
}
