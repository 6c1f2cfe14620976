package io.escrowmq.broker.members;

import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.tx.audit.AuditJson;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Keeps filter conflicts in the audit log, for the broker's next start. Blocks; thread-safe. */
final class FilterConflictStore {

  private static final String ACTION = "offsets.filter-conflict";

  record StoredConflict(GroupTopic key, long oldestStoreMs, long writtenMs) {}

  private final AuditLog audit;

  FilterConflictStore(AuditLog audit) {
    this.audit = audit;
  }

  void write(GroupTopic key, long oldestStoreMs) {
    audit.note(ACTION, key.group(), Map.of("topic", key.topic(), "oldestStoreMs", oldestStoreMs));
  }

  /** Returns the conflicts from a time on, except those whose offsets were deleted afterwards. */
  List<StoredConflict> readSince(long fromMs) {
    List<StoredConflict> conflicts = new ArrayList<>();
    Set<GroupTopic> deleted = new HashSet<>();
    for (AuditEntry entry : newestFirst(fromMs)) {
      if (entry.action().equals("offsets.delete")) {
        details(entry, "before").keySet().stream()
            .map(queue -> queue.toString().replaceFirst("-\\d+$", ""))
            .forEach(topic -> deleted.add(new GroupTopic(entry.subject(), topic)));
      } else if (entry.action().equals(ACTION)) {
        Map<?, ?> details = details(entry, "after");
        GroupTopic key = new GroupTopic(entry.subject(), String.valueOf(details.get("topic")));
        if (!deleted.contains(key) && details.get("oldestStoreMs") instanceof Number oldest) {
          conflicts.add(new StoredConflict(key, oldest.longValue(), entry.atMs()));
        }
      }
    }
    return conflicts;
  }

  private List<AuditEntry> newestFirst(long fromMs) {
    List<AuditEntry> entries = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      AuditLog.Page page =
          audit.entries(
              new AuditLog.Query(
                  fromMs, Long.MAX_VALUE, "", "offsets.", "", AuditLog.MAX_LIMIT, cursor));
      entries.addAll(page.entries());
      cursor = page.cursor();
    } while (cursor.isPresent());
    return entries;
  }

  private static Map<?, ?> details(AuditEntry entry, String field) {
    return AuditJson.read(entry.json()).get(field) instanceof Map<?, ?> map ? map : Map.of();
  }
}
