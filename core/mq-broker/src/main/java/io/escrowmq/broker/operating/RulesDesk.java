package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Gate;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.tx.audit.AuditJson;
import io.escrowmq.tx.rules.RuleBook;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Exposes the coordinator's check-back rules to operators. Changes are subject to the broker's admission control.
 */
public record RulesDesk(RuleBook book, Gate gate, StoredAuditLog audit) implements CheckRulesDesk {

  @Override
  public List<Entry> all() {
    return book.all();
  }

  @Override
  public Rules of(String producerGroup, String topic) {
    return book.of(producerGroup, topic).rules();
  }

  @Override
  public void put(Scope scope, String name, Rules wanted, String operator) {
    checked(() -> {
      gate.checkOpen();
      switch (scope) {
        case GROUP -> TopicNames.checkGroup(name);
        case TOPIC -> TopicNames.requireLegal("topic", name);
      }
      book.put(scope, name, wanted, operator, record("rules.set", scope, name));
      return true;
    });
  }

  @Override
  public boolean remove(Scope scope, String name, String operator) {
    return checked(() -> {
      gate.checkOpen();
      return book.remove(scope, name, operator, record("rules.remove", scope, name));
    });
  }

  private RuleBook.Beside record(String action, Scope scope, String name) {
    return (before, after) ->
        List.of(
            audit.record(
                action,
                scope.name().toLowerCase(Locale.ROOT) + " " + name,
                AuditJson.read(before),
                AuditJson.read(after)));
  }

  private static boolean checked(Supplier<Boolean> call) {
    return Failures.translate(call, "docs/transactions.md describes the rules and their ranges.");
  }
}
