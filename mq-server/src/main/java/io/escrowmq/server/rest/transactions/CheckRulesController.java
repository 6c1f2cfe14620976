package io.escrowmq.server.rest.transactions;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Scope;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The rules for when and how often producers receive check-backs for undecided transactions. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/transactions/rules")
record CheckRulesController(ScopeResolver scopes, RestCaller caller) {

  /**
   * Check-back rules. For an absent value, the next more general rules apply, and finally those of
   * the cluster. Durations are written like {@code 30s}.
   *
   * @param operator the operator who makes the change, as name@host, if the server does not
   *     authenticate users
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record RulesView(
      @Nullable String first,
      @Nullable String interval,
      @Nullable Integer backoffPercent,
      @Nullable String maxInterval,
      @Nullable Integer jitterPercent,
      @Nullable Integer limit,
      @Nullable String maxAge,
      @Nullable String operator) {

    static RulesView of(Rules it) {
      return new RulesView(
          it.first().map(RulesView::text).orElse(null),
          it.interval().map(RulesView::text).orElse(null),
          it.backoffPercent().orElse(null),
          it.maxInterval().map(RulesView::text).orElse(null),
          it.jitterPercent().orElse(null),
          it.limit().orElse(null),
          it.maxAge().map(RulesView::text).orElse(null),
          null);
    }

    Rules rules() {
      return new Rules(
          duration("first", first),
          duration("interval", interval),
          Optional.ofNullable(backoffPercent),
          duration("maxInterval", maxInterval),
          Optional.ofNullable(jitterPercent),
          Optional.ofNullable(limit),
          duration("maxAge", maxAge));
    }

    private static String text(Duration duration) {
      return duration.toMillis() % 1000 == 0
          ? duration.toSeconds() + "s"
          : duration.toMillis() + "ms";
    }

    private static Optional<Duration> duration(String name, @Nullable String text) {
      try {
        return Optional.ofNullable(text).map(DurationParser::parse);
      } catch (IllegalArgumentException | ArithmeticException e) {
        throw invalid("'" + name + "' is not a duration: " + e.getMessage());
      }
    }
  }

  /** The rules of a group or topic. */
  record EntryView(String scope, String name, RulesView rules) {}

  /** The cluster's rules, and all groups and topics that have their own. */
  record RulesList(RulesView cluster, List<EntryView> entries) {}

  /** Lists the check-back rules of the cluster and of all groups and topics that have their own. */
  @GetMapping
  RulesList all() {
    return new RulesList(
        RulesView.of(desk().of("", "")),
        scopes.current().admin().list(CatalogKind.CHECK_RULES).stream()
            .map(it ->
                new EntryView(
                    CatalogKind.scopeOf(it.name()).name().toLowerCase(Locale.ROOT),
                    CatalogKind.subjectOf(it.name()),
                    RulesView.of(it.value())))
            .toList());
  }

  /** Returns the effective rules for a group's messages on a topic. */
  @GetMapping("/effective")
  RulesView effective(
      @RequestParam(defaultValue = "") String group,
      @RequestParam(defaultValue = "") String topic) {
    return RulesView.of(desk().of(group, topic));
  }

  /** Sets the rules of a producer group or a topic. */
  @RequiresRole(Role.SETTLE)
  @PutMapping("/{scope}/{name}")
  RulesView put(
      @PathVariable String scope, @PathVariable String name, @RequestBody RulesView requested) {
    ConfigurationEdit edit =
        ConfigurationEdit.put(
            CatalogKind.CHECK_RULES, CatalogKind.nameOf(scope(scope), name), requested.rules());
    String _ = caller.operator(requested.operator());
    scopes.current().change(edit);
    return RulesView.of(requested.rules());
  }

  /** Removes the rules of a producer group or a topic, and returns the cluster's rules. */
  @RequiresRole(Role.SETTLE)
  @DeleteMapping("/{scope}/{name}")
  RulesView remove(
      @PathVariable String scope,
      @PathVariable String name,
      @RequestParam(required = false) @Nullable String operator) {
    String key = CatalogKind.nameOf(scope(scope), name);
    String _ = caller.operator(operator);
    boolean existed = scopes.current().find(CatalogKind.CHECK_RULES, key).isPresent();
    scopes.current().change(ConfigurationEdit.remove(CatalogKind.CHECK_RULES, key));
    if (!existed) {
      throw ApiException.notFound(
          "RULES_NOT_FOUND",
          scope + " " + name + " has no rules of its own",
          "List the existing rules with './mq tx-rules list'.");
    }
    return RulesView.of(desk().of("", ""));
  }

  private static Scope scope(String text) {
    return switch (text) {
      case "groups" -> Scope.GROUP;
      case "topics" -> Scope.TOPIC;
      default -> throw invalid("rules apply to groups or topics, not to " + text);
    };
  }

  private static ApiException invalid(String text) {
    return ApiException.invalid(
        text,
        "For example PUT .../rules/groups/billing"
            + " {\"interval\":\"1m\",\"backoffPercent\":160,\"maxInterval\":\"5m\"}.");
  }

  private CheckRulesDesk desk() {
    return scopes.current().broker().operations().transactionAdmin().rules();
  }
}
