package io.escrowmq.broker.topics;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The topics that operators have forbidden groups to read. Stored as rows of the table {@code
 * read-bans}, with the key {@code group@topic} in UTF-8 and a one-byte value, and cached in memory.
 * Thread-safe.
 */
public final class ReadBans {

  private static final String TABLE = "read-bans";
  public static final Bytes BANNED = Bytes.wrap(new byte[] {1});

  private final Storage storage;
  private final StoredAuditLog audit;
  private final Map<String, Set<String>> topicsByGroup = new ConcurrentHashMap<>();

  /** Loads all bans. Blocks. */
  public ReadBans(Storage storage, StoredAuditLog audit) {
    this.storage = storage;
    this.audit = audit;
    for (TableRow row : TableScan.all(storage.tables(), TABLE)) {
      String key = row.key().asUtf8();
      // Group and topic names cannot contain '@'.
      int at = key.indexOf('@');
      topics(key.substring(0, at)).add(key.substring(at + 1));
    }
  }

  /** Whether the group is forbidden to read the topic. Called for every pull. */
  public boolean isForbidden(String group, String topic) {
    Set<String> topics = topicsByGroup.get(group);
    return topics != null && topics.contains(topic);
  }

  /** Returns the topics that the group may not read, in name order. */
  public Set<String> of(String group) {
    return new TreeSet<>(topicsByGroup.getOrDefault(group, Set.of()));
  }

  /** Adds or removes a ban for an operator. Blocks. */
  public void set(String group, String topic, boolean forbidden) {
    write(group, topic, forbidden, true);
  }

  /** Adds or removes a ban for the catalog. Blocks. */
  public void apply(String group, String topic, boolean forbidden) {
    write(group, topic, forbidden, false);
  }

  private synchronized void write(String group, String topic, boolean forbidden, boolean audited) {
    Bytes key = key(group, topic);
    Mutation change =
        forbidden ? new Mutation.Put(TABLE, key, BANNED) : new Mutation.Delete(TABLE, key);
    WriteBatch.Builder batch = WriteBatch.builder().add(change);
    if (audited && isForbidden(group, topic) != forbidden) {
      batch.add(
          audit.record(
              "group.reading",
              group,
              Map.of("topic", topic, "readable", forbidden),
              Map.of("topic", topic, "readable", !forbidden)));
    }
    StoreWrites.atomic(
        storage,
        batch.build(),
        () -> {
          if (forbidden) {
            topics(group).add(topic);
          } else {
            topics(group).remove(topic);
          }
        });
  }

  /** Removes all bans of the group. Blocks. */
  void removeAll(String group) {
    for (String topic : of(group)) {
      set(group, topic, false);
    }
    topicsByGroup.remove(group);
  }

  private Set<String> topics(String group) {
    return topicsByGroup.computeIfAbsent(group, _ -> ConcurrentHashMap.newKeySet());
  }

  private static Bytes key(String group, String topic) {
    return Bytes.utf8(group + "@" + topic);
  }
}
