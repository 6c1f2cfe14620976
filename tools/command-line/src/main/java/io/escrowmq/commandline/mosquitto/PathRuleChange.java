package io.escrowmq.commandline.mosquitto;

import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The change that an import makes to one subject's ACL entries. Entries for topics and groups
 * always stay, because Mosquitto's file cannot express them.
 *
 * @param stored the subject's permissions as the REST API returns them; missing for a new user
 * @param replaces whether the imported entries replace the stored {@code Path} entries
 */
record PathRuleChange(JsonNode stored, Set<PolicyEntry> imported, boolean replaces) {

  /** Returns the entries after the change. */
  List<JsonNode> entries() {
    List<JsonNode> entries = new ArrayList<>();
    stored
        .path("entries")
        .valueStream()
        .filter(it -> !replaces || !it.path("resource").asString().startsWith("Path:"))
        .forEach(entries::add);
    Set<String> kept = rulesOf(entries.stream());
    imported.stream()
        .map(PathRuleChange::jsonOf)
        .filter(it -> !kept.containsAll(rulesOf(Stream.of(it))))
        .forEach(entries::add);
    return entries;
  }

  List<String> removed() {
    return difference(stored.path("entries").valueStream(), entries().stream());
  }

  List<String> added() {
    return difference(entries().stream(), stored.path("entries").valueStream());
  }

  boolean isEmpty() {
    return removed().isEmpty() && added().isEmpty();
  }

  /** Returns the part of this change that only adds denials. */
  PathRuleChange denials() {
    return new PathRuleChange(
        stored,
        imported.stream()
            .filter(it -> it.decision() == PolicyEntry.Decision.DENY)
            .collect(Collectors.toSet()),
        false);
  }

  private static List<String> difference(Stream<JsonNode> entries, Stream<JsonNode> without) {
    Set<String> rules = rulesOf(entries);
    rules.removeAll(rulesOf(without));
    return List.copyOf(rules);
  }

  /** Returns one line for each action, so that the grouping of actions is no difference. */
  private static Set<String> rulesOf(Stream<JsonNode> entries) {
    return entries
        .flatMap(entry ->
            JsonText.list(entry.path("actions")).stream()
                .map(action ->
                    "%s %s %s%s"
                        .formatted(
                            entry.path("decision").asString().toLowerCase(Locale.ROOT),
                            action,
                            entry.path("resource").asString(),
                            entry.path("addresses").isEmpty()
                                ? ""
                                : " from " + JsonText.joined(entry.path("addresses")))))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static JsonNode jsonOf(PolicyEntry entry) {
    List<String> actions = entry.actions().stream().map(Action::label).sorted().toList();
    return JsonMapper.shared()
        .valueToTree(
            RestFields.of(
                "resource",
                entry.resources().text(),
                "actions",
                actions,
                "decision",
                entry.decision()));
  }
}
