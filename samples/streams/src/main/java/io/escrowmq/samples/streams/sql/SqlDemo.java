package io.escrowmq.samples.streams.sql;

import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.DemoCommand;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The command {@code ./mq demo --sql}. */
public final class SqlDemo implements DemoCommand.Run {
  private static final String USAGE =
      """
      usage: ./mq demo --sql [options]

      Two SQL jobs run in the server. One finds three small payments followed by a large one, and calls a web hook.
      The other writes unpaid orders and the daily revenue into a database. Their worker and the server are killed.
      Exits with 0 if all results equal a plain recount.

        --page             after the kills, go on until Enter: try SQL in the console
        --storage TYPE     commitlog (default), rocksdb or jdbc
        --set KEY=VALUE    any setting of the server; repeatable
        --keep             leave data and logs on disk
      """;

  private final DemoArguments arguments;

  private final Path folder;
  private final PrintStream out;
  private final AtomicReference<@Nullable ServerProcess> running = new AtomicReference<>();

  private SqlDemo(DemoArguments arguments, Path folder, PrintStream out) {
    this.arguments = arguments;

    this.folder = folder;
    this.out = out;
  }

  /** Runs the demo, and returns its exit status. */
  public static int run(List<String> words, PrintStream out, PrintStream err) {
    return new DemoCommand(USAGE, out, err)
        .run(
            words,
            given -> {
              DemoArguments arguments =
                  DemoArguments.of(given, Set.of("--sql", "--page"), Set.of());

              return new DemoCommand.Plan(
                  arguments.has("--keep"), folder -> new SqlDemo(arguments, folder, out));
            });
  }

  @Override
  public boolean run() throws IOException, SQLException, InterruptedException {
    try (DemoDestinations destinations = new DemoDestinations(folder)) {
      List<String> settings = new ArrayList<>(arguments.settings());
      settings.add(destinations.setting());
      Path serverJar = arguments.serverJar().orElseGet(ServerProcess::jar);
      ServerProcess server =
          ServerProcess.startQuickly(serverJar, folder.resolve("server"), settings);
      running.set(server);
      out.println(
          "The jobs 'fraud' and 'books' and their scripts: " + server.http() + "/console/#/sql");
      try (SqlScenario scenario =
          new SqlScenario(List.of(server), destinations, System.nanoTime(), out)) {
        scenario.start();
        for (SqlScenario.Fault fault : SqlScenario.Fault.values()) {
          scenario.inject(fault, server);
        }
        if (arguments.has("--page")) {
          out.println("Press Enter to end.");
          System.in.read();
        }
        return scenario.finish();
      }
    }
  }

  @Override
  public void close() {
    Optional.ofNullable(running.getAndSet(null)).ifPresent(ServerProcess::close);
  }
}
