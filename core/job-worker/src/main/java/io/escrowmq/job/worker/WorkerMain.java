package io.escrowmq.job.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.job.protocol.TimeSliceFile;
import io.escrowmq.job.worker.planner.ScriptPlanner;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.sql.SqlFunction;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * The entry point of the worker and of the planner. A server starts the process and talks to it
 * through standard input and output. The process opens no port, and exits at the end of its input.
 */
public final class WorkerMain {
  private WorkerMain() {}

  /**
   * Runs the process.
   *
   * @param arguments {@code planner FUNCTIONS} or {@code worker FUNCTIONS TIME_SLICE_FILE}, where
   *     FUNCTIONS is a folder or empty
   */
  public static void main(String[] arguments) {
    OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out));
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    // Standard output carries the messages to the server, so text that a user function prints is
    // redirected to standard error.
    System.setOut(System.err);
    // The planner disables the log of the streams library: errors in a trial run of a script are
    // returned to the operator, and do not belong in the server's log.
    System.setProperty("streams.log.level", arguments[0].equals("planner") ? "OFF" : "WARN");
    int status = 0;
    try {
      List<SqlFunction> functions =
          arguments[1].isEmpty() ? List.of() : FunctionLoader.load(Path.of(arguments[1]));
      if (arguments[0].equals("planner")) {
        new ScriptPlanner(functions, TimeSource.system()).serve(in, out);
      } else {
        new JobWorker(functions, new TimeSliceFile(Path.of(arguments[2])), TimeSource.system())
            .serve(in, out);
      }
    } catch (Exception | Error e) {
      LoggerFactory.getLogger(WorkerMain.class).error("{}", e.toString(), e);
      status = 1;
    }
    // Halt without waiting for other threads, because a user's function might never return.
    Runtime.getRuntime().halt(status);
  }
}
