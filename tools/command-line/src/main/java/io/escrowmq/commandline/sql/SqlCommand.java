package io.escrowmq.commandline.sql;

import static io.escrowmq.commandline.text.JsonText.joined;

import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.rest.UnmaskOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * {@code mq sql}: runs SQL scripts on recent messages as a trial, and manages jobs, through the
 * REST API.
 */
@Command(
    name = "sql",
    description =
        "Tries SQL on recent messages, and runs SQL scripts as jobs in the server. See docs/guide/sql.md.")
public final class SqlCommand extends ParentCommand {
  private static final String JOBS = "/api/v1/jobs";
  private static final String UNFINISHED = "undelivered messages and dead letters";
  private static final String FILE_DESCRIPTION = "The script; - for standard input";

  @Mixin UnmaskOption unmask = new UnmaskOption();

  static final class JobOptions {
    @Parameters(index = "0", paramLabel = "NAME", description = "The job")
    String name = "";

    @Mixin ReasonOption reason = new ReasonOption();

    String path(String action) {
      return JOBS + "/" + AdminApiClient.encode(name) + action + reason.query();
    }

    String path(Map<String, Object> query) {
      query.putAll(RestFields.of("reason", reason.text));
      return JOBS + "/" + AdminApiClient.encode(name) + AdminApiClient.queryString(query);
    }
  }

  static final class ApplyOptions {
    @Option(
        names = "--from",
        paramLabel = "oldest|now|TIME",
        description =
            "Start position of a new or reset job (default: oldest). Required to reset a"
                + " job that had another start position. Archived messages are read only with a TIME")
    @Nullable String from;

    @Option(
        names = "--as",
        paramLabel = "USER",
        description =
            "Run the job with this user's permissions (default: you); needs the role ADMIN")
    @Nullable String owner;

    @Option(names = "--preview", description = "Only check the script and show the effect")
    boolean preview;

    @Option(
        names = "--reset",
        description = "Delete the job's state and positions; results may be produced again")
    boolean reset;

    @Option(
        names = "--allow-partial",
        description = "Accept a change whose results lack input that the job has already consumed")
    @Nullable Boolean allowPartial;

    @Mixin ConfirmationOption confirmation = new ConfirmationOption();

    Map<String, Object> body(String script, boolean onlyPreview) {
      return RestFields.of(
          "script",
          script,
          "from",
          from,
          "owner",
          owner,
          "preview",
          onlyPreview,
          "reset",
          reset,
          "allowPartial",
          allowPartial);
    }
  }

