package io.escrowmq.commandline;

import static io.escrowmq.commandline.text.JsonText.age;
import static io.escrowmq.commandline.text.JsonText.joined;
import static io.escrowmq.commandline.text.JsonText.size;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.rest.UnmaskOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "streams", description = "Inspects, resumes and resets stream applications.")
final class StreamsCommand extends ParentCommand {
  private static final String PATH = "/api/v1/streams";

  @Mixin UnmaskOption unmask = new UnmaskOption();

  /**
   * The options of {@code resume}: which parked tasks to resume, and whether to skip the failing
   * event.
   */
  static final class ResumeOptions {
    @Option(
        names = "--task",
        paramLabel = "TASK",
        description = "Only this task, for example payments@3 or @3; by default all parked tasks")
    @Nullable String task;

    @Option(
        names = "--skip",
        description =
            "Skip the event if it fails again, or skip the missing messages. Skipped data"
                + " is never included in the results")
    boolean skip;
  }

  @Command(name = "list", description = "Lists all applications with their state.")
  int list(@Mixin AdminApiClient api) {
    JsonNode answer = api.get(PATH);
    api.print(
        answer,
        new ConsoleTable(
                "APPLICATION", "STATE", "INSTANCES", "PARKED", "LAG", "OLDEST", "ROWS", "SIZE")
            .rows(
                answer.path("applications"),
                it ->
                    List.of(
                        it.path("name").asString(),
                        ConsoleTable.enumLabel(it.path("state")),
                        it.path("instances").size(),
                        it.path("parkedTasks"),
                        it.path("lag"),
                        age(it.path("lagMs")),
                        it.path("stateRows"),
                        size(it.path("stateBytes")))));
    return reportSilentBrokers(api, answer);
  }

  @Command(
      name = "show",
      description =
          "Shows an application: its parked tasks and their causes, its steps, its state and"
              + " its tasks.")
  int show(
      @Mixin AdminApiClient api,
      @Option(names = "--mermaid", description = "Print only the steps, as a Mermaid diagram")
          boolean mermaid,
      @Parameters(paramLabel = "APP") String name) {
    JsonNode answer = api.get(path(name));
    if (mermaid) {
      printLines(api.out(), answer.path("drawing"), 0);
      return ExitCode.OK;
    }
    api.print(
        answer,
        out -> {
          facts(answer).print(out);
          for (JsonNode task : answer.path("tasks")) {
            if (task.path("progress").has("parked")) {
              out.println();
              parked(task).print(out);
            }
          }
          out.println();
          out.println("STEPS");
          printLines(out, answer.path("description"), 1);
          out.println();
          new ConsoleTable("BROKER", "ROWS", "LIMIT", "SIZE", "LIMIT")
              .rows(answer.path("shares"), StreamsCommand::share)
              .print(out);
          out.println();
          new ConsoleTable(
                  "TASK",
                  "BROKER",
                  "LAG",
                  "OLDEST",
                  "WATERMARK",
                  "AGE",
                  "EVENTS",
                  "LATE",
                  "FAILED",
                  "ROWS",
                  "OWNER")
              .rows(answer.path("tasks"), StreamsCommand::task)
              .print(out);
        });
    return reportSilentBrokers(api, answer);
  }

  /**
   * Prints the text without its first {@code skipped} lines. Replaces control characters, because
   * the text comes from a client application.
   */
  private static void printLines(PrintWriter out, JsonNode text, int skipped) {
    text.asString().lines().skip(skipped).forEach(it -> out.println(TerminalText.singleLine(it)));
  }

  private static ConsoleTable facts(JsonNode answer) {
    JsonNode it = answer.path("application");
    String lag = it.path("lag").asString();
    if (it.has("lagMs")) {
      lag += "; the oldest for " + age(it.path("lagMs"));
    }
    ConsoleTable facts =
        new ConsoleTable(it.path("name").asString(), ConsoleTable.enumLabel(it.path("state")))
            .row(
                "  instances",
                it.path("instances").isEmpty() ? "none" : joined(it.path("instances")))
            .row("  events waiting", lag)
            .row("  watermark age", age(it.path("watermarkAgeMs")))
            .row(
                "  events processed",
                "%s; %s late, %s failed"
                    .formatted(it.path("events"), it.path("late"), it.path("failed")));
    if (it.path("state").asString().equals("HALF_RESET")) {
      facts.row(
          "  half reset",
          "no instance starts until the application is reset on all brokers: repeat the reset");
    }
    for (JsonNode topic : answer.path("missingInputs")) {
      facts.row(
          "  missing input",
          "topic "
              + topic.asString()
              + " does not exist, and steps that need it wait: create it, or correct its name");
    }
    for (JsonNode share : answer.path("shares")) {
      addProblem(facts, share, "refusal", "refused");
      addProblem(facts, share, "stall", "stalled");
    }
    return facts;
  }

