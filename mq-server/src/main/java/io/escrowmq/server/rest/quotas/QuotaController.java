package io.escrowmq.server.rest.quotas;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ResultPage;
import io.escrowmq.server.rest.SortedPageMerge;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Manages the quotas of users and topics. Each broker enforces a quota on its own traffic. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/quotas")
record QuotaController(ScopeResolver scopes, RestCaller caller) {

  /**
   * The limits of a user or topic. An absent limit is inherited from the default, and -1 means
   * unlimited.
   *
   * @param messagesIn messages per second that clients send
   * @param bytesIn bytes per second that clients send
   * @param messagesOut messages per second that consumers receive
   * @param bytesOut bytes per second that consumers receive
   * @param connections open connections; only for users
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record QuotaValues(
      @Nullable Long messagesIn,
      @Nullable Long bytesIn,
      @Nullable Long messagesOut,
      @Nullable Long bytesOut,
      @Nullable Long connections) {

    static QuotaValues of(QuotaLimits limits) {
      Map<QuotaKind, Long> values = limits.values();
      return new QuotaValues(
          values.get(QuotaKind.MESSAGES_IN),
          values.get(QuotaKind.BYTES_IN),
          values.get(QuotaKind.MESSAGES_OUT),
          values.get(QuotaKind.BYTES_OUT),
          values.get(QuotaKind.CONNECTIONS));
    }

    QuotaLimits limits() {
      Map<QuotaKind, Long> values = new EnumMap<>(QuotaKind.class);
      values.compute(QuotaKind.MESSAGES_IN, (_, _) -> messagesIn);
      values.compute(QuotaKind.BYTES_IN, (_, _) -> bytesIn);
      values.compute(QuotaKind.MESSAGES_OUT, (_, _) -> messagesOut);
      values.compute(QuotaKind.BYTES_OUT, (_, _) -> bytesOut);
      values.compute(QuotaKind.CONNECTIONS, (_, _) -> connections);
      return new QuotaLimits(values);
    }
  }

  /**
   * A configured quota.
   *
   * @param type {@code user} or {@code topic}
   * @param name empty for the default
   * @param exists false if there is no user or topic of this name
   * @param version changes with the limits
   */
  record QuotaView(String type, String name, boolean exists, QuotaValues limits, String version) {}

  /**
   * The options of a change.
   *
   * @param version if present, the change is refused with 412 unless the quota has this version;
   *     {@code none} for a new quota
   * @param reason the reason, which is kept in the audit log
   */
  record QuotaChangeOptions(@Nullable String version, @Nullable String reason) {}

  /** The configured quotas. */
  record QuotaList(List<QuotaView> quotas) {}

  /**
   * The use of one limit on one broker.
   *
   * @param quota the kind of limit, such as {@code messages-in}
   * @param current the amount per second during the last 10 to 20 seconds, or the open connections
   */
  record QuotaUsageView(
      String type,
      String name,
      String quota,
      long limit,
      long current,
      long delayed,
      long refused) {

    static QuotaUsageView of(QuotaUsage it) {
      return new QuotaUsageView(
          it.entity().type().label(),
          it.entity().name(),
          it.kind().label(),
          it.limit(),
          it.current(),
          it.delayed(),
          it.refused());
    }
  }

  /**
   * A page of the limits in use.
   *
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record QuotaUsageList(List<QuotaUsageView> usage, @Nullable String nextCursor) {}

  /** Lists the configured quotas. */
  @GetMapping
  QuotaList list() {
    ConfigurationScope scope = scopes.current();
    return new QuotaList(
        scope.admin().list(CatalogKind.QUOTA).stream()
            .map(it -> view(scope, CatalogKind.quotaEntityOf(it.name()), it.value()))
            .sorted(Comparator.comparing(QuotaView::type).reversed())
            .toList());
  }

