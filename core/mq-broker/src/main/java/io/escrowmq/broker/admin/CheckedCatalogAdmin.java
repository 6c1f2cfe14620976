package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.User;
import java.util.List;
import java.util.Map;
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

  private interface PermissionCheck {
    void run(PermissionChecker checker);
  }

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
    requireOnAllShards(checker -> edits.forEach(edit -> requireToApply(checker, edit)));
    return permissionChecker.asAuthor(() -> admin.change(edits));
  }

  /**
   * Runs a check with the caller's permissions on each shard, because a change reaches all shards.
   */
  private void requireOnAllShards(PermissionCheck check) {
    check.run(permissionChecker);
    Map<Integer, Authority> shards =
        ShardAuthority.ofDiffering(admin, permissionChecker.authority(), permissionChecker.user());
    shards.forEach((shard, authority) -> requireOn(shard, authority, check));
  }

  private void requireOn(int shard, Authority authority, PermissionCheck check) {
    Caller caller = permissionChecker.caller();
    PermissionChecker checker =
        new PermissionChecker(authority, caller, permissionChecker.cluster());
    try {
      if (caller.currentPrincipal(authority).isEmpty()) {
        checker.throwIfRejected(
            Optional.of(
                "user " + caller.userName() + " is absent, is disabled, or has another secret"));
      }
      check.run(checker);
    } catch (BrokerException e) {
      if (e.code() != ErrorCode.NO_PERMISSION) {
        throw e;
      }
      throw new BrokerException(
          e.code(),
          "the change reaches all brokers, but on shard " + shard + ", " + e.getMessage(),
          "Name a broker, or ask an administrator of all brokers, such as escrowmq.security.admin-user, to resolve the difference that './mq cluster differences' shows.",
          e);
    }
  }

  private void requireToApply(PermissionChecker checker, ConfigurationEdit edit) {
    boolean removal = edit instanceof ConfigurationEdit.Removal;
    if (removal && edit.kind().equals(CatalogKind.TOPIC)) {
      checker.requireToDeleteTopic(broker, edit.name());
    } else if (removal && edit.kind().equals(CatalogKind.GROUP)) {
      checker.requireToDeleteGroup(broker, edit.name());
    } else if (!(edit instanceof ConfigurationEdit.Precondition)) {
      requireToChange(checker, edit.kind(), edit.name());
    }
  }

  @Override
  public CatalogResult resolve(CatalogKind<?> kind, String name, int shard, Runnable precondition) {
    requireOnAllShards(checker -> requireToChange(checker, kind, name));
    return permissionChecker.asAuthor(() -> admin.resolve(kind, name, shard, precondition));
  }

  private void requireToChange(PermissionChecker checker, CatalogKind<?> kind, String name) {
    if (kind.equals(CatalogKind.TOPIC)) {
      checker.requireToChangeTopic(broker, name);
    } else if (kind.equals(CatalogKind.GROUP)) {
      checker.requireGroup(name, PermissionChecker.CREATE_OR_UPDATE);
    } else if (kind.equals(CatalogKind.PAUSE)) {
      checker.requireGroup(name, PermissionChecker.UPDATE);
    } else if (kind.equals(CatalogKind.CHECK_RULES)) {
      checker.requireToChangeRules(CatalogKind.scopeOf(name), CatalogKind.subjectOf(name));
    } else {
      checker.requireRole(Role.ADMIN, "change the " + kind.label() + " " + name);
    }
  }
}
