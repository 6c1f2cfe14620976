package io.escrowmq.samples.travel.demo;

import io.escrowmq.samples.demo.Command;
import io.escrowmq.samples.demo.Options;
import io.escrowmq.samples.demo.Waiting;
import io.escrowmq.samples.travel.agency.Agency;
import io.escrowmq.samples.travel.airline.Airline;
import io.escrowmq.samples.travel.hotel.Hotel;
import io.escrowmq.samples.travel.payments.Payments;
import io.escrowmq.server.process.ServerProcess;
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
public final class TravelDemo implements Command.Run {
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

  private static final int QUIET_LOOKS = 4;
  private static final int TRIPS_BETWEEN_KILLS = 15;

  private final Options options;
  private final Path java;
  private final Path serverJar;
  private final Path folder;
  private final PrintStream out;
  private volatile @Nullable Stage stage;

  private TravelDemo(Options options, Path java, Path serverJar, Path folder, PrintStream out) {
    this.options = options;
    this.java = java;
    this.serverJar = serverJar;
    this.folder = folder;
    this.out = out;
  }

  public static void main(String[] arguments) {
    LoggingSystem.get(TravelDemo.class.getClassLoader())
        .setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
    System.exit(run(List.of(arguments), System.out, System.err));
  }

  static int run(List<String> arguments, PrintStream out, PrintStream err) {
    return new Command(USAGE, out, err)
        .run(
            arguments,
            words -> {
              Options options = Options.of(words, Set.of("--page"), Set.of());
              Path java = options.java();
              Path serverJar = options.serverJar().orElseGet(ServerProcess::jar);
              return new Command.Plan(
                  options.has("--keep"),
                  folder -> new TravelDemo(options, java, serverJar, folder, out));
            });
  }

  @Override
  public boolean run() throws IOException, SQLException, InterruptedException {
    Stage set = new Stage(java, serverJar, options.settings(), folder);
    stage = set;
    out.println("Watch the sagas at " + set.server.http() + "/console/#/sagas");
    set.open(List.of(Airline.class, Hotel.class, Payments.class, Agency.class));
    Books books = new Books(set.databases);
    out.println(
        "Customers book ten trips a second. Some flights and hotels are full, some cards are declined.");
    for (Class<?> application : List.of(Airline.class, Payments.class, Agency.class)) {
      goOn(books, "kill -9 of " + application.getSimpleName());
      set.kill(application);
      set.open(List.of(application));
    }
    goOn(books, "kill -9 of the server");
    set.server.kill();
    set.server.restart();
    goOn(books, "kill -9 of Hotel, which stays away beyond its time limit of 10 s");
    set.kill(Hotel.class);
    Waiting.await(
        "a saga to turn back",
        () ->
            set.server.get("/api/v1/sagas?status=turning-back&limit=1000").contains("time limit"));
    set.open(List.of(Hotel.class));
    if (options.has("--page")) {
      out.println("Press Enter to end.");
      System.in.read();
    }
    set.closeTheDoor();
    awaitQuiet(books);
    return books.audit(out);
  }

  private void goOn(Books books, String next) throws InterruptedException {
    long before = books.trips("BOOKED");
    Waiting.await(
        "trips to be booked", () -> books.trips("BOOKED") >= before + TRIPS_BETWEEN_KILLS);
    out.printf(
        Locale.ROOT,
        "%6d booked, %d undone, %d under way: %s%n",
        books.trips("BOOKED"),
        books.trips("REFUSED"),
        books.trips("BOOKING"),
        next);
  }

  /**
   * Waits until no trip is in progress for several consecutive polls, because a last booking may just be starting.
   */
  private static void awaitQuiet(Books books) throws InterruptedException {
    AtomicInteger quietLooks = new AtomicInteger();
    Waiting.await(
        "all trips to end",
        () ->
            quietLooks.updateAndGet(looks -> books.trips("BOOKING") == 0 ? looks + 1 : 0)
                > QUIET_LOOKS);
  }

  @Override
  public void close() {
    Stage set = stage;
    if (set != null) {
      set.close();
    }
  }
}
