package io.escrowmq.broker.admin;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** An object about which the shards disagree, described without secrets. */
public record ShardDifference(CatalogKind<?> kind, String name, List<Variant> variants) {

  /** The state that some shards share. The settings are empty if these shards lack the object. */
  public record Variant(List<Integer> shards, Optional<Map<String, Object>> settings) {}

  static ShardDifference of(CatalogObject<?> object, List<Integer> shards) {
    Map<Optional<Map<String, Object>>, List<Integer>> variants = new LinkedHashMap<>();
    for (int shard : object.kind().equals(CatalogKind.TOPIC) ? object.byShard().keySet() : shards) {
      variants
          .computeIfAbsent(
              Optional.ofNullable(object.byShard().get(shard)).map(it -> describe(it, object)),
              _ -> new ArrayList<>())
          .add(shard);
    }
    return new ShardDifference(
        object.kind(),
        object.name(),
        variants.entrySet().stream().map(it -> new Variant(it.getValue(), it.getKey())).toList());
  }

  private static Map<String, Object> describe(Object value, CatalogObject<?> object) {
    Map<String, Object> settings = new LinkedHashMap<>();
    switch (value) {
      case TopicConfig topic -> {
        settings.putAll(AuditDescriptions.of(topic));
        settings.keySet().removeAll(Set.of("readQueues", "writeQueues"));
        settings.put("template", (topic.permission() & TopicConfig.INHERIT) != 0);
        settings.put("systemFlag", topic.systemFlag());
      }
      case User user -> {
        List<Secret> secrets =
            object.byShard().values().stream().map(it -> ((User) it).secret()).distinct().toList();
        settings.putAll(AuditDescriptions.of(user));
        settings.put(
            "secret", "variant " + (secrets.indexOf(user.secret()) + 1) + " of " + secrets.size());
      }
      case GroupConfig group -> settings.putAll(AuditDescriptions.of(group));
      case Acl acl -> settings.putAll(AuditDescriptions.of(acl));
      case QuotaLimits limits ->
          new TreeMap<>(limits.values())
              .forEach((kind, limit) -> settings.put(kind.label(), limit));
      case CheckRulesDesk.Rules rules -> describeRules(rules, settings);
      case Instant _ -> settings.put("paused", true);
      default -> settings.put(object.kind().label(), value.toString());
    }
    return settings;
  }

  private static void describeRules(CheckRulesDesk.Rules rules, Map<String, Object> settings) {
    new TreeMap<>(
            Map.<String, Optional<?>>of(
                "first",
                rules.first(),
                "interval",
                rules.interval(),
                "backoffPercent",
                rules.backoffPercent(),
                "maxInterval",
                rules.maxInterval(),
                "jitterPercent",
                rules.jitterPercent(),
                "limit",
                rules.limit(),
                "maxAge",
                rules.maxAge()))
        .forEach((name, value) -> value.ifPresent(it -> settings.put(name, it)));
  }
}
