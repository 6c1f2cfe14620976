package io.escrowmq.commandline.configuration;

import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.RestFields;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Applies a configuration file, after a preview. */
@Command(
    name = "apply",
    description =
        "Brings topics, groups, quotas and permissions into the state of a YAML file. Asks before a change that can delete messages or permissions.")
public final class ApplyCommand implements Callable<Integer> {

  @Mixin AdminApiClient api = new AdminApiClient();
  @Mixin FileOptions file = new FileOptions();

  @Option(names = "--preview", description = "Only show the changes, like 'diff'")
  boolean preview;

  @Mixin ReasonOption reason = new ReasonOption();
  @Mixin ConfirmationOption confirmation = new ConfirmationOption();

  @Override
  public Integer call() {
    Map<String, Object> request = new HashMap<>(file.request(api.environment()));
    JsonNode diff = api.send("PUT", FileOptions.PATH + "?preview=true", request);
    if (preview || diff.path("changes").isEmpty()) {
      return api.print(diff, out -> DiffPrinter.print(diff, out));
    }
    DiffPrinter.print(diff, api.json ? api.err() : api.out());
    request.putAll(RestFields.of("reason", reason.text));
    Map<String, String> versions = new HashMap<>();
    diff.path("changes")
        .forEach(it ->
            it.path("version")
                .stringValueOpt()
                .ifPresent(version -> versions.put(it.path("object").asString(), version)));
    if (!versions.isEmpty()) {
      request.put("versions", versions);
    }
    List<JsonNode> destructive =
        diff.path("changes")
            .valueStream()
            .filter(it -> it.path("needsConfirmation").asBoolean())
            .toList();
    if (!destructive.isEmpty()) {
      confirmation.require("apply these changes?", "nothing was changed");
    }
    // Each change has its own limit, unless the user accepts any number.
    return confirmation.withLimit(
        0,
        least -> {
          request.put(
              "confirmed",
              destructive.stream()
                  .collect(
                      Collectors.toMap(
                          DiffPrinter::title, it -> Math.max(least, it.path("unread").asLong()))));
          return apply(request, diff);
        });
  }

  private int apply(Map<String, Object> request, JsonNode diff) {
    Map<String, JsonNode> applied = new LinkedHashMap<>();
    while (true) {
      ObjectNode result = (ObjectNode) api.send("PUT", FileOptions.PATH, request);
      result.path("changes").forEach(change -> applied.put(DiffPrinter.title(change), change));
      if (result.path("complete").asBoolean()) {
        result.putArray("changes").addAll(applied.values());
        return api.print(
            result, "Applied " + applied.size() + (applied.size() == 1 ? " change." : " changes."));
      }
      api.err()
          .println(
              "applied %s of %s changes".formatted(applied.size(), diff.path("changes").size()));
    }
  }
}
