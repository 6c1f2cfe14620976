package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The difference between the snapshot of a session and its current state.
 *
 * @param removedFilters the filters that the session no longer has
 * @param topics the topics whose offsets in the snapshot are obsolete
 * @param row the current state, with only the changed filters and the offsets of those topics
 */
public record SessionDelta(List<String> removedFilters, List<String> topics, SessionRow row) {
  /** Returns the delta of a session that equals its snapshot. */
  static SessionDelta none(SessionRow snapshot) {
    return new SessionDelta(List.of(), List.of(), with(snapshot, List.of(), Map.of(), Map.of()));
  }

  /** Applies this delta to the snapshot, and returns the session's current state. */
  SessionRow applyTo(SessionRow snapshot) {
    Map<String, SessionRow.StoredSubscription> filters = new LinkedHashMap<>();
    snapshot.filters().forEach(it -> filters.put(it.filter().text(), it));
    removedFilters.forEach(filters::remove);
    row.filters().forEach(it -> filters.put(it.filter().text(), it));
    return with(
        row,
        List.copyOf(filters.values()),
        merged(snapshot.caughtUp(), row.caughtUp()),
        merged(snapshot.lagging(), row.lagging()));
  }

  private Map<QueueId, Long> merged(Map<QueueId, Long> old, Map<QueueId, Long> current) {
    Set<String> obsolete = Set.copyOf(topics);
    Map<QueueId, Long> offsets = new HashMap<>(old);
    offsets.keySet().removeIf(queue -> obsolete.contains(queue.topic()));
    offsets.putAll(current);
    return offsets;
  }

  private static SessionRow with(
      SessionRow base,
      List<SessionRow.StoredSubscription> filters,
      Map<QueueId, Long> caughtUp,
      Map<QueueId, Long> lagging) {
    return new SessionRow(
        base.incarnation(),
        base.expirySeconds(),
        base.awaySinceMs(),
        base.address(),
        filters,
        caughtUp,
        lagging,
        base.inFlight());
  }

  ByteWriter write(ByteWriter out) {
    return out.list32(removedFilters, (it, to) -> to.text16(it))
        .list32(topics, (it, to) -> to.text16(it))
        .raw(row.value().toArray());
  }

  static SessionDelta read(ByteReader in) {
    return new SessionDelta(
        in.list32(ByteReader::text16),
        in.list32(ByteReader::text16),
        SessionRow.of(Bytes.wrap(in.rest())));
  }
}
