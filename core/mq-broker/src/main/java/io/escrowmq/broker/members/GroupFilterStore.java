package io.escrowmq.broker.members;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.members.TopicFilters.Expression;
import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.audit.AuditJson;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps the filters of groups whose members differ in the audit log, because the members return one
 * after another when the broker starts again. Blocks; thread-safe.
 */
final class GroupFilterStore {

  private static final String ACTION = "offsets.filters";
  private static final long MAX_AGE_MS = Duration.ofDays(1).toMillis();

  private record Stored(Set<Expression> filters, long atMs) {}

  private final StoredAuditLog audit;
  private final TimeSource time;
  private final Map<GroupTopic, Stored> stored = new HashMap<>();

  GroupFilterStore(StoredAuditLog audit, TimeSource time) {
    this.audit = audit;
    this.time = time;
  }

  synchronized Map<GroupTopic, Set<Expression>> load() {
    for (AuditEntry entry : audit.entriesSince(time.nowMs() - MAX_AGE_MS, ACTION)) {
      // An entry that was too long has no details.
      if (AuditJson.read(entry.json()).get("after") instanceof Map<?, ?> details
          && details.get("topic") instanceof String topic
          && details.get("filters") instanceof List<?> filters) {
        stored.putIfAbsent(
            new GroupTopic(entry.subject(), topic),
            new Stored(
                filters.stream().map(it -> parse(String.valueOf(it))).collect(toSet()),
                entry.atMs()));
      }
    }
    stored.values().removeIf(it -> it.filters().isEmpty());
    return stored.entrySet().stream()
        .collect(toMap(Map.Entry::getKey, it -> it.getValue().filters()));
  }

  /** Writes the changes, and repeats the entries that a start would soon ignore. */
  synchronized void update(Map<GroupTopic, Set<Expression>> differing) {
    for (GroupTopic key : List.copyOf(stored.keySet())) {
      if (!differing.containsKey(key)) {
        write(key, Set.of());
        stored.remove(key);
      }
    }
    long nowMs = time.nowMs();
    differing.forEach((key, filters) -> {
      Stored known = stored.get(key);
      if (known == null
          || !known.filters().equals(filters)
          || nowMs - known.atMs() >= MAX_AGE_MS / 2) {
        write(key, filters);
        stored.put(key, new Stored(filters, nowMs));
      }
    });
  }

  private void write(GroupTopic key, Set<Expression> filters) {
    List<String> texts = filters.stream().map(it -> it.type() + " " + it.text()).sorted().toList();
    audit.note(ACTION, key.group(), Map.of("topic", key.topic(), "filters", texts));
  }

  private static Expression parse(String text) {
    int space = text.indexOf(' ');
    return new Expression(text.substring(0, space), text.substring(space + 1));
  }
}
