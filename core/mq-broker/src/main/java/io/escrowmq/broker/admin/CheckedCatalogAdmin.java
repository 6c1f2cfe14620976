package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Checks one caller's permissions on the catalog, which equal those on one broker's objects. */
final class CheckedCatalogAdmin implements CatalogAdmin {

  /** The unchecked services. */
  private final BrokerServices broker;

  private final CatalogAdmin admin;
  private final PermissionChecker permissionChecker;

  CheckedCatalogAdmin(
      BrokerServices broker, CatalogAdmin admin, PermissionChecker permissionChecker) {
    this.broker = broker;
    this.admin = admin;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public List<Integer> shards() {
    requireToView();
    return admin.shards();
  }

  @Override
  public <V> Optional<CatalogObject<V>> find(CatalogKind<V> kind, String name) {
    if (kind.equals(CatalogKind.TOPIC)) {
      permissionChecker.requireTopic(name, PermissionChecker.DESCRIBE);
    } else if (kind.equals(CatalogKind.GROUP)) {
      permissionChecker.requireGroup(name, PermissionChecker.DESCRIBE);
    } else {
      requireToList(kind);
    }
    return admin.find(kind, name).map(this::redacted);
  }

  @Override
  public <V> List<CatalogObject<V>> list(CatalogKind<V> kind) {
    requireToList(kind);
    return admin.list(kind).stream().map(this::redacted).toList();
  }

  private void requireToList(CatalogKind<?> kind) {
    requireToView();
    if (kind.equals(CatalogKind.USER) || kind.equals(CatalogKind.ACL)) {
      permissionChecker.requireCluster(PermissionChecker.GET);
    } else if (!kind.equals(CatalogKind.QUOTA) && !kind.equals(CatalogKind.CHECK_RULES)) {
      permissionChecker.requireCluster(PermissionChecker.LIST);
    }
  }

  private void requireToView() {
    permissionChecker.requireRole(Role.LOOK, "view the configuration");
  }

  private <V> CatalogObject<V> redacted(CatalogObject<V> object) {
    UnaryOperator<V> redact =
        it ->
            it instanceof User user
                ? object.kind().type().cast(permissionChecker.redactUnlessAdmin(user))
                : it;
    SortedMap<Integer, V> byShard = new TreeMap<>(object.byShard());
    byShard.replaceAll((_, it) -> redact.apply(it));
    return new CatalogObject<>(
        object.kind(), object.name(), object.common().map(redact), byShard, object.differs());
  }

  @Override
  public Set<Integer> placement(String topic) {
    requireToView();
    return admin.placement(topic);
  }

  @Override
  public Set<String> streamApplications() {
    requireToView();
    return admin.streamApplications();
  }

  @Override
  public List<ShardDifference> differences() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return admin.differences();
  }

  @Override
  public CatalogResult change(List<ConfigurationEdit> edits) {
    List<ConfigurationEdit> checked = edits.stream().map(this::checked).toList();
    requireUserOfAllShards();
    return permissionChecker.asAuthor(() -> admin.change(checked));
  }

  /** Only this shard has authenticated the caller, but the change reaches all shards. */
  private void requireUserOfAllShards() {
    permissionChecker.throwIfRejected(
        permissionChecker
            .caller()
            .user()
            .flatMap(user -> admin.find(CatalogKind.USER, user.name()))
            .filter(it -> it.differs() && !it.byShard().keySet().containsAll(admin.shards()))
            .map(it ->
                "user %s exists on only some brokers. Name a broker, or resolve the difference that './mq cluster differences' shows"
                    .formatted(it.name())));
  }

  private ConfigurationEdit checked(ConfigurationEdit edit) {
    boolean removal = edit instanceof ConfigurationEdit.Removal;
    if (removal && edit.kind().equals(CatalogKind.TOPIC)) {
      permissionChecker.requireToDeleteTopic(broker, edit.name());
    } else if (removal && edit.kind().equals(CatalogKind.GROUP)) {
      permissionChecker.requireToDeleteGroup(broker, edit.name());
    } else {
      requireToChange(edit.kind(), edit.name(), Optional.empty());
    }
    return edit instanceof ConfigurationEdit.Update<?> update ? checkingValues(update) : edit;
  }

  private <V> ConfigurationEdit checkingValues(ConfigurationEdit.Update<V> edit) {
    return new ConfigurationEdit.Update<>(
        edit.kind(),
        edit.name(),
        before -> {
          Optional<V> after = edit.change().apply(before);
          requireToChange(edit.kind(), edit.name(), after);
          return after;
        });
  }

  @Override
  public CatalogResult resolve(CatalogKind<?> kind, String name, int shard) {
    requireToChange(
        kind,
        name,
        admin.find(kind, name).flatMap(it -> Optional.ofNullable(it.byShard().get(shard))));
    return permissionChecker.asAuthor(() -> admin.resolve(kind, name, shard));
  }

  private void requireToChange(CatalogKind<?> kind, String name, Optional<?> value) {
    if (kind.equals(CatalogKind.TOPIC)) {
      permissionChecker.requireToChangeTopic(broker, name);
    } else if (kind.equals(CatalogKind.GROUP)) {
      permissionChecker.requireGroup(name, PermissionChecker.CREATE_OR_UPDATE);
    } else if (kind.equals(CatalogKind.PAUSE)) {
      permissionChecker.requireGroup(name, PermissionChecker.UPDATE);
    } else if (kind.equals(CatalogKind.CHECK_RULES)) {
      permissionChecker.requireToChangeRules(
          CatalogKind.scopeOf(name),
          CatalogKind.subjectOf(name),
          value.map(CheckRulesDesk.Rules.class::cast));
    } else {
      permissionChecker.requireRole(Role.ADMIN, "change the " + kind.label() + " " + name);
    }
  }
}
