package io.escrowmq.migration;

import io.escrowmq.commandline.CopyProgress;
import io.escrowmq.commandline.StoreOption;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mq migrate}: moves a RocketMQ cluster into a running cluster, or into a new store. */
@Command(
    name = "migrate",
    description = {
      "Copies a running RocketMQ cluster, changes nothing in it, and recounts the result. Run the"
          + " command again to resume it.",
      "With --server, --context or --data, the target is a running server or cluster. It gets"
          + " topics, groups, offsets, messages, delayed messages, retries, dead letters, open"
          + " transactions and users. Log in as an administrator, with MQ_USER and MQ_SECRET.",
      "With --to, the target is the store of a server that is not running yet. It gets no"
          + " waiting messages and no users, but keeps queue offsets and store times. See"
          + " docs/operating/migration.md."
    },
    mixinStandardHelpOptions = true)
final class MigrateCommand implements Callable<Integer>, CommandEnvironment.Provider {

  private static final List<String> SERVER_OPTIONS = List.of("--server", "--context", "--data");
  private static final List<String> STORE_OPTIONS = List.of("--to-set", "--follow");
  private static final List<String> RUNNING_OPTIONS =
      List.of("--prepare", "--given-up", "--users", "--ca");

  @Spec private CommandSpec spec;

  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Mixin private final AdminApiClient api = new AdminApiClient();

  @Mixin private final HandoverOptions handover = new HandoverOptions();

  @Option(
      names = "--to",
      paramLabel = "TYPE[:DIR]",
      description =
          "Engine and data directory of a new server, as in server --storage TYPE --data DIR"
              + " (DIR: ./data).")
  private @Nullable String to;

  @Option(
      names = "--to-set",
      paramLabel = "KEY=VALUE",
      description =
          "A setting of the new server, for example storage.jdbc.url=...; repeatable."
              + " $${NAME} refers to an environment variable; use this for passwords.")
  private List<String> toSettings = List.of();

  @Option(
      names = "--messages",
      paramLabel = "WHICH",
      defaultValue = "UNCONSUMED",
      description =
          "unconsumed (default): each queue from the lowest committed offset of any group,"
              + " and all dead letters; all: everything that the cluster still has; none: only"
              + " messages that arrive later.")
  private MessageScope messages = MessageScope.UNCONSUMED;

  @Option(
      names = "--topics",
      paramLabel = "PATTERN",
      split = ",",
      description =
          "Only these topics; * and ? are wildcards, and a leading ! excludes. Repeatable."
              + " Retry and dead-letter topics follow their group.")
  private List<String> topics = List.of();

  @Option(
      names = "--groups",
      paramLabel = "PATTERN",
      split = ",",
      description = "Only these groups, with the same patterns.")
  private List<String> groups = List.of();

  @Option(names = "--preview", description = "Prints what would be done, and does nothing.")
  private boolean dryRun;

  @Option(
      names = "--follow",
      description =
          "Prepares the store for a link that keeps copying while the server runs. The topics refuse"
              + " sends until they are released. See docs/operating/live-migration.md.")
  private boolean follow;

  private final Map<String, String> environment;

  MigrateCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public CommandEnvironment environment() {
    return new CommandEnvironment(
        InputStream.nullInputStream(), OutputStream.nullOutputStream(), Set.of(), environment);
  }

  @Override
  public Integer call() {
    SourceSettings settings = OptionParsing.parse(spec, () -> cluster.settings(environment));
    MigrationPlanner.Filters filters =
        new MigrationPlanner.Filters(NameFilter.of(topics), NameFilter.of(groups), messages);
    refuse(List.of("--json", "--broker"), "this command");
    String store = to;
    if (store != null) {
      refuse(SERVER_OPTIONS, "--to");
      refuse(RUNNING_OPTIONS, "--to");
      return intoStore(
          settings,
          filters,
          OptionParsing.parse(spec, () -> StoreOption.location("--to", store, toSettings)));
    }
    if (SERVER_OPTIONS.stream().noneMatch(this::isGiven)) {
      throw new ParameterException(
          spec.commandLine(),
          "Missing target: name a running one with --server, --context or --data, or a new store"
              + " with --to.");
    }
    refuse(STORE_OPTIONS, "a running target");
    if (api.broker().isPresent()) {
      throw new ParameterException(
          spec.commandLine(), "The context names a broker, but a migration needs all brokers.");
    }
    return intoCluster(settings, filters);
  }

