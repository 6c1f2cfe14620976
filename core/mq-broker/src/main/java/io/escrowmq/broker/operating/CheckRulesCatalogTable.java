package io.escrowmq.broker.operating;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.audit.AuditJson;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.rules.CheckRuleRegistry;
import io.escrowmq.tx.rules.CheckRulesCodec;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The check-back rules of producer groups and topics in the catalog. */
public final class CheckRulesCatalogTable implements CatalogTable<Rules> {

  private final CheckRuleRegistry registry;
  private final TimeSource time;

  public CheckRulesCatalogTable(CheckRuleRegistry registry, TimeSource time) {
    this.registry = registry;
    this.time = time;
  }

  @Override
  public CatalogKind<Rules> kind() {
    return CatalogKind.CHECK_RULES;
  }

  @Override
  public Bytes encode(Rules rules) {
    return CheckRulesCodec.encode(rules);
  }

  @Override
  public Rules decode(String name, Bytes row) {
    return CheckRulesCodec.decode(row);
  }

  @Override
  public AuditedChange describe(
      String name, Optional<Rules> before, Optional<Rules> after, CatalogDraft draft) {
    return new AuditedChange(
        after.isPresent() ? "rules.set" : "rules.remove",
        CatalogKind.scopeOf(name).name().toLowerCase(Locale.ROOT)
            + " "
            + CatalogKind.subjectOf(name),
        AuditJson.read(json(before)),
        AuditJson.read(json(after)));
  }

  @Override
  public void validate(
      String name, Optional<Rules> before, Optional<Rules> after, CatalogDraft draft) {
    after.ifPresent(rules ->
        CheckRulesAdmin.validate(
            registry, CatalogKind.scopeOf(name), CatalogKind.subjectOf(name), rules));
  }

  @Override
  public List<Mutation> recordsOf(
      String name, Optional<Rules> before, Optional<Rules> after, CatalogDraft draft) {
    return List.of(
        AuditTrail.ruleChange(
            new AuditTrail.RuleChange(
                CatalogKind.scopeOf(name),
                CatalogKind.subjectOf(name),
                json(before),
                json(after),
                Author.current().user()),
            time.nowMs()));
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    registry.apply(CatalogKind.scopeOf(name), CatalogKind.subjectOf(name), row);
  }

  private String json(Optional<Rules> rules) {
    return encode(rules.orElse(CheckRulesCodec.NONE)).asUtf8();
  }
}
