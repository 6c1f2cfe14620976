package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.files.SizeParser;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.retention.RetentionView;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.security.Role;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The quotas, named like {@code User:ann} and {@code Topic:orders}; the name {@code *} is the
 * default.
 */
final class QuotaSection implements ConfigurationSection<QuotaLimits> {

  private static final String UNLIMITED = "unlimited";
  private static final Pattern NAME = Pattern.compile("(?i)(user|topic):(.+)");

  private final ConfigurationScope scope;

  QuotaSection(ConfigurationScope scope) {
    this.scope = scope;
  }

  @Override
  public String key() {
    return "quotas";
  }

  @Override
  public CatalogKind<QuotaLimits> kind() {
    return CatalogKind.QUOTA;
  }

  @Override
  public Map<String, CatalogObject<QuotaLimits>> stored() {
    return scope.admin().list(CatalogKind.QUOTA).stream()
        .collect(Collectors.toMap(it -> nameOf(CatalogKind.quotaEntityOf(it.name())), it -> it));
  }

  @Override
  public String normalize(String name) {
    return nameOf(entityOf(name));
  }

  private static String nameOf(QuotaEntity entity) {
    return (entity.type() == QuotaEntity.Type.USER ? "User:" : "Topic:")
        + (entity.isDefault() ? "*" : entity.name());
  }

  private static QuotaEntity entityOf(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      throw ApiException.invalid(
          "'" + name + "' names neither a user nor a topic",
          "Write User:NAME or Topic:NAME, with * as the name of the default.");
    }
    return new QuotaEntity(
        QuotaEntity.Type.valueOf(parts.group(1).toUpperCase(Locale.ROOT)),
        parts.group(2).equals("*") ? "" : parts.group(2));
  }

  @Override
  public Object describe(QuotaLimits limits) {
    Map<String, Object> description = new LinkedHashMap<>();
    new TreeMap<>(limits.values())
        .forEach((kind, limit) -> description.put(kind.label(), format(kind, limit)));
    return description;
  }

  private static Object format(QuotaKind kind, long limit) {
    if (limit == QuotaLimits.UNLIMITED) {
      return UNLIMITED;
    }
    return isSize(kind) ? RetentionView.formatSize(limit) : limit;
  }

  private static boolean isSize(QuotaKind kind) {
    return kind == QuotaKind.BYTES_IN || kind == QuotaKind.BYTES_OUT;
  }

  @Override
  public QuotaLimits parse(String name, YamlValue value, Optional<QuotaLimits> stored) {
    value.allowOnly(Stream.of(QuotaKind.values()).map(QuotaKind::label).toList());
    Map<QuotaKind, Long> limits = new EnumMap<>(QuotaKind.class);
    for (QuotaKind kind : QuotaKind.values()) {
      value.find(kind.label()).ifPresent(it -> limits.put(kind, limit(kind, it)));
    }
    return new QuotaLimits(limits);
  }

  private static long limit(QuotaKind kind, YamlValue value) {
    if (value.text().equalsIgnoreCase(UNLIMITED) || value.text().equals("-1")) {
      return QuotaLimits.UNLIMITED;
    }
    return isSize(kind) ? value.as(SizeParser::parse) : value.number(QuotaLimits.MAX_VALUE);
  }

  @Override
  public Operation<QuotaLimits> planUpdate(
      ListedObject<QuotaLimits> object, Map<Integer, QuotaLimits> wanted) {
    QuotaEntity entity = entityOf(object.name());
    QuotaLimits limits = object.wanted().apply(Optional.empty());
    scope.broker().operations().quotas().validate(entity, limits);
    return Operation.update(
        wanted,
        false,
        ConfigurationEdit.put(CatalogKind.QUOTA, CatalogKind.nameOf(entity), limits));
  }

  @Override
  public Operation<QuotaLimits> planDeletion(CatalogObject<QuotaLimits> stored) {
    String name = stored.name();
    scope.broker().authority().requireRole(Role.ADMIN);
    return Operation.deletion(
        TopicChanges.Loss.NONE, _ -> ConfigurationEdit.remove(CatalogKind.QUOTA, name));
  }
}