  private boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }

  private void refuse(List<String> options, String other) {
    for (String option : options) {
      if (isGiven(option)) {
        throw new ParameterException(
            spec.commandLine(), option + " cannot be combined with " + other + ".");
      }
    }
  }

  private int intoCluster(SourceSettings settings, MigrationPlanner.Filters filters) {
    String text =
        "--topics '%s' --groups '%s' --messages %s"
            .formatted(String.join(",", topics), String.join(",", groups), messages);
    ClusterSelection selection = OptionParsing.parse(spec, () -> handover.selection(filters, text));
    TimeSource time = TimeSource.system();
    CopyProgress progress = new CopyProgress(api.rawErr(), time, TerminalText.isTerminal());
    try (SourceCluster source = SourceCluster.connect(settings);
        AdminApiClient.Connection _ = api.keepConnection()) {
      TargetCluster target = new TargetCluster(api, time, String.join("-", source.clusterNames()));
      ClusterPrinter printer = new ClusterPrinter(api.out(), progress::end);
      ClusterMigration migration =
          new ClusterMigration(source, target, selection, progress, printer, time);
      if (dryRun) {
        return migration.preview() ? ExitCode.OK : ExitCode.CONFLICT;
      }
      migration.run();
      return ExitCode.OK;
    } finally {
      progress.end();
    }
  }

  private int intoStore(
      SourceSettings settings, MigrationPlanner.Filters filters, StoreLocation target) {
    PrintWriter out = spec.commandLine().getOut();
    MigrationPrinter text = new MigrationPrinter(out);
    TimeSource time = TimeSource.system();
    CopyProgress progress =
        new CopyProgress(spec.commandLine().getErr(), time, TerminalText.isTerminal());
    try (SourceCluster source = SourceCluster.connect(settings)) {
      MigrationJob migrationJob =
          new MigrationJob(source, target, filters, StorageContext.system(), follow);
      if (dryRun) {
        MigrationPlan plan = migrationJob.plan();
        text.plan(plan);
        return plan.obstacles().isEmpty() ? ExitCode.OK : ExitCode.CONFLICT;
      }
      long start = time.nanos();
      MigrationJob.Result result = migrationJob.run(progress, text::plan);
      progress.end();
      text.result(result);
      return end(result, (time.nanos() - start) / 1e9);
    } catch (StorageCopyException e) {
      throw new CliException(ExitCode.CONFLICT, String.valueOf(e.getMessage()), e.remedy());
    } catch (StorageException e) {
      throw new CliException(
          ExitCode.FAILED, target.name() + ": " + e.getMessage(), e.remedy() + " Then run again.");
    } finally {
      progress.end();
    }
  }

  private int end(MigrationJob.Result result, double seconds) {
    PrintWriter out = spec.commandLine().getOut();
    if (!result.differences().isEmpty()) {
      throw new CliException(
          ExitCode.FAILED,
          "the target differs from the data read from the cluster; see the table",
          "Keep this store for a bug report, and migrate into a new store.");
    }
    out.printf(
        Locale.ROOT,
        "copied and compared: %d topics, %d groups, %d offsets, %d messages in this run, in %.1f"
            + " s%n",
        result.plan().topics().size(),
        result.plan().groups().size(),
        result.plan().offsets().size(),
        result.copied(),
        seconds);
    if (follow) {
      out.println(
          "start the server on "
              + to
              + " with escrowmq.link.old.kind=rocketmq and the cluster in escrowmq.link.old.servers");
      return ExitCode.OK;
    }
    if (result.newMessages() + result.movedOffsets() > 0) {
      out.printf(
          Locale.ROOT,
          "since this run began the cluster received %d messages and %d offsets changed:"
              + " run again when its clients are stopped%n",
          result.newMessages(),
          result.movedOffsets());
    }
    out.println("start the server on " + to + " when you switch over");
    return ExitCode.OK;
  }
}
