package io.escrowmq.samples.travel.demo;

import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.DemoCommand;
import io.escrowmq.samples.travel.agency.Agency;
import io.escrowmq.samples.travel.airline.Airline;
import io.escrowmq.samples.travel.hotel.Hotel;
import io.escrowmq.samples.travel.payments.Payments;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/** The command {@code ./mq demo --saga}. */
public final class TravelDemo implements DemoCommand.Run {
  private static final String USAGE =
      """
      usage: ./mq demo --saga [options]

      Four Spring Boot applications book trips as sagas: flight, hotel, payment. Each of them and the server is killed.
      Exits with 0 if every trip ends whole or undone, and seats, rooms and money add up.

        --page             after the kills, go on until Enter: watch the sagas in the console
        --storage TYPE     commitlog (default), rocksdb or jdbc
        --set KEY=VALUE    any setting of the server; repeatable
        --keep             leave data and logs on disk
      """;

  private static final int QUIET_POLLS = 4;
  private static final int TRIPS_BETWEEN_KILLS = 15;

  private final DemoArguments demoArguments;

  private final Path folder;
  private final PrintStream out;
  private volatile @Nullable TravelEnvironment travelEnvironment;

  private TravelDemo(DemoArguments demoArguments, Path folder, PrintStream out) {
    this.demoArguments = demoArguments;

    this.folder = folder;
    this.out = out;
  }

  public static void main(String[] arguments) {
    LoggingSystem.get(TravelDemo.class.getClassLoader())
        .setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
    System.exit(run(List.of(arguments), System.out, System.err));
  }

  static int run(List<String> arguments, PrintStream out, PrintStream err) {
    return new DemoCommand(USAGE, out, err)
        .run(
            arguments,
            words -> {
              DemoArguments demoArguments = DemoArguments.of(words, Set.of("--page"), Set.of());

              return new DemoCommand.Plan(
                  demoArguments.has("--keep"),
                  folder -> new TravelDemo(demoArguments, folder, out));
            });
  }

  @Override
  public boolean run() throws IOException, SQLException, InterruptedException {
    TravelEnvironment environment = new TravelEnvironment(demoArguments, folder);
    travelEnvironment = environment;
    out.println("Watch the sagas at " + environment.server.http() + "/console/#/sagas");
    environment.open(List.of(Airline.class, Hotel.class, Payments.class, Agency.class));
    TravelAudit travelAudit = new TravelAudit(environment.databases);
    out.println(
        "Customers book ten trips a second. Some flights and hotels are full, some cards are declined.");
    for (Class<?> application : List.of(Airline.class, Payments.class, Agency.class)) {
      awaitProgress(travelAudit, "kill -9 of " + application.getSimpleName());
      environment.kill(application);
      environment.open(List.of(application));
    }
    awaitProgress(travelAudit, "kill -9 of the server");
    environment.server.kill();
    environment.server.restart();
    awaitProgress(travelAudit, "kill -9 of Hotel, which stays down beyond its time limit of 10 s");
    environment.kill(Hotel.class);
    ConditionPoller.await(
        "a saga to turn back",
        () ->
            environment
                .server
                .get("/api/v1/sagas?status=turning-back&limit=1000")
                .contains("time limit"));
    environment.open(List.of(Hotel.class));
    if (demoArguments.has("--page")) {
      out.println("Press Enter to end.");
      System.in.read();
    }
    environment.stopBookings();
    awaitQuiet(travelAudit);
    return travelAudit.audit(out);
  }

  private void awaitProgress(TravelAudit travelAudit, String next) throws InterruptedException {
    long before = travelAudit.trips("BOOKED");
    ConditionPoller.await(
        "trips to be booked", () -> travelAudit.trips("BOOKED") >= before + TRIPS_BETWEEN_KILLS);
    out.printf(
        Locale.ROOT,
        "%6d booked, %d undone, %d under way: %s%n",
        travelAudit.trips("BOOKED"),
        travelAudit.trips("REFUSED"),
        travelAudit.trips("BOOKING"),
        next);
  }

  /**
   * Waits until no trip is in progress for several consecutive polls, because a last booking may
   * just be starting.
   */
  private static void awaitQuiet(TravelAudit travelAudit) throws InterruptedException {
    AtomicInteger quietPolls = new AtomicInteger();
    ConditionPoller.await(
        "all trips to end",
        () ->
            quietPolls.updateAndGet(polls -> travelAudit.trips("BOOKING") == 0 ? polls + 1 : 0)
                > QUIET_POLLS);
  }

  @Override
  public void close() {
    TravelEnvironment environment = travelEnvironment;
    if (environment != null) {
      environment.close();
    }
  }
}
