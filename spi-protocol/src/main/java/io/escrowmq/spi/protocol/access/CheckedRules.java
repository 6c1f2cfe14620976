package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.util.List;

/**
 * Checks one caller's permissions on check-back rules, which require an operator role.
 */
record CheckedRules(CheckRulesDesk rules, Access access) implements CheckRulesDesk {

  private void requireToLook() {
    access.requireRole(Role.LOOK, "see when producers are asked about their transactions");
  }

  private void requireToSettle(Scope scope, String name) {
    access.requireRole(Role.SETTLE, "change when producers are asked about their transactions");
    if (scope == Scope.TOPIC) {
      access.requireNotDenied(Resource.topic(name), Access.PUB);
    }
  }

  @Override
  public List<Entry> all() {
    requireToLook();
    return rules.all();
  }

  @Override
  public Rules of(String producerGroup, String topic) {
    requireToLook();
    return rules.of(producerGroup, topic);
  }

  @Override
  public void put(Scope scope, String name, Rules wanted, String operator) {
    requireToSettle(scope, name);
    if (wanted.onGiveUp().filter(OnGiveUp.ROLLBACK::equals).isPresent()
        && access.isDeniedTopics()) {
      throw access.refused(
          ("user %s may not let transactions of group %s be rolled back automatically: they" + " may concern a topic that an entry denies the user")
              .formatted(access.user().name(), name));
    }
    rules.put(scope, name, wanted, operator);
  }

  @Override
  public boolean remove(Scope scope, String name, String operator) {
    requireToSettle(scope, name);
    return rules.remove(scope, name, operator);
  }
}
