package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Decides several transactions together: first previews the counts, then decides exactly the
 * previewed transactions.
 */
final class BulkDecision {

  private static final String PATH = "/api/v1/transactions/decisions";
  private static final int MAX_HANDLES_PER_REQUEST = 1_000;
  private static final int MAX_HANDLES_PER_PREVIEW = 10_000;
  private static final int MAX_REJECTIONS_SHOWN = 20;
  private static final JsonMapper JSON = new JsonMapper();

  @Parameters(
      paramLabel = "HANDLE",
      arity = "0..*",
      description = "One or more transaction handles")
  @Nullable List<String> handles;

  @Option(
      names = "--all",
      description =
          "All transactions that match the other options; without --state, the parked ones")
  boolean all;

  @Mixin TransactionCommand.FilterOptions filterOptions = new TransactionCommand.FilterOptions();

  @Option(
      names = "--proposed",
      description = "Only transactions for which this decision is proposed")
  boolean proposed;

  @Option(names = "--preview", description = "Only show the matching transactions")
  boolean preview;

  @Mixin ConfirmationOption confirmation = new ConfirmationOption();

  /**
   * Returns the handle if the command names exactly one transaction. Returns null for several
   * handles, for {@code --all} and for {@code --preview}.
   */
  @Nullable String single() {
    if (!all && (proposed || !filterOptions.query().isEmpty())) {
      throw CliException.usage(
          "filters apply only to --all", "Pass either transaction handles, or --all with filters.");
    }
    return !all && !preview && handles != null && handles.size() == 1 ? handles.getFirst() : null;
  }

  /** Applies or previews a commit, rollback or rearm. */
  int decide(AdminApiClient api, TransactionCommand.ManualActionOptions options, String decision) {
    if (all == (handles != null && !handles.isEmpty())) {
      throw CliException.usage(
          "specify either transaction handles or --all",
          "Pass one or more handles, or --all, but not both.");
    }
    if (preview) {
      ObjectNode found = findMatching(api, decision);
      return printPreview(api, found, "would " + decision + " " + transactions(found));
    }
    Map<String, Object> body = options.requestBody(api);
    ObjectNode found = findMatching(api, decision);
    if (found.path("handles").isEmpty()) {
      return printPreview(api, found, "nothing to " + decision);
    }
    if (!api.json) {
      kinds(found).print(api.out());
    }
    confirmation.require(capital(decision) + " " + transactions(found) + "?", "nothing was done");
    return printResult(api, decision, send(api, body, decision, found));
  }

  private ObjectNode findMatching(AdminApiClient api, String decision) {
    ObjectNode sum = JSON.createObjectNode();
    ArrayNode kinds = sum.putArray("kinds");
    Set<String> found = new LinkedHashSet<>();
    List<String> named = handles == null ? List.of() : handles;
    int at = 0;
    @Nullable String cursor = null;
    boolean more;
    do {
      Map<String, Object> request =
          RestFields.of("decision", decision, "preview", true, "cursor", cursor);
      if (all) {
        Map<String, Object> filter = filterOptions.query();
        filter.put("proposed", proposed);
        request.put("all", filter);
      } else {
        request.put(
            "handles", named.subList(at, Math.min(named.size(), at + MAX_HANDLES_PER_PREVIEW)));
        at += MAX_HANDLES_PER_PREVIEW;
      }
      JsonNode answer = api.send("POST", PATH, request);
      answer.path("kinds").forEach(kinds::add);
      found.addAll(JsonText.list(answer.path("handles")));
      cursor = answer.path("nextCursor").asString(null);
      more = all ? cursor != null : at < named.size();
    } while (more);
    // The preview omits transactions that are already decided. Add all named handles, so that the
    // server reports a result for each.
    found.addAll(preview ? List.of() : named);
    ArrayNode list = sum.putArray("handles");
    found.forEach(list::add);
    return sum.put("count", found.size());
  }

  private static ObjectNode send(
      AdminApiClient api, Map<String, Object> body, String decision, ObjectNode found) {
    List<String> left = new ArrayList<>(JsonText.list(found.path("handles")));
    ObjectNode sum = JSON.createObjectNode();
    ArrayNode refused = sum.putArray("refused");
    while (!left.isEmpty()) {
      List<String> some = left.subList(0, Math.min(left.size(), MAX_HANDLES_PER_REQUEST));
      Map<String, Object> request = new LinkedHashMap<>(body);
      request.put("decision", decision);
      request.put("handles", List.copyOf(some));
      JsonNode answer;
      try {
        answer = api.send("POST", PATH, request);
      } catch (CliException e) {
        if (sum.path("count").asLong() > 0) {
          String text =
              ("%s transactions are done and %s remain: run the command again; decisions"
                      + " that were already made are kept")
                  .formatted(sum.path("count"), left.size());
          api.out().println(text);
        }
        throw e;
      }
      for (String figure : List.of("count", "repeated", "proposed")) {
        sum.put(figure, sum.path(figure).asLong(0) + answer.path(figure).asLong(0));
      }
      answer.path("refused").forEach(refused::add);
      some.clear();
      left.addAll(0, JsonText.list(answer.path("left")));
    }
    return sum;
  }

  private static int printResult(AdminApiClient api, String decision, ObjectNode sum) {
    JsonNode refused = sum.path("refused");
    api.print(
        sum,
        out -> {
          out.println(decision + ": " + transactions(sum));
          long repeated = sum.path("repeated").asLong();
          if (repeated > 0) {
            out.println("  " + repeated + " of them already had the same decision");
          }
          long proposed = sum.path("proposed").asLong();
          if (proposed > 0) {
            out.println(
                "  "
                    + proposed
                    + " of them are proposed: another operator must request the same"
                    + " decision, for example with --all --proposed");
          }
          if (!refused.isEmpty()) {
            printRefused(refused, out);
          }
        });
    return refused.isEmpty() ? ExitCode.OK : ExitCode.CONFLICT;
  }

  private static void printRefused(JsonNode refused, PrintWriter out) {
    out.println("transactions that were not changed: " + refused.size());
    refused
        .valueStream()
        .limit(MAX_REJECTIONS_SHOWN)
        .forEach(it -> {
          String detail = TerminalText.singleLine(it.path("detail").asString());
          out.println("  " + it.path("handle").asString() + "  " + detail);
        });
    if (refused.size() > MAX_REJECTIONS_SHOWN) {
      out.println("  ... use --json to see all of them");
    }
  }

  private static int printPreview(AdminApiClient api, ObjectNode found, String text) {
    return api.print(
        found,
        out -> {
          if (!found.path("kinds").isEmpty()) {
            kinds(found).print(out);
          }
          out.println(text);
        });
  }

  private static ConsoleTable kinds(ObjectNode found) {
    return new ConsoleTable("COUNT", "GROUP", "TOPIC", "STATE", "OLDEST", "NEWEST")
        .rows(
            found.path("kinds"),
            "count",
            "producerGroup",
            "topic",
            "state*",
            "oldestAt",
            "newestAt");
  }

  private static String transactions(ObjectNode counted) {
    long count = counted.path("count").asLong();
    return count + (count == 1 ? " transaction" : " transactions");
  }

  private static String capital(String text) {
    return text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }
}
