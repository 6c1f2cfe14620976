package io.escrowmq.benchmarks.streams.shared;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * The main loop of an application process. One line on standard input starts a job, the next line
 * stops it, and the end of the input ends the process.
 */
public final class Application {
  /** Printed when a job reads its first event. */
  public static final String BEGUN = "job begun";

  public static final String STOPPED = "job stopped";

  private Application() {}

  /** Starts a job, which must parse its events with the given function. */
  @FunctionalInterface
  public interface Starter {
    AutoCloseable start(Job job, Function<byte[], Payment> parser) throws Exception;
  }

  /** Starts a job that parses its events itself, and must run the callback for each. */
  @FunctionalInterface
  public interface ScriptStarter {
    AutoCloseable start(Job job, Runnable onEvent) throws Exception;
  }

  /** Runs the main loop and then exits the process. Never returns. */
  public static void serve(Starter starter) {
    serveScripts((job, onEvent) ->
        starter.start(
            job,
            json -> {
              onEvent.run();
              return Payment.parse(json);
            }));
  }

  /** Like {@link #serve}, for SQL jobs. */
  @SuppressWarnings("CatchAndPrintStackTrace") // Standard error is the log of this process.
  public static void serveScripts(ScriptStarter starter) {
    int status = 1;
    try (BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      for (String line = orders.readLine(); line != null; line = orders.readLine()) {
        try (AutoCloseable _ = starter.start(Job.parse(line), beginReporter())) {
          String _ = orders.readLine();
        }
        System.out.println(STOPPED);
      }
      status = 0;
    } catch (Exception | LinkageError e) {
      e.printStackTrace();
    } finally {
      System.exit(status);
    }
  }

  private static Runnable beginReporter() {
    AtomicBoolean begun = new AtomicBoolean();
    return () -> {
      if (!begun.get() && !begun.getAndSet(true)) {
        System.out.println(BEGUN);
      }
    };
  }
}
