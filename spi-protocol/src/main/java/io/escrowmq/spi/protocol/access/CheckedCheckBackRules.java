package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.util.List;

/** Checks one caller's permissions on check-back rules, which require an operator role. */
record CheckedCheckBackRules(CheckRulesDesk rules, PermissionChecker permissionChecker)
    implements CheckRulesDesk {

  private void requireViewRole() {
    permissionChecker.requireRole(Role.LOOK, "view check-back rules");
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
  public void validate(Scope scope, String name, Rules wanted) {
    permissionChecker.requireToChangeRules(scope, name);
    rules.validate(scope, name, wanted);
  }

  @Override
  public void put(Scope scope, String name, Rules wanted, String operator) {
    permissionChecker.requireToChangeRules(scope, name);
    rules.put(scope, name, wanted, operator);
  }

  @Override
  public boolean remove(Scope scope, String name, String operator) {
    permissionChecker.requireToChangeRules(scope, name);
    return rules.remove(scope, name, operator);
  }
}
