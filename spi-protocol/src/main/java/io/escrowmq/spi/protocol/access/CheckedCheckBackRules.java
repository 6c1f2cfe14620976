package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.util.List;

/** Checks one caller's permissions on check-back rules, which require an operator role. */
record CheckedCheckBackRules(CheckRulesDesk rules, PermissionChecker permissionChecker)
    implements CheckRulesDesk {

  private void requireViewRole() {
    permissionChecker.requireRole(Role.LOOK, "view check-back rules");
  }

  private void requireToSettle(Scope scope, String name) {
    permissionChecker.requireRole(Role.SETTLE, "change check-back rules");
    if (scope == Scope.TOPIC) {
      permissionChecker.requireNotDenied(Resource.topic(name), PermissionChecker.PUB);
    }
  }

  @Override
  public List<Entry> all() {
    requireViewRole();
    return rules.all();
  }

  @Override
  public Rules of(String producerGroup, String topic) {
    requireViewRole();
    return rules.of(producerGroup, topic);
  }

  @Override
  public void put(Scope scope, String name, Rules wanted, String operator) {
    requireToSettle(scope, name);
    if (wanted.onGiveUp().filter(OnGiveUp.ROLLBACK::equals).isPresent()
        && permissionChecker.hasDeniedTopics()) {
      throw permissionChecker.rejection(
          ("user %s may not enable automatic rollback for the transactions of group %s: they"
                  + " may involve a topic to which an ACL entry denies the user access")
              .formatted(permissionChecker.user().name(), name));
    }
    rules.put(scope, name, wanted, operator);
  }

  @Override
  public boolean remove(Scope scope, String name, String operator) {
    requireToSettle(scope, name);
    return rules.remove(scope, name, operator);
  }
}
