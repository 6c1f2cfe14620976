package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * Checks that each member of the cluster can keep the configured durability. A node applies its
 * settings when it starts, and gets a new id then, so the settings of an id are read only once. Not
 * thread-safe.
 */
final class NodeSettingsCheck {

  private static final Logger LOG = LoggerFactory.getLogger(NodeSettingsCheck.class);

  /**
   * Lets a write's replication outlast the start of a node. A failed replication blocks its commit
   * (IGNITE-27089).
   */
  private static final long MIN_RAFT_RETRY_MS = 50_000;

  /**
   * The default of {@code replication.rpcTimeoutMillis}, after which a rollback releases its locks
   * although its writes are still being retried (source: {@code TxCleanupRequestHandler}).
   */
  private static final long RPC_TIMEOUT_MS = 60_000;

  private static final Set<String> PERSISTENT_ENGINES = Set.of("aipersist", "rocksdb");

  private final ManagementClient management;
  private final List<URI> urls;
  private final String profile;
  private final Durability durability;
  private final Map<String, NodeSettings> settingsById = new HashMap<>();

  /**
   * The settings of a node. The engine is empty if the node lacks the profile, and so has no data.
   */
  private record NodeSettings(String name, boolean fsync, String engine) {}

  /** The number of running nodes that can store the tables. */
  record Result(int dataNodes) {}

  NodeSettingsCheck(ManagementClient management, IgniteOptions options, Durability durability) {
    this.management = management;
    this.urls = options.connection().managementUrls();
    this.profile = options.zone().storageProfile();
    this.durability = durability;
  }

  /**
   * Checks the current members.
   *
   * @throws StorageException.Unavailable of the kind USER if a node's settings are too weak, and
   *     RETRIABLE if they cannot be read
   */
  Result run() {
    List<String> errors = new ArrayList<>();
    Map<String, String> unread = members(errors);
    boolean hasMembers = !unread.isEmpty();
    if (hasMembers) {
      settingsById.keySet().retainAll(unread.values());
    }
    unread.values().removeAll(settingsById.keySet());
    urls.forEach(url -> read(url, unread, errors));
    List<NodeSettings> dataNodes =
        settingsById.values().stream().filter(node -> !node.engine.isEmpty()).toList();
    dataNodes.forEach(this::check);
    if (!hasMembers || !unread.isEmpty()) {
      throw StorageException.retriable(
          "the durability settings of Ignite's nodes%s cannot be read: %s"
              .formatted(
                  hasMembers ? " " + unread.keySet() : "",
                  errors.isEmpty()
                      ? "no URL leads to them"
                      : String.join("; ", new LinkedHashSet<>(errors))),
          ManagementClient.REMEDY);
    }
    return new Result(dataNodes.size());
  }

  /** Returns the ids of the members by name; none if no node responds. */
  private Map<String, String> members(List<String> errors) {
    Map<String, String> members = new TreeMap<>();
    for (int i = 0; i < urls.size() && members.isEmpty(); i++) {
      try {
        management
            .get(urls.get(i), "cluster/topology/logical")
            .forEach(
                node -> members.put(node.path("name").asString(""), node.path("id").asString("")));
      } catch (IOException e) {
        errors.add(urls.get(i) + ": " + IgniteFailures.describe(e));
      }
    }
    return members;
  }

  private void read(URI url, Map<String, String> unread, List<String> errors) {
    if (unread.isEmpty()) {
      return;
    }
    try {
      String name = management.get(url, "node/state").path("name").asString("");
      if (unread.containsKey(name)) {
        JsonNode settings = management.get(url, "configuration/node").path("ignite");
        String engine =
            settings
                .at("/storage/profiles")
                .valueStream()
                .filter(candidate -> candidate.path("name").asString("").equals(profile))
                .map(found -> found.path("engine").asString("unknown"))
                .findFirst()
                .orElse("");
        if (!engine.isEmpty()) {
          raftRetryWarning(name, settings).ifPresent(LOG::warn);
        }
        settingsById.put(
            unread.remove(name),
            new NodeSettings(name, settings.at("/raft/fsync").asBoolean(false), engine));
      }
    } catch (IOException e) {
      errors.add(url + ": " + IgniteFailures.describe(e));
    }
  }

  /**
   * The setting is no reason to refuse writes, because a refusal would cause the outage that the
   * setting prevents.
   */
  static Optional<String> raftRetryWarning(String node, JsonNode settings) {
    long retryMs = settings.at("/raft/retryTimeoutMillis").asLong(0);
    return retryMs >= MIN_RAFT_RETRY_MS && retryMs < RPC_TIMEOUT_MS
        ? Optional.empty()
        : Optional.of(
            ("Ignite's node %s has raft.retryTimeoutMillis=%s, which is not safe for a failover."
                    + " Set ignite.raft.retryTimeoutMillis=%s on that node and restart it.")
                .formatted(node, retryMs, MIN_RAFT_RETRY_MS));
  }

  private void check(NodeSettings node) {
    if (!PERSISTENT_ENGINES.contains(node.engine)) {
      throw StorageException.refused(
          "the storage profile %s of Ignite's node %s has the engine %s, which is not persistent"
              .formatted(profile, node.name, node.engine),
          "Set escrowmq.storage.ignite.storage-profile to a profile with aipersist or rocksdb.");
    }
    if (!node.fsync && durability != Durability.WRITTEN) {
      throw StorageException.refused(
          "Ignite's node "
              + node.name
              + " has raft.fsync=false, so a power cut can lose acknowledged messages",
          "Set ignite.raft.fsync=true on that node and restart it, or choose durability written.");
    }
  }
}
