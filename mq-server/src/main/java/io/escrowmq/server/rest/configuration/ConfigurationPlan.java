package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.admin.CatalogAdmin;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerRefusalException;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Gatherers;
import org.springframework.http.HttpStatus;

/** The validated changes that bring the configuration into the state of a file. Single-use. */
final class ConfigurationPlan {

  /**
   * The time after which a request stops applying changes, so that it ends before a client's or
   * forwarding server's timeout.
   */
  private static final Duration TIME_BUDGET = Duration.ofSeconds(2);

  /** The most objects in one change of the catalog, which the shards must apply within seconds. */
  private static final int MAX_OBJECTS_PER_CHANGE = 500;

  /**
   * One change.
   *
   * @param precondition returns, for an object's name in the catalog, the check that the object is
   *     still as the planner has read it
   */
  record Step(
      ConfigurationChange change,
      LongFunction<ConfigurationEdit> edit,
      Function<String, ConfigurationEdit> precondition) {}

  private final ConfigurationScope scope;
  private final List<ConfigurationSection<?>> sections;
  private final List<Step> steps;
  private final List<String> unlisted;
  private final List<String> notes;

  ConfigurationPlan(
      ConfigurationScope scope,
      List<ConfigurationSection<?>> sections,
      List<Step> steps,
      List<String> unlisted,
      List<String> notes) {
    this.scope = scope;
    this.sections = sections;
    this.steps = steps;
    this.unlisted = unlisted;
    this.notes = notes;
  }

  ConfigurationDiff preview() {
    return diffOfFirst(steps.size());
  }

  /** Applies the changes in as few writes as possible, and stops at the first failure. Blocks. */
  ConfigurationDiff apply(ConfigurationRequest request, TimeSource time) {
    request.requireConfirmed(preview().changes());

    if (!sections.stream().allMatch(it -> it.awaitDeletable(time))) {
      return diffOfFirst(0);
    }
    long startNanos = time.nanos();
    int applied = 0;
    int size = scope.admin() instanceof CatalogAdmin ? MAX_OBJECTS_PER_CHANGE : 1;
    for (List<Step> batch : steps.stream().gather(Gatherers.windowFixed(size)).toList()) {
      ApiException failure = failureOf(() -> write(batch, request)).orElse(null);
      if (failure != null) {
        throw failure.reworded(
            "%s failed after %s of %s changes were applied (%s)"
                .formatted(
                    batch.size() == 1 ? "'" + batch.getFirst().change().title() + "'" : "The file",
                    applied,
                    steps.size(),
                    failure.detail()),
            failure.hint() + " Then apply the file again.");
      }
      applied += batch.size();
      if (time.nanos() - startNanos > TIME_BUDGET.toNanos()) {
        break;
      }
    }
    return diffOfFirst(applied);
  }

  private void write(List<Step> batch, ConfigurationRequest request) {
    List<ConfigurationEdit> edits = new ArrayList<>();
    Map<String, Long> topicLimits = new TreeMap<>();
    for (Step step : batch) {
      long maxUnread = request.maxUnread(step.change());
      ConfigurationEdit edit = step.edit().apply(maxUnread);
      edits.addFirst(step.precondition().apply(edit.name()));
      edits.addLast(edit);
      if (edit.kind().equals(CatalogKind.TOPIC)) {
        topicLimits.put(edit.name(), maxUnread);
      }
    }
    CatalogResult result = scope.change(edits);
    if (!result.applied()) {
      result
          .effects()
          .forEach((topic, effect) ->
              MessageLossGuard.require(
                  topicLimits.getOrDefault(topic, TopicChanges.NO_LIMIT),
                  effect.loss().unread(),
                  "unread messages of topics/" + topic));
    }
  }

  private ConfigurationDiff diffOfFirst(int count) {
    return new ConfigurationDiff(
        steps.stream().limit(count).map(Step::change).toList(),
        unlisted,
        notes,
        count == steps.size());
  }

  static Optional<ApiException> failureOf(Runnable action) {
    try {
      action.run();
      return Optional.empty();
    } catch (ApiException e) {
      return Optional.of(e);
    } catch (BrokerRefusalException e) {
      return Optional.of(
          new ApiException(HttpStatus.valueOf(e.statusCode()), e.code(), e.detail(), e.hint()));
    } catch (BrokerException e) {
      return Optional.of(ApiException.of(e));
    } catch (IllegalArgumentException e) { // the broker's check of a name
      return Optional.of(ApiException.invalid(String.valueOf(e.getMessage()), "Correct the file."));
    }
  }
}
