package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.broker.topics.GroupCodec;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;

/** The consumer groups in the catalog. */
final class GroupCatalogTable implements CatalogTable<GroupConfig> {

  private final BrokerGroupDirectory directory;
  private final GroupTable groups;
  private final TopicManager topics;
  private final TimeSource time;

  GroupCatalogTable(
      BrokerGroupDirectory directory, GroupTable groups, TopicManager topics, TimeSource time) {
    this.directory = directory;
    this.groups = groups;
    this.topics = topics;
    this.time = time;
  }

  @Override
  public CatalogKind<GroupConfig> kind() {
    return CatalogKind.GROUP;
  }

  @Override
  public Bytes encode(GroupConfig group) {
    return GroupCodec.value(group, time.nowMs());
  }

  @Override
  public GroupConfig decode(String name, Bytes row) {
    return groups.resolved(stored(name, row));
  }

  private static GroupConfig stored(String name, Bytes row) {
    return GroupCodec.decode(new TableRow(Bytes.utf8(name), row, 1));
  }

  @Override
  public AuditedChange describe(
      String name, Optional<GroupConfig> before, Optional<GroupConfig> after, CatalogDraft draft) {
    return new AuditedChange(
        AuditedChange.actionOf("group", before, after),
        name,
        AuditDescriptions.of(before.orElse(null)),
        AuditDescriptions.of(after.orElse(null)));
  }

  @Override
  public void validate(
      String name, Optional<GroupConfig> before, Optional<GroupConfig> after, CatalogDraft draft) {
    after.ifPresentOrElse(directory::validate, () -> directory.requireChangeable(name));
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    groups.apply(name, row.map(it -> stored(name, it)), topics);
  }

  @Override
  public void erase(String name, boolean withOffsets) {
    apply(name, Optional.empty());
    groups.pauses().apply(name, Optional.empty());
    groups.bans().of(name).forEach(topic -> groups.bans().apply(name, topic, false));
    directory.deleteData(name, withOffsets, it -> topics.changes().ofCluster().erase(it, true));
  }
}