  private static void addProblem(ConsoleTable facts, JsonNode share, String field, String label) {
    if (share.has(field)) {
      facts.row(
          "  " + label, share.path("broker").asString() + ": " + share.path(field).asString());
    }
  }

  private static ConsoleTable parked(JsonNode task) {
    JsonNode why = task.path("progress").path("parked");
    return new ConsoleTable("PARKED", "")
        .row("  task", task.path("name").asString() + " on " + task.path("broker").asString())
        .row("  since", why.path("at").asString())
        .row("  in step", why.path("step").asString())
        .row("  at", why.path("origin").asString())
        .row("  cause", why.path("cause").asString());
  }

  private static List<?> share(JsonNode it) {
    return List.of(
        it.path("broker").asString(),
        it.path("stateRows"),
        it.path("maxStateRows"),
        size(it.path("stateBytes")),
        size(it.path("maxStateBytes")));
  }

  private static List<?> task(JsonNode task) {
    JsonNode it = task.path("progress");
    return List.of(
        task.path("name").asString() + (it.has("parked") ? " (parked)" : ""),
        task.path("broker").asString(),
        task.path("lag"),
        age(task.path("lagMs")),
        it.path("watermark").asString("-").replaceFirst("\\.\\d+Z", "Z"),
        age(it.path("watermarkAgeMs")),
        it.path("events").asString("-"),
        it.path("late").asString("-"),
        it.path("failed").asString("-"),
        it.path("stateRows").asString("-"),
        it.path("owner").asString("-"));
  }

  @Command(
      name = "resume",
      description = {
        "Resumes parked tasks, which retry or skip their event.",
        "Applies to all brokers, unless --broker names one."
      })
  int resume(
      @Mixin AdminApiClient api,
      @Mixin ResumeOptions resumeOptions,
      @Mixin ReasonOption reasonOption,
      @Parameters(paramLabel = "APP") String name) {
    Map<String, Object> body =
        RestFields.of(
            "task", resumeOptions.task, "skip", resumeOptions.skip, "reason", reasonOption.text);
    JsonNode answer = api.send("POST", path(name) + "/resume", body);
    if (answer.path("tasks").isEmpty()) {
      api.print(
          answer,
          "nothing to resume: "
              + (resumeOptions.task == null ? "no task is" : resumeOptions.task + " is not")
              + " parked");
    } else {
      api.print(
          answer,
          new ConsoleTable("RESUMED", "BROKER", resumeOptions.skip ? "SKIPS" : "RETRIES")
              .rows(answer.path("tasks"), "name", "broker", "origin?"));
    }
    return reportSilentBrokers(api, answer);
  }

  @Command(
      name = "reset",
      description = {
        "Deletes the state and the positions of an application on all brokers. Its results"
            + " are kept; at its next start it reads its inputs from the oldest message and"
            + " writes results again.",
        "Stop its instances first. Shows what would be lost and asks for confirmation."
      })
  int reset(
      @Mixin AdminApiClient api,
      @Mixin ChangeOptions changeOptions,
      @Parameters(paramLabel = "APP") String name) {
    if (api.broker().isPresent()) {
      throw CliException.usage(
          "an application must be reset on all brokers, because a partly reset application"
              + " cannot start",
          "Omit --broker, and use no context that names a broker.");
    }
    String path = path(name) + "/reset";
    JsonNode preview = api.send("POST", path, RestFields.of("preview", true));
    if (changeOptions.preview) {
      return api.print(preview, "would delete " + loss(name, preview));
    }
    changeOptions.confirmation.require(
        "delete "
            + loss(name, preview)
            + "? At its next start, the application reprocesses all retained input messages,"
            + " and writes the results again.",
        name + " was not reset");
    JsonNode answer = api.send("POST", path, RestFields.of("reason", changeOptions.reason));
    return api.print(answer, "deleted " + loss(name, answer));
  }

  private static String loss(String name, JsonNode answer) {
    return "the positions of %s and %s rows of state (%s) on %s"
        .formatted(
            name,
            answer.path("stateRows"),
            size(answer.path("stateBytes")),
            joined(answer.path("brokers")));
  }

  /** Reports the brokers that did not respond, and returns the exit code. */
  private static int reportSilentBrokers(AdminApiClient api, JsonNode answer) {
    for (JsonNode it : answer.path("silent")) {
      api.err()
          .println(
              "mq: broker %s was skipped: %s"
                  .formatted(it.path("broker").asString(), it.path("detail").asString()));
    }
    return answer.path("silent").isEmpty() ? ExitCode.OK : ExitCode.INCOMPLETE;
  }

  private static String path(String name) {
    return PATH + "/" + AdminApiClient.encode(name);
  }
}
