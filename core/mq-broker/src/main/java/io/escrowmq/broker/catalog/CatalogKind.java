package io.escrowmq.broker.catalog;

import io.escrowmq.broker.topics.GroupCodec;
import io.escrowmq.broker.topics.TopicCodec;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.tx.rules.CheckRuleRegistry;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A kind of object in the catalog. An object's name is the key of its row.
 *
 * @param table the table in which each shard has its rows of this kind
 * @param label the kind's name in texts for operators
 * @param <V> the type of an object's value
 */
public record CatalogKind<V>(String table, String label, Class<V> type) {
  public static final CatalogKind<TopicConfig> TOPIC =
      new CatalogKind<>(TopicCodec.TABLE, "topic", TopicConfig.class);
  public static final CatalogKind<GroupConfig> GROUP =
      new CatalogKind<>(GroupCodec.TABLE, "group", GroupConfig.class);

  /** The start of a group's pause. */
  public static final CatalogKind<Instant> PAUSE =
      new CatalogKind<>("paused-groups", "pause", Instant.class);

  /** Named {@code group@topic}; the value is always true. */
  public static final CatalogKind<Boolean> READ_BAN =
      new CatalogKind<>("read-bans", "read-ban", Boolean.class);

  /** Named {@code topic@group}. */
  public static final CatalogKind<RequestModes.Mode> REQUEST_MODE =
      new CatalogKind<>("request-modes", "request-mode", RequestModes.Mode.class);

  public static final CatalogKind<User> USER = new CatalogKind<>("users", "user", User.class);
  public static final CatalogKind<Acl> ACL = new CatalogKind<>("acls", "permissions", Acl.class);
  public static final CatalogKind<QuotaLimits> QUOTA =
      new CatalogKind<>("quotas", "quota", QuotaLimits.class);
  public static final CatalogKind<CheckRulesDesk.Rules> CHECK_RULES =
      new CatalogKind<>(CheckRuleRegistry.TABLE, "check-rules", CheckRulesDesk.Rules.class);

  /** All kinds, in the order in which a shard stores them: restrictions precede their subjects. */
  public static final List<CatalogKind<?>> ALL =
      List.of(ACL, QUOTA, USER, CHECK_RULES, PAUSE, READ_BAN, REQUEST_MODE, TOPIC, GROUP);

  /** Returns the name of a {@link #QUOTA}. */
  public static String nameOf(QuotaEntity entity) {
    return entity.type().label() + ":" + entity.name();
  }

  /** Returns the name of {@link #CHECK_RULES}. */
  public static String nameOf(CheckRulesDesk.Scope scope, String name) {
    return (scope == CheckRulesDesk.Scope.GROUP ? "g:" : "t:") + name;
  }

  /** Returns the user or topic that the name of a {@link #QUOTA} denotes. */
  public static QuotaEntity quotaEntityOf(String name) {
    String subject = name.substring(name.indexOf(':') + 1);
    return name.startsWith("user:") ? QuotaEntity.user(subject) : QuotaEntity.topic(subject);
  }

  /** Returns the mutation that stores or deletes an object's row in a shard's table. */
  public Mutation mutation(String name, Optional<Bytes> row) {
    return row.isPresent()
        ? new Mutation.Put(table, Bytes.utf8(name), row.get())
        : new Mutation.Delete(table, Bytes.utf8(name));
  }

  CatalogKey key(String name) {
    return new CatalogKey(table, name);
  }

  /** Returns the scope in the name of {@link #CHECK_RULES}. */
  public static CheckRulesDesk.Scope scopeOf(String name) {
    return name.startsWith("g:") ? CheckRulesDesk.Scope.GROUP : CheckRulesDesk.Scope.TOPIC;
  }

  /** Returns the group or topic in the name of {@link #CHECK_RULES}. */
  public static String subjectOf(String name) {
    return name.substring(name.indexOf(':') + 1);
  }
}
