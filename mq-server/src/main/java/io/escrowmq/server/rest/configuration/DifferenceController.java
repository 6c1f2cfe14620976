package io.escrowmq.server.rest.configuration;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.CatalogAdmin;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.admin.ShardDifference;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.SilentBrokers;
import io.escrowmq.server.rest.groups.GroupWriteService;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.server.rest.topics.TopicPreviewer;
import io.escrowmq.server.retention.TopicRetentionAdmin;
import io.escrowmq.server.sessions.LoginSessionStore;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** The objects whose settings differ between the brokers of a cluster. */
@RestController
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/configuration")
record DifferenceController(
    ScopeResolver scopes,
    BrokerResolver brokers,
    EscrowSettings settings,
    LoginSessionStore sessions) {

  /**
   * The state that some brokers share.
   *
   * @param exists false if these brokers lack the object
   * @param settings the settings that some other variant lacks; never a secret
   * @param command gives all brokers this state; absent if that would delete a group
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record VariantView(
      List<String> brokers, boolean exists, List<String> settings, @Nullable String command) {}

  /**
   * An object about which the brokers disagree. A topic's brokers and queues are no difference.
   *
   * @param version changes with the variants
   */
  record DifferenceView(String kind, String name, List<VariantView> variants, String version) {}

  /**
   * All differences, by kind and name.
   *
   * @param missingBrokers the brokers that do not answer, whose present configuration is unknown;
   *     absent if there are none
   */
  record DifferenceList(
      List<DifferenceView> differences,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) @Nullable List<String> missingBrokers) {}

  /**
   * A request to give all brokers the state of one.
   *
   * @param from the broker whose state is kept
   * @param confirm true to shorten a topic's retention or change its compaction on some broker
   * @param version if present, the request is refused with 412 unless the difference has this
   *     version
   * @param reason the reason, which is kept in the audit log
   */
  record ResolutionRequest(
      @Nullable String kind,
      @Nullable String name,
      @Nullable String from,
      @Nullable Boolean confirm,
      @Nullable String version,
      @Nullable String reason) {}

  /** Lists the differences between brokers, each with the commands that resolve it. */
  @GetMapping("/differences")
  @RequiresRole(Role.LOOK)
  DifferenceList differences() {
    ConfigurationScope scope = scopes.current();
    return new DifferenceList(
        catalog(scope).differences().stream()
            .map(it ->
                new DifferenceView(
                    it.kind().label(),
                    it.name(),
                    it.variants().stream().map(variant -> view(scope, it, variant)).toList(),
                    versionOf(it)))
            .toList(),
        SilentBrokers.of(brokers.lifecycle().require()));
  }

  private static VariantView view(
      ConfigurationScope scope, ShardDifference difference, ShardDifference.Variant variant) {
    List<String> names = scope.namesOf(variant.shards());
    boolean exists = variant.settings().isPresent();
    String name = difference.name();
    String from = "--from " + names.getFirst();
    String quoted = name.matches("[\\w:/@%.-]+") ? name : "'" + name.replace("'", "'\\''") + "'";
    String command =
        OwnCommand.in("./mq cluster resolve ")
            + difference.kind().label()
            + " "
            + (name.startsWith("-") ? from + " -- " + quoted : quoted + " " + from);
    return new VariantView(
        names,
        exists,
        lines(variant).stream()
            .filter(
                line -> !difference.variants().stream().allMatch(it -> lines(it).contains(line)))
            .toList(),
        exists || !difference.kind().equals(CatalogKind.GROUP) ? command : null);
  }

  private static String versionOf(ShardDifference difference) {
    return ContentVersion.ofParts(
        difference.variants().stream()
            .map(it -> it.shards() + " " + new TreeSet<>(lines(it)))
            .toList());
  }

  private static Set<String> lines(ShardDifference.Variant variant) {
    return variant.settings().map(ConfigurationFile::lines).orElse(Set.of());
  }

  /** Resolves a difference. Needs the permission to change the object. */
  @PostMapping("/resolutions")
  @RequiresRole(Role.OPERATE)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void resolve(@RequestBody ResolutionRequest request) {
    ConfigurationScope scope = scopes.current();
    int shard = scope.brokerNames().indexOf(Objects.requireNonNullElse(request.from(), ""));
    if (shard < 0) {
      throw ApiException.invalid(
          "'from' must name the broker whose state is kept",
          "Use one of " + scope.brokerNames() + ".");
    }
    ShardDifference difference = find(scope, request);
    String name = difference.name();
    if (difference.kind().equals(CatalogKind.TOPIC)) {
      checkTopic(scope, name, shard, Boolean.TRUE.equals(request.confirm()));
    } else if (difference.kind().equals(CatalogKind.GROUP)) {
      checkGroup(scope, name, shard);
    }
    brokers.caller().recordReason(request.reason());
    Runnable precondition =
        () ->
            ContentVersion.require(
                Objects.requireNonNullElse(request.version(), versionOf(difference)),
                versionOf(find(scope, request)),
                "The difference in " + request.kind() + " " + name);
    if (!scope
        .reported(catalog(scope).resolve(difference.kind(), name, shard, precondition))
        .applied()) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "Nothing was changed: topic " + name + " would lose unread messages",
          "Choose another broker, or change the retention with './mq topic update', which shows the loss.");
    }
    if (difference.kind().equals(CatalogKind.USER)) {
      sessions.endAllOf(name);
    }
  }

  private static ShardDifference find(ConfigurationScope scope, ResolutionRequest request) {
    return catalog(scope).differences().stream()
        .filter(it -> it.kind().label().equals(request.kind()) && it.name().equals(request.name()))
        .findFirst()
        .orElseThrow(() ->
            ApiException.notFound(
                "DIFFERENCE_NOT_FOUND",
                "The brokers do not differ in " + request.kind() + " " + request.name(),
                "List the differences with './mq cluster differences'."));
  }

  private static void checkGroup(ConfigurationScope scope, String name, int shard) {
    SortedMap<Integer, GroupConfig> stored = scope.byShard(CatalogKind.GROUP, name);
    GroupConfig kept = stored.get(shard);
    if (kept != null
        && stored.values().stream().anyMatch(it -> GroupRetentionPolicy.shortens(it, kept))
        && new GroupWriteService(scope).previewDeletion(name).unfinished() > 0) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "Nothing was changed: group " + name + " would no longer keep its unfinished messages",
          "Choose another broker, or change the group with './mq group update', which shows the loss.");
    }
  }

  private void checkTopic(ConfigurationScope scope, String name, int shard, boolean confirmed) {
    TopicRetentionAdmin retention =
        new TopicRetentionAdmin(
            new RetentionPolicy(settings.storage().retention().maxAge(), Long.MAX_VALUE),
            brokers.archiveTier());
    SortedMap<Integer, TopicConfig> stored = scope.byShard(CatalogKind.TOPIC, name);
    // The permission on a retry or dead-letter topic depends on each shard's messages.
    new TopicPreviewer(scope, retention)
        .effectOf(
            new ConfigurationEdit.TopicUpdate(name, Optional::orElseThrow, Optional.empty(), 0),
            stored);
    TopicConfig kept = stored.get(shard);
    if (!confirmed
        && kept != null
        && stored.values().stream().anyMatch(it -> retention.needsConfirmation(it, kept))) {
      throw ApiException.conflict(
          "CONFIRMATION_REQUIRED",
          "Nothing was changed: on some broker, the request shortens the retention of "
              + name
              + " or changes its compaction",
          "Repeat the request with 'confirm' (command line: --yes).");
    }
  }

  private static CatalogAdmin catalog(ConfigurationScope scope) {
    if (scope.admin() instanceof CatalogAdmin || scope.brokerNames().size() == 1) {
      return BrokerAdmin.of(scope.broker()).catalog();
    }
    throw ApiException.conflict(
        "CATALOG_NEEDED",
        "Only the catalog knows the differences between brokers",
        "Omit ?broker= (command line: --broker).");
  }
}
