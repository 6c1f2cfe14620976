package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoCommand;
import java.io.PrintStream;
import java.util.List;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/** The command {@code ./mq demo --spring}. */
public final class SpringBank {

  private SpringBank() {}

  public static void main(String[] arguments) {
    LoggingSystem.get(SpringBank.class.getClassLoader())
        .setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
    System.exit(run(List.of(arguments), System.out, System.err));
  }

  static int run(List<String> arguments, PrintStream out, PrintStream err) {
    return new DemoCommand(DemoOptions.USAGE, out, err)
        .run(
            arguments,
            words -> {
              DemoOptions options = DemoOptions.parse(words);
              return new DemoCommand.Plan(
                  options.keep(), folder -> new SpringBankRun(options, folder, out));
            });
  }
}
