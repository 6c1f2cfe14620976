package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogImage;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.broker.catalog.ClusterCatalog;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.streams.StreamEngine;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and changes the catalog for operators. Checks no permissions. */
public final class ClusterConfiguration implements CatalogAdmin {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterConfiguration.class);

  private final ClusterCatalog catalog;
  private final PeerShards peers;
  private final Tables ownTables;
  private final Optional<User> administrator;

  /** Creates the service, with the user that the settings define and that no table has. */
  public ClusterConfiguration(
      ClusterCatalog catalog, PeerShards peers, Tables ownTables, Optional<User> administrator) {
    this.catalog = catalog;
    this.peers = peers;
    this.ownTables = ownTables;
    this.administrator = administrator;
  }

  @Override
  public List<Integer> shards() {
    return IntStream.range(0, peers.count()).boxed().toList();
  }

  @Override
  public <V> Optional<CatalogObject<V>> find(CatalogKind<V> kind, String name) {
    return fromSettings(kind)
        .filter(it -> it.name().equals(name))
        .or(() -> requireActive(catalog.find(kind, name)));
  }

  @Override
  public <V> List<CatalogObject<V>> list(CatalogKind<V> kind) {
    Map<String, CatalogObject<V>> all = new TreeMap<>();
    Stream.concat(requireActive(catalog.list(kind)).stream(), fromSettings(kind).stream())
        .forEach(it -> all.put(it.name(), it));
    return List.copyOf(all.values());
  }

  /** Keeps an inactive catalog from passing for an empty one. */
  private <T> T requireActive(T read) {
    if (!catalog.isActive()) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "this broker has not loaded the catalog",
          "Repeat the request; the server's log has the cause.");
    }
    return read;
  }

  private <V> Optional<CatalogObject<V>> fromSettings(CatalogKind<V> kind) {
    return administrator
        .filter(kind.type()::isInstance)
        .map(it -> BrokerConfiguration.objectOf(kind, it.name(), it, shards()));
  }

  @Override
  public Set<Integer> placement(String topic) {
    CatalogImage image = catalog.image();
    return shards().stream()
        .filter(shard -> image.rowOn(shard, CatalogKind.TOPIC, topic).isPresent())
        .filter(shard ->
            image
                .routeOn(shard, TopicConfig.of(topic, 1))
                .filter(TopicConfig::writable)
                .isPresent())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Override
  public Set<String> streamApplications() {
    Set<String> names = new HashSet<>();
    for (int shard : shards()) {
      try {
        names.addAll(
            StreamEngine.applicationsIn(shard == peers.self() ? ownTables : peers.tables(shard)));
      } catch (StorageException e) {
        // A deletion is safe without these names, because each broker previews it.
        LOG.warn("cannot read the stream applications of shard {}: {}", shard, e.getMessage());
      }
    }
    return names;
  }

  @Override
  public CatalogResult change(List<ConfigurationEdit> edits) {
    return catalog.change(draft -> edits.forEach(edit -> apply(edit, draft)));
  }

  private static void apply(ConfigurationEdit edit, CatalogDraft draft) {
    switch (edit) {
      case ConfigurationEdit.Precondition<?> it -> check(it, draft);
      case ConfigurationEdit.Update<?> it -> update(it, draft);
      case ConfigurationEdit.GroupOverride it ->
          draft.put(CatalogKind.GROUP, it.name(), it.group(), it.shards());
      case ConfigurationEdit.TopicExtension it -> draft.extendTopic(it.topic());
      case ConfigurationEdit.TopicUpdate it ->
          draft.updateTopic(it.name(), it.change(), it.placement(), it.maxUnread());
      case ConfigurationEdit.Removal it when it.kind().equals(CatalogKind.TOPIC) ->
          draft.removeTopic(it.name(), it.maxUnread());
      case ConfigurationEdit.Removal it -> draft.remove(it.kind(), it.name());
    }
  }

  private static <V> void check(ConfigurationEdit.Precondition<V> edit, CatalogDraft draft) {
    edit.check().accept(draft.find(edit.kind(), edit.name()));
  }

  private static <V> void update(ConfigurationEdit.Update<V> edit, CatalogDraft draft) {
    draft.update(edit.kind(), edit.name(), edit.change());
  }

  @Override
  public List<ShardDifference> differences() {
    return peers.count() == 1
        ? List.of()
        : catalog.differences().stream().map(it -> ShardDifference.of(it, shards())).toList();
  }

  @Override
  public CatalogResult resolve(CatalogKind<?> kind, String name, int shard, Runnable precondition) {
    return catalog.change(draft -> {
      precondition.run();
      draft.copyFrom(kind, name, shard);
    });
  }
}
