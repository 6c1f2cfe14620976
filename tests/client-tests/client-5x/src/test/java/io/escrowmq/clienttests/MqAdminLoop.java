package io.escrowmq.clienttests;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import org.apache.rocketmq.tools.command.MQAdminStartup;

/**
 * Runs many commands of the official mqadmin in one process. Each input line has a command's
 * arguments, separated by tabs, and a marker line follows each command's output.
 *
 * <p>Each command ends by waiting up to three seconds for its client's event thread to stop. This
 * class wakes that thread to save the time.
 */
final class MqAdminLoop {
  static final String DONE = "--- done ---";

  private static final String EVENT_THREAD = "NettyEventExecutor";
  private static final long LOOK_MS = 20;

  private MqAdminLoop() {}

  /** Serves until the input ends. */
  public static void main(String[] args) throws IOException, IllegalAccessException {
    MqAdminTimeouts.raise();
    Thread commands = Thread.currentThread();
    Thread.ofPlatform().daemon().name("waker").start(() -> wakeWhatItWaitsFor(commands));
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      MQAdminStartup.main0(line.isEmpty() ? new String[0] : line.split("\t", -1), null);
      System.err.flush();
      System.out.println();
      System.out.println(DONE);
      System.out.flush();
    }
    System.exit(0);
  }

  private static void wakeWhatItWaitsFor(Thread commands) {
    try {
      while (commands.isAlive() && !commands.join(Duration.ofMillis(LOOK_MS))) {
        boolean waits =
            Arrays.stream(commands.getStackTrace())
                .anyMatch(frame ->
                    frame.getMethodName().equals("shutdown")
                        && frame.getClassName().endsWith(".ServiceThread"));
        if (waits) {
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> thread.getName().startsWith(EVENT_THREAD))
              .forEach(Thread::interrupt);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
