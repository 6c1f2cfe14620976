package io.escrowmq.node;

import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Settings that shape a shard's broker, whichever server serves it. One that opens a shard compares
 * its own with those of the server before, which left them in a row, and leaves its own: else a
 * broker would keep messages for another time, or ask nobody who he is, only because it moved.
 */
final class CommonSettings {

  private static final Logger log = LoggerFactory.getLogger(CommonSettings.class);

  private static final String TABLE = "settings";
  private static final Bytes KEY = Bytes.utf8("common");
  private static final String SERVER = "server";
  private static final String CLUSTER = "escrowmq.cluster.name";
  private static final String BROKER = "escrowmq.cluster.broker-name";
  private static final String SECURITY = "escrowmq.security.enabled";
  private static final String FOUR_EYES = "escrowmq.transactions.four-eyes";

  private final String server;
  private final Predicate<String> isThere;

  /** {@code isThere} says whether a server of that name runs now. */
  CommonSettings(String server, Predicate<String> isThere) {
    this.server = server;
    this.isThere = isThere;
  }

  /**
   * Compares, and leaves word for the next server. Blocks. Throws if the shard would become another
   * broker, or open to everybody, while the server that had it before still runs.
   */
  void agree(int shard, Storage storage, NodeSettings node) {
    SortedMap<String, String> here = of(node, shard);
    Optional<String> row = storage.tables().get(TABLE, KEY).map(TableRow::value).map(Bytes::asUtf8);
    Map<String, String> before = row.map(CommonSettings::parse).orElse(Map.of());
    String other = before.getOrDefault(SERVER, "");
    here.forEach((setting, value) -> {
      String there = before.getOrDefault(setting, value);
      if (!there.equals(value)) {
        differs(shard, setting, value, there, other);
      }
    });
    here.put(SERVER, server);
    String text =
        here.entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .collect(Collectors.joining("\n"));
    if (!row.equals(Optional.of(text))) {
      var _ =
          Failures.await(
              storage.write(WriteBatch.of(new Mutation.Put(TABLE, KEY, Bytes.utf8(text)))));
    }
  }

  private void differs(int shard, String setting, String here, String there, String other) {
    String what =
        "%s is %s on server %s and %s on server %s".formatted(setting, here, server, there, other);
    boolean becomesAnother = setting.equals(CLUSTER) || setting.equals(BROKER);
    boolean opens = (setting.equals(SECURITY) || setting.equals(FOUR_EYES)) && here.equals("false");
    if ((becomesAnother || opens) && isThere.test(other)) {
      throw new NodeStartException(
          "Servers of one store have different settings",
          "shard " + shard,
          what,
          "Set the same on all servers. To change it, stop all of them first.",
          null);
    }
    log.warn(
        "{}, which served shard {} before. From now on this server's counts there: set the same on"
            + " all servers",
        what,
        shard);
  }

  /** By the name that operators know. */
  private static SortedMap<String, String> of(NodeSettings node, int shard) {
    BrokerSettings broker = node.broker();
    StorageSettings storage = node.storage();
    SortedMap<String, String> all = new TreeMap<>();
    all.put(CLUSTER, broker.cluster());
    all.put(BROKER, broker.name().replaceFirst("-" + shard + "$", ""));
    all.put(SECURITY, Boolean.toString(broker.security().enforced()));
    all.put("escrowmq.topics.auto-create", Boolean.toString(broker.topics().autoCreate()));
    all.put("escrowmq.topics.default-queues", Integer.toString(broker.topics().queues()));
    all.put("escrowmq.storage.durability", storage.durability().name());
    all.put("escrowmq.storage.retention.max-age", storage.retention().maxAge().toString());
    all.put("escrowmq.storage.retention.max-bytes", Long.toString(storage.retention().maxBytes()));
    all.put("escrowmq.storage.decision-retention", storage.decisionRetention().toString());
    all.put(FOUR_EYES, Boolean.toString(broker.transactions().fourEyes().required()));
    return all;
  }

  private static Map<String, String> parse(String text) {
    return text.lines()
        .map(line -> line.split("=", 2))
        .collect(Collectors.toMap(parts -> parts[0], parts -> parts[parts.length - 1]));
  }
}
