package io.escrowmq.broker.members;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.tx.audit.AuditJson;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Keeps filter conflicts in the audit log, for the broker's next start. Blocks; thread-safe. */
final class FilterConflictStore {

  private static final String ACTION = "offsets.filter-conflict";

  record StoredConflict(GroupTopic key, long oldestStoreMs, long writtenMs) {}

  private final StoredAuditLog audit;

  FilterConflictStore(StoredAuditLog audit) {
    this.audit = audit;
  }

  void write(GroupTopic key, long oldestStoreMs) {
    audit.note(ACTION, key.group(), Map.of("topic", key.topic(), "oldestStoreMs", oldestStoreMs));
  }

  /**
   * Returns the conflicts from a time on, except those of groups whose offsets were deleted
   * afterwards.
   */
  List<StoredConflict> readSince(long fromMs) {
    List<StoredConflict> conflicts = new ArrayList<>();
    Set<String> deleted = new HashSet<>();
    for (AuditEntry entry : audit.entriesSince(fromMs, "offsets.")) {
      if (entry.action().equals("offsets.delete")) {
        deleted.add(entry.subject());
      } else if (entry.action().equals(ACTION)) {
        Map<?, ?> details = details(entry);
        GroupTopic key = new GroupTopic(entry.subject(), String.valueOf(details.get("topic")));
        if (!deleted.contains(key.group())
            && details.get("oldestStoreMs") instanceof Number oldest) {
          conflicts.add(new StoredConflict(key, oldest.longValue(), entry.atMs()));
        }
      }
    }
    return conflicts;
  }

  private static Map<?, ?> details(AuditEntry entry) {
    return AuditJson.read(entry.json()).get("after") instanceof Map<?, ?> map ? map : Map.of();
  }
}
