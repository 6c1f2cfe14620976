package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.util.List;

/** Checks one caller's permissions on check-back rules, which require an operator role. */
record CheckedRules(CheckRulesDesk rules, PermissionChecker permissionChecker)
    implements CheckRulesDesk {

  private void requireViewRole() {
    permissionChecker.requireRole(
        Role.LOOK, "see when producers are asked about their transactions");
  }

  private void requireToSettle(Scope scope, String name) {
    permissionChecker.requireRole(
        Role.SETTLE, "change when producers are asked about their transactions");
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
        && permissionChecker.isDeniedTopics()) {
      throw permissionChecker.rejection(
          ("user %s may not let transactions of group %s be rolled back automatically: they"
                  + " may concern a topic that an entry denies the user")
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
