package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.DurationConverter;
import io.escrowmq.commandline.text.RestFields;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

@Command(
    name = "tx-rules",
    description = "Manages when and how often undecided transactions are checked back.")
final class TransactionRulesCommand extends ParentCommand {

  private static final String PATH = "/api/v1/transactions/rules";

  static final class ScopeOptions {

    @Option(
        names = "--group",
        required = true,
        paramLabel = "GROUP",
        description = "Producer group")
    @Nullable String group;

    @Option(names = "--topic", required = true, paramLabel = "TOPIC", description = "Topic")
    @Nullable String topic;

    String path() {
      return PATH
          + (group == null ? "/topics/" : "/groups/")
          + AdminApiClient.encode(String.valueOf(group == null ? topic : group));
    }
  }

  /**
   * The options that set the check-back rules of a group or topic. An omitted value is inherited
   * from more general rules, and ultimately from the cluster's rules.
   */
  static final class RuleOptions {

    @Option(
        names = "--first",
        converter = DurationConverter.class,
        paramLabel = "TIME",
        description = "Time until the first check-back, for example 10s")
    @Nullable String first;

    @Option(
        names = "--interval",
        converter = DurationConverter.class,
        paramLabel = "TIME",
        description = "Time from the first check-back to the second")
    @Nullable String interval;

    @Option(
        names = "--backoff",
        paramLabel = "PERCENT",
        description = "Each further interval as a percentage of the previous one, 100 to 1000")
    @Nullable Integer backoff;

    @Option(
        names = "--max-interval",
        converter = DurationConverter.class,
        paramLabel = "TIME",
        description = "Maximum interval")
    @Nullable String maxInterval;

    @Option(
        names = "--jitter",
        paramLabel = "PERCENT",
        description = "Maximum random deviation of each interval in percent, 0 to 50")
    @Nullable Integer jitter;

    @Option(
        names = "--limit",
        paramLabel = "N",
        description = "Maximum number of check-backs delivered to producers; 0 for no limit")
    @Nullable Integer limit;

    @Option(
        names = "--max-age",
        converter = DurationConverter.class,
        paramLabel = "TIME",
        description = "Transaction age at which check-backs stop")
    @Nullable String maxAge;

    Map<String, Object> rules() {
      return RestFields.of(
          "first", first,
          "interval", interval,
          "backoffPercent", backoff,
          "maxInterval", maxInterval,
          "jitterPercent", jitter,
          "limit", limit,
          "maxAge", maxAge);
    }
  }

  @Command(
      name = "list",
      description = "Lists the cluster's rules and the overrides of groups and topics.")
  int list(@Mixin AdminApiClient api) {
    JsonNode answer = api.get(PATH);
    return api.print(
        answer,
        new ConsoleTable("SCOPE", "NAME", "RULES")
            .row("cluster", "", text(answer.path("cluster")))
            .rows(
                answer.path("entries"),
                it ->
                    List.of(
                        it.path("scope").asString(),
                        it.path("name").asString(),
                        text(it.path("rules")))));
  }

  @Command(
      name = "show",
      description = "Shows the effective rules for a group's messages on a topic.")
  int show(
      @Mixin AdminApiClient api,
      @Option(names = "--group", paramLabel = "GROUP", description = "Producer group")
          @Nullable String group,
      @Option(names = "--topic", paramLabel = "TOPIC", description = "Topic")
          @Nullable String topic) {
    Map<String, Object> query = RestFields.of("group", group, "topic", topic);
    return printRules(api, api.get(PATH + "/effective", query));
  }

  @Command(
      name = "set",
      description = "Sets the rules of a group or topic, replacing its previous rules.")
  int set(
      @Mixin AdminApiClient api,
      @ArgGroup(multiplicity = "1") ScopeOptions scopeOptions,
      @Mixin RuleOptions ruleOptions,
      @Mixin OperatorOption operatorOption) {
    Map<String, Object> rules = ruleOptions.rules();
    operatorOption.name(api).ifPresent(name -> rules.put("operator", name));
    return printRules(api, api.send("PUT", scopeOptions.path(), rules));
  }

  @Command(name = "delete", description = "Removes the rules of a group or topic.")
  int remove(
      @Mixin AdminApiClient api,
      @ArgGroup(multiplicity = "1") ScopeOptions scopeOptions,
      @Mixin OperatorOption operatorOption) {
    String query =
        AdminApiClient.queryString(
            RestFields.of("operator", operatorOption.name(api).orElse(null)));
    return printRules(api, api.send("DELETE", scopeOptions.path() + query, null));
  }

  private static int printRules(AdminApiClient api, JsonNode rules) {
    return api.print(rules, text(rules));
  }

  private static String text(JsonNode rules) {
    return rules.properties().stream()
        .map(field -> field.getKey() + " " + field.getValue().asString())
        .collect(Collectors.joining(", "));
  }
}
