package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.retention.RetentionView;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Scope;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The check-back rules, named like {@code Group:billing} and {@code Topic:orders}. */
final class CheckRulesSection implements ConfigurationSection<Rules> {

  private static final Pattern NAME = Pattern.compile("(?i)(group|topic):(.+)");
  private static final List<String> KEYS =
      List.of(
          "first",
          "interval",
          "backoff-percent",
          "max-interval",
          "jitter-percent",
          "limit",
          "max-age");

  private final ConfigurationScope scope;

  CheckRulesSection(ConfigurationScope scope) {
    this.scope = scope;
  }

  @Override
  public String key() {
    return "check-rules";
  }

  @Override
  public CatalogKind<Rules> kind() {
    return CatalogKind.CHECK_RULES;
  }

  /** Earlier releases refuse a file with this key. */
  @Override
  public boolean isExportedWhenEmpty() {
    return false;
  }

  @Override
  public Map<String, CatalogObject<Rules>> stored() {
    return scope.admin().list(CatalogKind.CHECK_RULES).stream()
        .collect(Collectors.toMap(it -> nameInFile(it.name()), it -> it));
  }

  @Override
  public String normalize(String name) {
    return nameInFile(nameInCatalog(name));
  }

  private static String nameInFile(String name) {
    return (CatalogKind.scopeOf(name) == Scope.GROUP ? "Group:" : "Topic:")
        + CatalogKind.subjectOf(name);
  }

  private static String nameInCatalog(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      throw ApiException.invalid(
          "'" + name + "' names neither a producer group nor a topic",
          "Write Group:NAME or Topic:NAME.");
    }
    return CatalogKind.nameOf(
        Scope.valueOf(parts.group(1).toUpperCase(Locale.ROOT)), parts.group(2));
  }

  @Override
  public Object describe(Rules rules) {
    Map<String, Object> description = new LinkedHashMap<>();
    rules.first().ifPresent(it -> description.put("first", RetentionView.format(it)));
    rules.interval().ifPresent(it -> description.put("interval", RetentionView.format(it)));
    rules.backoffPercent().ifPresent(it -> description.put("backoff-percent", it));
    rules.maxInterval().ifPresent(it -> description.put("max-interval", RetentionView.format(it)));
    rules.jitterPercent().ifPresent(it -> description.put("jitter-percent", it));
    rules.limit().ifPresent(it -> description.put("limit", it));
    rules.maxAge().ifPresent(it -> description.put("max-age", RetentionView.format(it)));
    return description;
  }

  @Override
  public Rules parse(String name, YamlValue value, Optional<Rules> stored) {
    value.allowOnly(KEYS);
    return new Rules(
        duration(value, "first"),
        duration(value, "interval"),
        number(value, "backoff-percent"),
        duration(value, "max-interval"),
        number(value, "jitter-percent"),
        number(value, "limit"),
        duration(value, "max-age"));
  }

  private static Optional<Duration> duration(YamlValue rules, String key) {
    return rules.find(key).map(it -> it.as(DurationParser::parseAge));
  }

  private static Optional<Integer> number(YamlValue rules, String key) {
    return rules.find(key).map(it -> (int) it.number(Integer.MAX_VALUE));
  }

  @Override
  public Operation<Rules> planUpdate(ListedObject<Rules> object, Map<Integer, Rules> wanted) {
    String name = nameInCatalog(object.name());
    Rules rules = object.wanted().apply(Optional.empty());
    scope
        .broker()
        .operations()
        .transactionAdmin()
        .rules()
        .validate(CatalogKind.scopeOf(name), CatalogKind.subjectOf(name), rules);
    return Operation.update(
        wanted, false, ConfigurationEdit.put(CatalogKind.CHECK_RULES, name, rules));
  }

  @Override
  public Operation<Rules> planDeletion(CatalogObject<Rules> stored) {
    scope.broker().authority().requireRole(Role.SETTLE);
    return Operation.deletion(
        TopicChanges.Loss.NONE,
        _ -> ConfigurationEdit.remove(CatalogKind.CHECK_RULES, stored.name()));
  }
}
