package io.escrowmq.broker.audit;

import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.User;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Describes topics, groups, users and ACLs as maps for the audit log. Secrets are omitted, and null
 * yields an empty map.
 */
public final class AuditDescriptions {

  private AuditDescriptions() {}

  public static Map<String, Object> of(@Nullable TopicConfig topic) {
    Map<String, Object> fields = new LinkedHashMap<>();
    if (topic != null) {
      fields.put("readQueues", topic.readQueues());
      fields.put("writeQueues", topic.writeQueues());
      fields.put("readable", topic.readable());
      fields.put("writable", topic.writable());
      fields.put("ordered", topic.ordered());
      fields.put("attributes", new TreeMap<>(topic.attributes()));
    }
    return fields;
  }

  public static Map<String, Object> of(@Nullable GroupConfig group) {
    Map<String, Object> fields = new LinkedHashMap<>();
    if (group != null) {
      fields.put("consumes", group.consumes());
      fields.put("broadcasts", group.broadcasts());
      fields.put("ordered", group.ordered());
      fields.put("notifies", group.notifies());
      fields.put("retryQueues", group.retryQueues());
      fields.put("maxRetries", group.maxRetries());
      fields.put("retryPolicy", of(group.retryPolicy()));
      fields.put("attributes", new TreeMap<>(group.attributes()));
      fields.put("others", new TreeMap<>(group.others()));
    }
    return fields;
  }

  private static Map<String, Object> of(RetryPolicy policy) {
    return switch (policy) {
      case RetryPolicy.Levels _ -> Map.of("type", "LEVELS");
      case RetryPolicy.Exponential growing ->
          new TreeMap<>(
              Map.of(
                  "type", "EXPONENTIAL",
                  "initialMs", growing.initialMs(),
                  "maxMs", growing.maxMs(),
                  "multiplier", growing.multiplier()));
      case RetryPolicy.Customized listed ->
          new TreeMap<>(Map.of("type", "CUSTOMIZED", "delaysMs", listed.effectiveDelaysMs()));
    };
  }

  public static Map<String, Object> of(@Nullable User user) {
    Map<String, Object> fields = new LinkedHashMap<>();
    if (user != null) {
      fields.put("type", user.type().name());
      fields.put("enabled", user.status() == User.Status.ENABLED);
      fields.put("roles", user.roles());
    }
    return fields;
  }

  /** Describes a user's permissions. */
  public static Map<String, Object> of(@Nullable Acl acl) {
    Map<String, Object> fields = new LinkedHashMap<>();
    if (acl != null && !acl.custom().isEmpty()) {
      fields.put("entries", entries(acl.custom()));
    }
    if (acl != null && !acl.defaults().isEmpty()) {
      fields.put("defaults", entries(acl.defaults()));
    }
    return fields;
  }

  private static List<Map<String, Object>> entries(List<PolicyEntry> entries) {
    return entries.stream().map(AuditDescriptions::of).toList();
  }

  private static Map<String, Object> of(PolicyEntry entry) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("resource", entry.resources().text());
    fields.put("actions", entry.actions().stream().map(Action::label).sorted().toList());
    fields.put("decision", entry.decision().name());
    if (!entry.sources().isEmpty()) {
      fields.put("addresses", entry.sources().stream().map(AddressRange::text).toList());
    }
    return fields;
  }
}
