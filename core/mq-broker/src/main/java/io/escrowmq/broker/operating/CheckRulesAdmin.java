package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.tx.audit.AuditJson;
import io.escrowmq.tx.rules.CheckRuleRegistry;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Exposes the coordinator's check-back rules to operators. Changes are subject to the broker's
 * admission control.
 */
public final class CheckRulesAdmin implements CheckRulesDesk {

  private final CheckRuleRegistry registry;
  private final BrokerAdmissionControl admissionControl;
  private final StoredAuditLog audit;

  public CheckRulesAdmin(
      CheckRuleRegistry registry, BrokerAdmissionControl admissionControl, StoredAuditLog audit) {
    this.registry = registry;
    this.admissionControl = admissionControl;
    this.audit = audit;
  }

  @Override
  public List<Entry> all() {
    return registry.all();
  }

  @Override
  public Rules of(String producerGroup, String topic) {
    return registry.of(producerGroup, topic).rules();
  }

  @Override
  public void validate(Scope scope, String name, Rules rules) {
    validate(registry, scope, name, rules);
  }

  static void validate(CheckRuleRegistry registry, Scope scope, String name, Rules rules) {
    checked(() -> {
      checkName(scope, name);
      registry.validate(scope, name, rules);
      return true;
    });
  }

  @Override
  public void put(Scope scope, String name, Rules rules, String operator) {
    checked(() -> {
      admissionControl.checkOpen();
      checkName(scope, name);
      registry.put(scope, name, rules, operator, record("rules.set", scope, name));
      return true;
    });
  }

  @Override
  public boolean remove(Scope scope, String name, String operator) {
    return checked(() -> {
      admissionControl.checkOpen();
      return registry.remove(scope, name, operator, record("rules.remove", scope, name));
    });
  }

  private CheckRuleRegistry.ExtraMutations record(String action, Scope scope, String name) {
    return (before, after) ->
        List.of(
            audit.record(
                action,
                scope.name().toLowerCase(Locale.ROOT) + " " + name,
                AuditJson.read(before),
                AuditJson.read(after)));
  }

  private static boolean checked(Supplier<Boolean> call) {
    return BrokerExceptions.translate(
        call, "See docs/reference/transactions.md for the rules and their ranges.");
  }

  private static void checkName(Scope scope, String name) {
    switch (scope) {
      case GROUP -> TopicNames.checkGroup(name);
      case TOPIC -> TopicNames.requireLegal("topic", name);
    }
  }
}
