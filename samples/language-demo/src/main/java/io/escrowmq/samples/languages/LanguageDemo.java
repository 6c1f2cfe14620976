package io.escrowmq.samples.languages;

import io.escrowmq.samples.demo.DemoCommand;
import java.io.PrintStream;
import java.util.List;

/** The commands {@code ./mq demo --python} and {@code ./mq demo --node}. */
public final class LanguageDemo {

  private LanguageDemo() {}

  public static void main(String[] arguments) {
    System.exit(run(List.of(arguments), System.out, System.err));
  }

  static int run(List<String> arguments, PrintStream out, PrintStream err) {
    return new DemoCommand(DemoOptions.USAGE, out, err)
        .run(
            arguments,
            words -> {
              DemoOptions options = DemoOptions.parse(words);
              return new DemoCommand.Plan(
                  options.keep(), folder -> new LanguageDemoRun(options, folder, out));
            });
  }
}
