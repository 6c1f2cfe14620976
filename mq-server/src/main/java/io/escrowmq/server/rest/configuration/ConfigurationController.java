package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.access.PermissionController;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.server.retention.TopicRetentionAdmin;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Topics, groups, quotas, check-back rules, roles and permissions as one YAML file. */
@RestController
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/configuration")
final class ConfigurationController {

  private final BrokerResolver brokers;
  private final ScopeResolver scopes;
  private final PermissionController permissions;
  private final EscrowSettings settings;
  private final TimeSource time;

  ConfigurationController(
      BrokerResolver brokers,
      ScopeResolver scopes,
      PermissionController permissions,
      EscrowSettings settings,
      TimeSource time) {
    this.brokers = brokers;
    this.scopes = scopes;
    this.permissions = permissions;
    this.settings = settings;
    this.time = time;
  }

  /**
   * Exports the configuration, without users and secrets.
   *
   * @param roles true to include the users' roles
   */
  @GetMapping
  @RequiresRole(Role.LOOK)
  ConfigurationFile export(@RequestParam(defaultValue = "false") boolean roles) {
    ConfigurationScope scope = scopes.current();
    return ConfigurationFile.export(
        scope,
        sections(scope).stream().filter(it -> roles || !(it instanceof RoleSection)).toList());
  }

  /**
   * Applies a file. Nothing is changed unless the whole file is valid, and the caller may make
   * every change.
   *
   * @param preview true to report the differences without changing anything
   */
  @PutMapping
  @RequiresRole(Role.OPERATE)
  ConfigurationDiff apply(
      @RequestParam(defaultValue = "false") boolean preview,
      @RequestBody ConfigurationRequest request) {
    brokers.caller().recordReason(request.reason());
    ConfigurationScope scope = scopes.current();
    ConfigurationPlan plan =
        new ConfigurationPlanner(scope, Boolean.TRUE.equals(request.prune()))
            .pruningOnly(request::covers)
            .plan(yamlOf(request), sections(scope));
    return preview ? plan.preview() : plan.apply(request, time);
  }

  /**
   * Compares a file with the configuration, and changes nothing. For a caller with the role
   * OPERATE, the result is that of a preview.
   */
  @PostMapping("/comparisons")
  @RequiresRole(Role.LOOK)
  ConfigurationDiff compare(@RequestBody ConfigurationRequest request) {
    ConfigurationScope scope = scopes.current();
    boolean prune = Boolean.TRUE.equals(request.prune());
    boolean mayApply =
        brokers.caller().current().user().map(it -> it.has(Role.OPERATE)).orElse(true);
    return (mayApply
            ? new ConfigurationPlanner(scope, prune)
            : ConfigurationPlanner.readOnly(scope, prune))
        .plan(yamlOf(request), sections(scope))
        .preview();
  }

  private static String yamlOf(ConfigurationRequest request) {
    if (request.yaml() == null) {
      throw ApiException.invalid(
          "The request has no 'yaml'", "Send a JSON object with the text of the file as 'yaml'.");
    }
    return request.yaml();
  }

  /**
   * Returns the sections in the order of applying. Permissions and roles are last, because they can
   * restrict the caller.
   */
  private List<ConfigurationSection<?>> sections(ConfigurationScope scope) {
    RetentionPolicy store =
        new RetentionPolicy(settings.storage().retention().maxAge(), Long.MAX_VALUE);
    return List.of(
        new TopicSection(
            scope,
            new TopicRetentionAdmin(store, brokers.archiveTier()),
            settings.topics().defaultQueues()),
        new GroupSection(scope, BrokerSettings.Topics.DEFAULT.maxReconsumeTimes()),
        new QuotaSection(scope),
        new CheckRulesSection(scope),
        new PermissionSection(scope, permissions::newSubject),
        new RoleSection(scope));
  }
}
