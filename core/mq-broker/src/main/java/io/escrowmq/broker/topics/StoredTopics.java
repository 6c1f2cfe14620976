package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads the topics of a broker on another server from its rows in the shared store. Blocking,
 * stateless.
 */
public final class StoredTopics {

  private final BrokerSettings settings;
  private final Tables tables;

  /**
   * Creates an instance.
   *
   * @param settings the settings of the remote broker
   * @param tables the tables of the remote broker
   */
  public StoredTopics(BrokerSettings settings, Tables tables) {
    this.settings = settings;
    this.tables = tables;
  }

  /**
   * Returns the result that the broker would give for {@link
   * io.escrowmq.spi.protocol.TopicServices#route}.
   */
  public Optional<TopicConfig> route(String topic) {
    Optional<TableRow> row = tables.get(TopicCodec.TABLE, TopicCodec.key(topic));
    return row.isPresent()
        ? row.map(TopicCodec::decode)
        : virtualRoute(settings, this::knowsGroup, topic);
  }

  /** Returns the route that a broker offers for a name that it does not store as a topic. */
  public static Optional<TopicConfig> virtualRoute(
      BrokerSettings settings, Predicate<String> knownGroup, String topic) {
    return new VirtualTopicRoutes(settings, knownGroup).route(topic);
  }

  /** Completes a stored group with a broker's defaults. */
  public static GroupConfig withDefaults(GroupConfig stored, BrokerSettings settings) {
    return GroupTable.resolved(stored, settings.topics());
  }

  /** Returns all configured topics in name order. */
  public List<TopicConfig> list() {
    return TableScan.all(tables, TopicCodec.TABLE).stream().map(TopicCodec::decode).toList();
  }

  public Optional<GroupConfig> group(String name) {
    return tables
        .get(GroupTable.TABLE, GroupCodec.key(name))
        .map(GroupCodec::decode)
        .map(group -> withDefaults(group, settings));
  }

  private boolean knowsGroup(String group) {
    return tables.get(GroupTable.TABLE, Bytes.utf8(group)).isPresent();
  }
}
