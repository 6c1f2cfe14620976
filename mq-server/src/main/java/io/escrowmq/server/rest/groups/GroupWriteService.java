package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Creates, changes and pauses groups, and previews their deletion on all shards. Blocking. */
public final class GroupWriteService {
  private static final String UNCONFIRMED = "CONFIRMATION_REQUIRED";

  private final ConfigurationScope scope;

  public GroupWriteService(ConfigurationScope scope) {
    this.scope = scope;
  }

  private static GroupConfig defaults(String name) {
    return GroupConfig.of(name, BrokerSettings.Topics.DEFAULT.maxReconsumeTimes());
  }

  /** Creates a group on the brokers that lack it. */
  void create(String name, UnaryOperator<GroupConfig> settings) {
    Map<Integer, GroupConfig> stored = scope.byShard(CatalogKind.GROUP, name);
    if (!stored.isEmpty() && !stored.keySet().containsAll(scope.admin().shards())) {
      GroupConfig existing = stored.values().iterator().next();
      if (!settings.apply(existing).equals(existing)) {
        throw exists(name);
      }
      scope.change(ConfigurationEdit.createIfAbsent(existing));
      return;
    }
    scope.update(
        CatalogKind.GROUP,
        name,
        current -> {
          if (current.isPresent()) {
            throw exists(name);
          }
          return Optional.of(settings.apply(defaults(name)));
        });
  }

  private static ApiException exists(String name) {
    return ApiException.conflict(
        "GROUP_EXISTS",
        "Group " + name + " already exists",
        "Show it with './mq group show " + name + "'.");
  }

  /** Changes a group, and creates it on the shards that lack it. */
  GroupConfig update(String name, UnaryOperator<GroupConfig> change) {
    GroupConfig model = scope.find(CatalogKind.GROUP, name).orElse(defaults(name));
    try {
      return scope
          .update(CatalogKind.GROUP, name, it -> Optional.of(change.apply(it.orElse(model))))
          .orElseThrow();
    } catch (ApiException e) {
      throw withKeptMessages(e, name);
    }
  }

  /** Adds the group's numbers to a rejection by {@link #requireConfirmation}. */
  public ApiException withKeptMessages(ApiException e, String name) {
    return e.code().equals(UNCONFIRMED)
        ? e.reworded(e.getMessage() + "; " + describeKeptMessages(name), e.hint())
        : e;
  }

  /**
   * States the messages that a shorter retention of the group can delete. A caller who may change
   * the group need not be allowed to count them, and a broker may be missing.
   */
  public String describeKeptMessages(String name) {
    try {
      GroupAdmin.DeletionEffect kept = previewDeletion(name);
      return "the group has %s unfinished messages and %s dead letters"
          .formatted(kept.unread() + kept.retries(), kept.deadLetters());
    } catch (ApiException | BrokerException e) {
      return "the group's messages cannot be counted: " + e.getMessage();
    }
  }

  /**
   * Rejects an unconfirmed change after which retention can delete messages that the group keeps.
   */
  public static void requireConfirmation(GroupConfig before, GroupConfig after, boolean confirmed) {
    if (!confirmed && GroupRetentionPolicy.shortens(before, after)) {
      throw ApiException.conflict(
          UNCONFIRMED,
          "Nothing was changed: the request lets retention delete the expired messages or dead letters that group "
              + before.name()
              + " keeps",
          "Check the group's lag and dead letters, and repeat the request with \"confirm\":true (command line: --yes).");
    }
  }

  /** Pauses a group from this time on, or resumes it if the time is empty. */
  void setPaused(String name, Optional<Instant> since) {
    List<ConfigurationEdit> edits = new ArrayList<>();
    Map<Integer, GroupConfig> stored = scope.byShard(CatalogKind.GROUP, name);
    if (!stored.keySet().containsAll(scope.admin().shards())) {
      edits.add(
          ConfigurationEdit.createIfAbsent(
              stored.values().stream().findFirst().orElse(defaults(name))));
    }
    edits.add(new ConfigurationEdit.Update<>(CatalogKind.PAUSE, name, it -> since.map(it::orElse)));
    scope.change(edits);
  }

  /** Returns the effect of a deletion. Fails unless all shards answer. */
  public GroupAdmin.DeletionEffect previewDeletion(String name) {
    GroupAdmin.DeletionEffect sum = BrokerAdmin.of(scope.broker()).groups().previewDeletion(name);
    for (BrokerResponse response :
        scope
            .askOthers(
                scope.admin().shards(),
                "DELETE",
                "/api/v1/groups/" + name,
                (request, broker) -> request.send(broker, Map.of("preview", "true")))
            .values()) {
      sum = sum.plus(response.orThrow().read(GroupWriteController.GroupLoss.class).effect());
    }
    return sum;
  }
}
