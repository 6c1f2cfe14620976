package io.escrowmq.commandline;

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
 * Decides several transactions together: first previews the counts, then decides exactly the previewed transactions.
 */
final class ManyTransactions {

  private static final String PATH = "/api/v1/transactions/decisions";
  private static final int MOST_IN_ONE_REQUEST = 1_000;
  private static final int MOST_IN_ONE_PREVIEW = 10_000;
  private static final int MOST_REFUSED_SHOWN = 20;
  private static final JsonMapper JSON = new JsonMapper();

  @Parameters(paramLabel = "HANDLE", arity = "0..*", description = "One or more transaction handles")
  @Nullable List<String> handles;

  @Option(
      names = "--all",
      description = "All transactions that match the other options; without --state, the parked ones")
  boolean all;

  @Mixin TransactionCommand.Wanted wanted = new TransactionCommand.Wanted();

  @Option(names = "--proposed", description = "Only transactions for which this decision is proposed")
  boolean proposed;

  @Option(names = "--preview", description = "Only show the matching transactions")
  boolean preview;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  boolean yes;

  /**
   * Returns the handle if exactly one transaction is to be decided; null for several or for a preview.
   */
  @Nullable String single() {
    return !all && !preview && handles != null && handles.size() == 1 ? handles.getFirst() : null;
  }

  /**
   * Applies or previews a commit, rollback or rearm.
   */
  int decide(Connection connection, TransactionCommand.ByHand hand, String decision) {
    if (all == (handles != null && !handles.isEmpty())) {
      throw new CliException(
          ExitCode.USAGE, "which transactions?", "Name their handles, or say --all.");
    }
    if (preview) {
      ObjectNode found = found(connection, decision);
      return looked(connection, found, "would " + decision + " " + transactions(found));
    }
    Map<String, Object> wish = hand.wish();
    ObjectNode found = found(connection, decision);
    if (found.path("handles").isEmpty()) {
      return looked(connection, found, "nothing to " + decision);
    }
    if (!connection.json) {
      kinds(found).print(connection.out());
    }
    if (!yes) {
      Confirmation.require(capital(decision) + " " + transactions(found) + "?", "nothing was done");
    }
    return tell(connection, decision, send(connection, wish, decision, found));
  }

  private ObjectNode found(Connection connection, String decision) {
    ObjectNode sum = JSON.createObjectNode();
    ArrayNode kinds = sum.putArray("kinds");
    Set<String> found = new LinkedHashSet<>();
    List<String> named = handles == null ? List.of() : handles;
    int at = 0;
    @Nullable String cursor = null;
    boolean more;
    do {
      Map<String, Object> question =
          Fields.of("decision", decision, "preview", true, "cursor", cursor);
      if (all) {
        Map<String, Object> filter = wanted.query();
        filter.put("proposed", proposed);
        question.put("all", filter);
      } else {
        question.put(
            "handles", named.subList(at, Math.min(named.size(), at + MOST_IN_ONE_PREVIEW)));
        at += MOST_IN_ONE_PREVIEW;
      }
      JsonNode answer = connection.send("POST", PATH, question);
      answer.path("kinds").forEach(kinds::add);
      answer.path("handles").forEach(it -> found.add(it.asString()));
      cursor = answer.path("nextCursor").asString(null);
      more = all ? cursor != null : at < named.size();
    } while (more);
    // Include the handles that are already decided, so that the server reports the result for each.
    found.addAll(preview ? List.of() : named);
    ArrayNode list = sum.putArray("handles");
    found.forEach(list::add);
    return sum.put("count", found.size());
  }

  private static ObjectNode send(
      Connection connection, Map<String, Object> wish, String decision, ObjectNode found) {
    List<String> left = new ArrayList<>();
    found.path("handles").forEach(it -> left.add(it.asString()));
    ObjectNode sum = JSON.createObjectNode();
    ArrayNode refused = sum.putArray("refused");
    while (!left.isEmpty()) {
      List<String> some = left.subList(0, Math.min(left.size(), MOST_IN_ONE_REQUEST));
      Map<String, Object> request = new LinkedHashMap<>(wish);
      request.put("decision", decision);
      request.put("handles", List.copyOf(some));
      JsonNode answer;
      try {
        answer = connection.send("POST", PATH, request);
      } catch (CliException e) {
        if (sum.path("count").asLong() > 0) {
          String text =
              "%s are done and %s are left: repeat the command, what is decided stays so"
                  .formatted(sum.path("count"), left.size());
          connection.out().println(text);
        }
        throw e;
      }
      for (String figure : List.of("count", "repeated", "proposed")) {
        sum.put(figure, sum.path(figure).asLong(0) + answer.path(figure).asLong(0));
      }
      answer.path("refused").forEach(refused::add);
      some.clear();
      List<String> again = new ArrayList<>();
      answer.path("left").forEach(it -> again.add(it.asString()));
      left.addAll(0, again);
    }
    return sum;
  }

  private static int tell(Connection connection, String decision, ObjectNode sum) {
    JsonNode refused = sum.path("refused");
    connection.print(
        sum,
        out -> {
          out.println(decision + ": " + transactions(sum));
          long repeated = sum.path("repeated").asLong();
          if (repeated > 0) {
            out.println("  " + repeated + " of them had been decided so meanwhile");
          }
          long proposed = sum.path("proposed").asLong();
          if (proposed > 0) {
            out.println(
                "  "
                    + proposed
                    + " of them are proposed: another operator has to ask for the same, for example"
                    + " with --all --proposed");
          }
          if (!refused.isEmpty()) {
            printRefused(refused, out);
          }
        });
    return refused.isEmpty() ? ExitCode.OK : ExitCode.CONFLICT;
  }

  private static void printRefused(JsonNode refused, PrintWriter out) {
    out.println("nothing was done about " + refused.size() + ":");
    refused
        .valueStream()
        .limit(MOST_REFUSED_SHOWN)
        .forEach(it -> {
          String detail = it.path("detail").asString().replaceAll("\\p{Cntrl}", " ");
          out.println("  " + it.path("handle").asString() + "  " + detail);
        });
    if (refused.size() > MOST_REFUSED_SHOWN) {
      out.println("  ... all of them: --json");
    }
  }

  private static int looked(Connection connection, ObjectNode found, String text) {
    return connection.print(
        found,
        out -> {
          if (!found.path("kinds").isEmpty()) {
            kinds(found).print(out);
          }
          out.println(text);
        });
  }

  private static Table kinds(ObjectNode found) {
    return new Table("COUNT", "GROUP", "TOPIC", "STATE", "OLDEST", "NEWEST")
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