  /** Lists the limits of the recently active users and topics, with their use. */
  @GetMapping("/usage")
  @AnsweredBy(AnsweredBy.RouteTarget.ONE_BROKER)
  @MergedBy(UsagePages.class)
  QuotaUsageList usage(
      @RequestParam(defaultValue = "100") int limit,
      @RequestParam(required = false) @Nullable String cursor,
      @RequestParam(required = false) @Nullable String search) {
    ResultPage<QuotaUsage> page =
        ResultPage.of(
            scopes.current().broker().operations().quotas().usage(),
            ResultPage.PageRequest.of(limit, cursor, search),
            it -> it.entity().name(),
            it -> it.entity().text() + " " + it.kind().label());
    return new QuotaUsageList(
        page.entries().stream().map(QuotaUsageView::of).toList(), page.nextCursor());
  }

  /** Replaces the default limits of each user ({@code users}) or of each topic ({@code topics}). */
  @PutMapping("/defaults/{type}")
  @RequiresRole(Role.ADMIN)
  QuotaView putDefault(
      @PathVariable String type, @RequestBody QuotaValues limits, QuotaChangeOptions options) {
    return replace(entity(type, ""), limits, options);
  }

  /** Removes the default limits of users or of topics. */
  @DeleteMapping("/defaults/{type}")
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void deleteDefault(@PathVariable String type, QuotaChangeOptions options) {
    remove(entity(type, ""), options);
  }

  /** Replaces the limits of one user ({@code users}) or one topic ({@code topics}). */
  @PutMapping("/{type}/{name}")
  @RequiresRole(Role.ADMIN)
  QuotaView put(
      @PathVariable String type,
      @PathVariable String name,
      @RequestBody QuotaValues limits,
      QuotaChangeOptions options) {
    return replace(entity(type, name), limits, options);
  }

  /** Removes the limits of one user or topic, to which the default then applies. */
  @DeleteMapping("/{type}/{name}")
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(@PathVariable String type, @PathVariable String name, QuotaChangeOptions options) {
    remove(entity(type, name), options);
  }

  private QuotaView replace(QuotaEntity entity, QuotaValues values, QuotaChangeOptions options) {
    caller.recordReason(options.reason());
    ConfigurationScope scope = scopes.current();
    QuotaLimits limits = values.limits();
    scope.change(
        List.of(
            precondition(entity, options),
            ConfigurationEdit.put(CatalogKind.QUOTA, CatalogKind.nameOf(entity), limits)));
    return view(scope, entity, limits);
  }

  private void remove(QuotaEntity entity, QuotaChangeOptions options) {
    caller.recordReason(options.reason());
    ConfigurationScope scope = scopes.current();
    if (scope.find(CatalogKind.QUOTA, CatalogKind.nameOf(entity)).isEmpty()) {
      throw ApiException.notFound(
          "QUOTA_NOT_FOUND",
          "There is no quota of " + entity.text(),
          "List the quotas with './mq quota list'.");
    }
    scope.change(
        List.of(
            precondition(entity, options),
            ConfigurationEdit.remove(CatalogKind.QUOTA, CatalogKind.nameOf(entity))));
  }

  private static ConfigurationEdit precondition(QuotaEntity entity, QuotaChangeOptions options) {
    return ContentVersion.precondition(
        CatalogKind.QUOTA,
        CatalogKind.nameOf(entity),
        options.version(),
        ContentVersion::of,
        "The quota of " + entity.text());
  }

  private QuotaView view(ConfigurationScope scope, QuotaEntity entity, QuotaLimits limits) {
    boolean exists =
        entity.isDefault()
            || switch (entity.type()) {
              case USER -> scope.find(CatalogKind.USER, entity.name()).isPresent();
              case TOPIC -> scopes.topicExists(entity.name());
            };
    return new QuotaView(
        entity.type().label(),
        entity.name(),
        exists,
        QuotaValues.of(limits),
        ContentVersion.of(limits));
  }

  private static QuotaEntity entity(String type, String name) {
    return switch (type) {
      case "users" -> QuotaEntity.user(name);
      case "topics" -> QuotaEntity.topic(name);
      default ->
          throw ApiException.invalid(
              "Quotas apply to 'users' or 'topics', not to '" + type + "'",
              "For example PUT /api/v1/quotas/users/ann {\"messagesIn\":1000}.");
    };
  }

  static final class UsagePages extends SortedPageMerge {
    UsagePages() {
      super(
          "usage",
          100,
          JsonFigures.byText("type")
              .thenComparing(JsonFigures.byText("name"))
              .thenComparing(JsonFigures.byText("quota")));
    }
  }
}