  @Command(
      name = "schema",
      description =
          "Prints a CREATE TABLE statement that fits the newest 1,000 messages of a topic.")
  int describe(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "TOPIC", description = "The topic") String topic) {
    api.disableResponseTimeout();
    JsonNode answer = api.get("/api/v1/topics/" + AdminApiClient.encode(topic) + "/columns");
    return api.print(answer, answer.path("statement").asString().stripTrailing());
  }

  @Command(
      name = "try",
      description =
          "Runs a script or a SELECT on recent messages. Writes and delivers nothing. Exits with 7 if a row failed or a limit was reached.")
  int trial(
      @Mixin AdminApiClient api,
      @Mixin ScriptOptions source,
      @Parameters(arity = "0..1", paramLabel = "FILE", description = FILE_DESCRIPTION)
          @Nullable String file,
      @Option(
              names = "--last",
              paramLabel = "N",
              defaultValue = "1000",
              description =
                  "Number of newest messages to read from each topic (default: ${DEFAULT-VALUE})")
          int last,
      @Option(names = "--follow", description = "Continue with new messages, for up to ten minutes")
          boolean follow) {
    api.disableResponseTimeout();
    return source.withScript(
        api,
        file,
        script -> {
          TrialPrinter printer = new TrialPrinter(api);
          api.postAndStream(
              "/api/v1/sql/try",
              Map.of("script", script, "last", last, "follow", follow),
              printer::print);
          return printer.exitCode();
        });
  }

  @Command(
      name = "apply",
      description = "Creates or changes a job, and says which state is kept, new or dropped.")
  int apply(
      @Mixin AdminApiClient api,
      @Mixin JobOptions job,
      @Parameters(index = "1", arity = "0..1", paramLabel = "FILE", description = FILE_DESCRIPTION)
          @Nullable String file,
      @Mixin ScriptOptions source,
      @Mixin ApplyOptions options) {
    api.disableResponseTimeout();
    return source.withScript(
        api,
        file,
        script -> {
          Map<String, Object> body = options.body(script, options.preview);
          long unfinished = 0;
          if (!options.preview && options.confirmation.prompts()) {
            JsonNode preview = api.send("PUT", job.path(""), options.body(script, true));
            unfinished = preview.path("unfinished").asLong(0);
            confirmLoss(preview, unfinished, options);
            preview
                .path("contentVersion")
                .stringValueOpt()
                .ifPresent(it -> body.put("contentVersion", it));
          }
          JsonNode answer =
              options.confirmation.withLimit(
                  unfinished, it -> api.send("PUT", job.path(RestFields.of("expected", it)), body));
          return api.print(answer, out -> printChange(out, answer));
        });
  }

  private static void confirmLoss(JsonNode preview, long unfinished, ApplyOptions options) {
    List<String> losses = new ArrayList<>();
    if (options.reset) {
      losses.add("all state and positions of job " + preview.path("name").asString());
    } else if (!preview.path("droppedState").isEmpty()) {
      losses.add("the state " + joined(preview.path("droppedState")));
    }
    if (unfinished > 0) {
      losses.add(unfinished + " " + UNFINISHED);
    }
    if (!losses.isEmpty()) {
      String loss = String.join(" and ", losses);
      List<String> warnings = JsonText.list(preview.path("warnings"));
      options.confirmation.require(
          warnings.stream().map(it -> "warning: " + it + "\n").collect(Collectors.joining())
              + "Delete "
              + loss
              + "?",
          "nothing was changed: the change would delete "
              + loss
              + warnings.stream().map(it -> "; " + it).collect(Collectors.joining()));
    }
  }

  private static void printChange(PrintWriter out, JsonNode change) {
    String outcome =
        !change.path("changed").asBoolean()
            ? "is unchanged"
            : change.path("applied").asBoolean()
                ? "applied"
                : "can be applied; nothing was changed";
    out.println(
        "Job "
            + change.path("name").asString()
            + ", version "
            + change.path("version")
            + ", "
            + outcome
            + ".");
    printField(out, "state kept", joined(change.path("keptState")));
    printField(out, "state new", joined(change.path("newState")));
    printField(out, "state dropped", joined(change.path("droppedState")));
    printField(out, "unbounded state", joined(change.path("unboundedState")));
    printField(out, "messages to read", change.path("waiting").asString());
    if (change.path("unfinished").asLong(0) > 0) {
      printField(out, "messages lost", change.path("unfinished") + " " + UNFINISHED);
    }
    change.path("warnings").forEach(it -> out.println("warning: " + it.asString()));
  }

  @Command(name = "list", description = "Lists the jobs.")
  int list(@Mixin AdminApiClient api) {
    JsonNode answer = api.get(JOBS);
    return answer.path("jobs").isEmpty()
        ? api.print(answer, "There are no jobs.")
        : api.print(
            answer,
            new ConsoleTable("JOB", "STATE", "VERSION", "LAG", "FAILED", "LATE", "APPLIED", "OWNER")
                .rows(
                    answer.path("jobs"),
                    "name",
                    "state*",
                    "version",
                    "lag",
                    "failed",
                    "late",
                    "appliedAt",
                    "owner"));
  }

  @Command(name = "show", description = "Shows a job with its state, deliveries and script.")
  int show(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "NAME", description = "The job") String name,
      @Option(names = "--script", description = "Print only the script") boolean onlyScript) {
    JsonNode job = api.get(JOBS + "/" + AdminApiClient.encode(name));
    return api.print(
        job,
        out -> {
          if (!onlyScript) {
            printStatus(out, job);
          }
          String script = job.path("script").asString();
          out.print(onlyScript ? script : script.stripTrailing() + "\n");
          out.flush();
        });
  }

  private static void printStatus(PrintWriter out, JsonNode job) {
    printField(out, "state", ConsoleTable.enumLabel(job.path("state")));
    List.of("error", "version", "owner", "from", "lag")
        .forEach(member -> printField(out, member, job.path(member).asString("")));
    printField(out, "applied", job.path("appliedAt").asString());
    printField(out, "reads", joined(job.path("inputs")));
    printField(out, "writes", joined(job.path("outputs")));
    printProblems(out, job);
    out.println();
    if (!job.path("deliveries").isEmpty()) {
      new ConsoleTable("TABLE", "DESTINATION", "GROUP", "LAG", "ERROR")
          .rows(job.path("deliveries"), "table", "destination", "group", "lag", "error?")
          .print(out);
      out.println();
    }
  }

  private static void printProblems(PrintWriter out, JsonNode job) {
    String name = job.path("name").asString();
    job.path("defects")
        .forEach(it -> printField(out, "defect", TerminalText.singleLine(it.asString())));
    printField(out, "missing topics", joined(job.path("missingTopics")));
    if (job.path("failed").asLong(0) > 0) {
      printField(
          out, "failed rows", job.path("failed") + "; a trial run of the script shows the causes");
    }
    if (job.path("late").asLong(0) > 0) {
      printField(
          out,
          "late rows",
          job.path("late") + ", in the topic " + name + "-late; " + TrialPrinter.LATE_HINT);
    }
    if (job.path("unmatched").asLong(0) > 0) {
      printField(
          out,
          "unmatched rows",
          job.path("unmatched") + ", for which a join found no row in its table");
    }
    for (JsonNode delivery : job.path("deliveries")) {
      delivery
          .path("lastRejection")
          .stringValueOpt()
          .ifPresent(it ->
              printField(
                  out,
                  "last rejection",
                  delivery.path("table").asString() + ", " + TerminalText.singleLine(it)));
    }
  }

  @Command(name = "stop", description = "Stops a job, which keeps its state and positions.")
  int stop(@Mixin AdminApiClient api, @Mixin JobOptions job) {
    return printState(api, api.send("POST", job.path("/stop"), null));
  }

  @Command(
      name = "start",
      description = "Starts a job that is stopped or has failed, and retries its parked tasks.")
  int start(@Mixin AdminApiClient api, @Mixin JobOptions job) {
    return printState(api, api.send("POST", job.path("/start"), null));
  }

  private static int printState(AdminApiClient api, JsonNode job) {
    return api.print(
        job,
        "Job "
            + job.path("name").asString()
            + " is "
            + ConsoleTable.enumLabel(job.path("state"))
            + job.path("error").stringValueOpt().map(it -> ": " + it).orElse("")
            + ".");
  }

  @Command(
      name = "delete",
      description =
          "Deletes a job with its state, consumer groups and dead letters. Its topics are kept.")
  int delete(
      @Mixin AdminApiClient api, @Mixin JobOptions job, @Mixin ConfirmationOption confirmation) {
    JsonNode preview = api.send("DELETE", job.path(RestFields.of("preview", true)), null);
    long unfinished = preview.path("unfinished").asLong();
    confirmation.require(
        "Delete job %s with its state and %s %s?".formatted(job.name, unfinished, UNFINISHED),
        "job " + job.name + " was not deleted");
    String version = preview.path("contentVersion").asString();
    JsonNode _ =
        confirmation.withLimit(
            unfinished,
            it ->
                api.send(
                    "DELETE",
                    job.path(RestFields.of("expected", it, "contentVersion", version)),
                    null));
    return api.done("Job " + job.name + " deleted.");
  }

  private static void printField(PrintWriter out, String label, String value) {
    if (!value.isEmpty()) {
      out.println("%-18s%s".formatted(label + ":", value));
    }
  }
}
