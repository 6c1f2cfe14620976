package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The configuration of one broker, through that broker's services and their permission checks. The
 * catalog adopts a change as a difference.
 */
public final class BrokerConfiguration implements ConfigurationAdmin {
  private final BrokerServices broker;
  private final int shard;

  public BrokerConfiguration(BrokerServices broker, int shard) {
    this.broker = broker;
    this.shard = shard;
  }

  static <V> CatalogObject<V> objectOf(
      CatalogKind<V> kind, String name, Object value, List<Integer> shards) {
    SortedMap<Integer, V> byShard = new TreeMap<>();
    shards.forEach(it -> byShard.put(it, kind.type().cast(value)));
    return new CatalogObject<>(kind, name, Optional.empty(), byShard, false);
  }

  @Override
  public List<Integer> shards() {
    return List.of(shard);
  }

  @Override
  public <V> Optional<CatalogObject<V>> find(CatalogKind<V> kind, String name) {
    return valueOf(kind, name).map(it -> objectOf(kind, name, it, shards()));
  }

  private Optional<?> valueOf(CatalogKind<?> kind, String name) {
    if (kind.equals(CatalogKind.TOPIC)) {
      return broker.topics().configured(name);
    } else if (kind.equals(CatalogKind.GROUP)) {
      return broker.operations().groups().find(name);
    } else if (kind.equals(CatalogKind.PAUSE)) {
      return BrokerAdmin.of(broker).groups().status(name).pausedAt();
    } else if (kind.equals(CatalogKind.USER)) {
      return broker.authority().users().find(name);
    } else if (kind.equals(CatalogKind.ACL)) {
      return broker.authority().acls().find(name);
    }
    return Optional.ofNullable(valuesOf(kind).get(name));
  }

  @Override
  public <V> List<CatalogObject<V>> list(CatalogKind<V> kind) {
    return valuesOf(kind).entrySet().stream()
        .map(it -> objectOf(kind, it.getKey(), it.getValue(), shards()))
        .toList();
  }

  private Map<String, Object> valuesOf(CatalogKind<?> kind) {
    Map<String, Object> values = new TreeMap<>();
    if (kind.equals(CatalogKind.TOPIC)) {
      broker.topics().list().forEach(it -> values.put(it.name(), it));
    } else if (kind.equals(CatalogKind.GROUP)) {
      broker.operations().groups().list().forEach(it -> values.put(it.name(), it));
    } else if (kind.equals(CatalogKind.USER)) {
      broker.authority().users().list().forEach(it -> values.put(it.name(), it));
    } else if (kind.equals(CatalogKind.ACL)) {
      broker.authority().acls().list().forEach(it -> values.put(it.user(), it));
    } else if (kind.equals(CatalogKind.QUOTA)) {
      broker
          .operations()
          .quotas()
          .list()
          .forEach((entity, it) -> values.put(CatalogKind.nameOf(entity), it));
    } else if (kind.equals(CatalogKind.CHECK_RULES)) {
      rules()
          .all()
          .forEach(it -> values.put(CatalogKind.nameOf(it.scope(), it.name()), it.rules()));
    } else {
      throw unsupported(kind);
    }
    return values;
  }

  @Override
  public Set<Integer> placement(String topic) {
    return Set.of(shard);
  }

  @Override
  public Set<String> streamApplications() {
    return BrokerAdmin.of(broker).catalog().streamApplications();
  }

  @Override
  public CatalogResult change(List<ConfigurationEdit> edits) {
    Map<String, TopicChanges.Effect> effects = new TreeMap<>();
    for (ConfigurationEdit edit : edits) {
      switch (edit) {
        case ConfigurationEdit.Precondition<?> it -> check(it);
        case ConfigurationEdit.Update<?> it -> update(it);
        case ConfigurationEdit.GroupOverride it -> store(it.name(), it.group());
        case ConfigurationEdit.TopicExtension it -> throw unsupported(it.kind());
        case ConfigurationEdit.TopicUpdate it ->
            effects.put(
                it.name(),
                broker
                    .topics()
                    .changes()
                    .update(
                        it.change().apply(broker.topics().configured(it.name())), it.maxUnread()));
        case ConfigurationEdit.Removal it when it.kind().equals(CatalogKind.TOPIC) ->
            effects.put(it.name(), broker.topics().changes().delete(it.name(), it.maxUnread()));
        case ConfigurationEdit.Removal it -> remove(it.kind(), it.name());
      }
      if (!effects.values().stream().allMatch(TopicChanges.Effect::applied)) {
        return new CatalogResult(false, 0, List.of(), effects);
      }
    }
    return new CatalogResult(true, 0, List.of(), effects);
  }

  private <V> void check(ConfigurationEdit.Precondition<V> edit) {
    edit.check().accept(find(edit.kind(), edit.name()));
  }

  private <V> void update(ConfigurationEdit.Update<V> edit) {
    String name = edit.name();
    Function<Optional<?>, Optional<V>> change =
        it -> edit.change().apply(it.map(edit.kind().type()::cast));
    Optional<?> before = valueOf(edit.kind(), name);
    if (edit.kind().equals(CatalogKind.ACL)) {
      broker
          .authority()
          .acls()
          .update(
              name,
              acl ->
                  change
                      .apply(Optional.of(acl).filter(it -> !it.isEmpty()))
                      .map(Acl.class::cast)
                      .orElse(Acl.empty(name)));
    } else if (edit.kind().equals(CatalogKind.USER) && before.isPresent()) {
      broker
          .authority()
          .users()
          .update(name, user -> (User) change.apply(Optional.of(user)).orElseThrow());
    } else if (edit.kind().equals(CatalogKind.PAUSE)) {
      BrokerAdmin.of(broker).groups().setPaused(name, change.apply(before).isPresent());
    } else {
      change.apply(before).ifPresent(it -> store(name, it));
    }
  }

  private void store(String name, Object value) {
    switch (value) {
      case GroupConfig group -> broker.operations().groups().createOrUpdate(group);
      case User user -> broker.authority().users().create(user);
      case QuotaLimits limits ->
          broker.operations().quotas().put(CatalogKind.quotaEntityOf(name), limits);
      case CheckRulesDesk.Rules wanted ->
          rules()
              .put(
                  CatalogKind.scopeOf(name),
                  CatalogKind.subjectOf(name),
                  wanted,
                  Author.current().user());
      default -> throw new IllegalArgumentException("cannot store a " + value.getClass());
    }
  }

  private void remove(CatalogKind<?> kind, String name) {
    if (kind.equals(CatalogKind.GROUP)) {
      broker.operations().groups().delete(name, true);
    } else if (kind.equals(CatalogKind.USER)) {
      broker.authority().users().delete(name);
    } else if (kind.equals(CatalogKind.QUOTA)) {
      broker.operations().quotas().remove(CatalogKind.quotaEntityOf(name));
    } else if (kind.equals(CatalogKind.CHECK_RULES)) {
      rules()
          .remove(CatalogKind.scopeOf(name), CatalogKind.subjectOf(name), Author.current().user());
    } else {
      throw unsupported(kind);
    }
  }

  private CheckRulesDesk rules() {
    return broker.operations().transactionAdmin().rules();
  }

  private static IllegalArgumentException unsupported(CatalogKind<?> kind) {
    return new IllegalArgumentException("unsupported for one broker: " + kind.label());
  }
}
