package io.escrowmq.samples.streams.demo;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.DemoCommand;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.streams.AlertPage;
import io.escrowmq.samples.streams.FraudAlert.Customer;
import io.escrowmq.samples.streams.FraudAlert.Payment;
import io.escrowmq.samples.streams.Shoppers;
import io.escrowmq.samples.streams.sql.SqlDemo;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/** The command {@code ./mq demo --streams}. */
public final class StreamsDemo implements DemoCommand.Run {
  private static final String USAGE =
      """
      usage: ./mq demo --streams [options]

      Two instances of a Spring Boot application raise an alert when a card pays more than three times within a minute.
      They and the server are killed again and again. Exits with 0 if the alerts equal a plain recount of the payments.

        --page             after the kills, go on until Enter: watch the alerts on their page
        --storage TYPE     commitlog (default), rocksdb or jdbc
        --set KEY=VALUE    any setting of the server; repeatable
        --keep             leave data and logs on disk
      """;
  private static final List<String> INSTANCES = List.of("A", "B");
  private static final int ROUNDS = 2;
  private static final int ALERTS_BETWEEN_KILLS = 10;

  private final DemoArguments demoArguments;

  private final Path folder;
  private final PrintStream out;
  private volatile @Nullable StreamsEnvironment streamsEnvironment;
  private volatile boolean paying = true;

  private StreamsDemo(DemoArguments demoArguments, Path folder, PrintStream out) {
    this.demoArguments = demoArguments;

    this.folder = folder;
    this.out = out;
  }

  public static void main(String[] arguments) {
    // Otherwise the demo's own client would log warnings after each kill.
    LoggingSystem.get(StreamsDemo.class.getClassLoader())
        .setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.ERROR);
    List<String> words = List.of(arguments);
    System.exit(
        words.contains("--sql")
            ? SqlDemo.run(words, System.out, System.err)
            : run(words, System.out, System.err));
  }

  static int run(List<String> arguments, PrintStream out, PrintStream err) {
    return new DemoCommand(USAGE, out, err)
        .run(
            arguments,
            words -> {
              DemoArguments demoArguments = DemoArguments.of(words, Set.of("--page"), Set.of());

              return new DemoCommand.Plan(
                  demoArguments.has("--keep"),
                  folder -> new StreamsDemo(demoArguments, folder, out));
            });
  }

  @Override
  public boolean run() throws IOException, InterruptedException {
    StreamsEnvironment environment = new StreamsEnvironment(demoArguments, folder);
    streamsEnvironment = environment;
    try (EscrowClient client = EscrowClient.at(environment.server.nameServer()).start();
        AlertPage page = new AlertPage(client)) {
      out.println("Watch the alerts at " + page.address());
      out.println("and the tasks at " + environment.server.http() + "/console/#/streams");
      FutureTask<ExpectedAlerts> shopping = new FutureTask<>(() -> shop(new Shoppers(client)));
      Thread shoppers = new Thread(shopping, "shoppers");
      shoppers.setDaemon(true);
      shoppers.start();
      out.println("2,000 cards pay fifty times a second. Instances A and B look for fraud.");
      environment.open(INSTANCES);
      new KillSchedule(environment, page, shopping, out).run();
      if (demoArguments.has("--page")) {
        out.println("Press Enter to end.");
        System.in.read();
      }
      paying = false;
      ConditionPoller.await("the last payment to be stored", shopping::isDone);
      ExpectedAlerts expectedAlerts = outcome(shopping);
      for (String instance : INSTANCES) {
        environment.kill(instance);
      }
      announce(page, out, "kill -9 of both instances; a final instance processes the rest");
      AlertCollector alertCollector = new AlertCollector(environment.server, client);
      alertCollector.finish(expectedAlerts.alerts().size());
      return expectedAlerts.agreesWith(alertCollector.alerts(), out);
    }
  }

  /**
   * Sends the customers, and then payments until the demo ends. The customers come first, so that
   * the join finds a phone number for each alert.
   */
  private ExpectedAlerts shop(Shoppers shoppers) throws InterruptedException {
    Map<String, Customer> customers = shoppers.register();
    List<Payment> payments = new ArrayList<>();
    while (paying) {
      payments.addAll(shoppers.pay());
    }
    return ExpectedAlerts.of(customers, payments);
  }

  private static ExpectedAlerts outcome(FutureTask<ExpectedAlerts> shopping)
      throws InterruptedException {
    try {
      return shopping.get();
    } catch (ExecutionException e) {
      throw new DemoFailure(
          "Sending payments failed: " + e.getCause(), "Check --set, and the server's log.", e);
    }
  }

  private static void announce(AlertPage page, PrintStream out, String event) {
    out.printf(Locale.ROOT, "%6d alerts: %s%n", page.count(), event);
    page.note(event);
  }

  /**
   * Kills the instances and the server in turn. Each kill waits for new alerts since the previous
   * one.
   */
  private record KillSchedule(
      StreamsEnvironment environment,
      AlertPage page,
      FutureTask<ExpectedAlerts> shopping,
      PrintStream out) {
    void run() throws IOException, InterruptedException {
      for (int round = 0; round < ROUNDS; round++) {
        for (String instance : INSTANCES) {
          awaitAlerts();
          announce(page, out, "kill -9 of instance " + instance + "; the other takes its tasks");
          environment.kill(instance);
          awaitAlerts();
          environment.open(List.of(instance));
        }
        awaitAlerts();
        announce(page, out, "kill -9 of the server");
        environment.killServer();
      }
      awaitAlerts();
      announce(page, out, "kill -9 of both instances and the server");
      for (String instance : INSTANCES) {
        environment.kill(instance);
      }
      environment.killServer();
      environment.open(INSTANCES);
      awaitAlerts();
    }

    private void awaitAlerts() throws InterruptedException {
      long wanted = page.count() + ALERTS_BETWEEN_KILLS;
      ConditionPoller.await("new alerts", () -> page.count() >= wanted || shopping.isDone());
      if (shopping.isDone()) {
        ExpectedAlerts unused = outcome(shopping);
      }
    }
  }

  @Override
  public void close() {
    paying = false;
    StreamsEnvironment environment = streamsEnvironment;
    if (environment != null) {
      environment.close();
    }
  }
}
