package io.escrowmq.samples.bank;

import io.escrowmq.samples.demo.DemoCommand;
import java.io.PrintStream;
import java.util.List;

/** The command {@code ./mq demo}. */
public final class BankTransfer {
  private BankTransfer() {}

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
                  options.keep(),
                  folder -> {
                    // Set before the first logger is created: both the client and the services log
                    // to this directory.
                    System.setProperty(
                        "rocketmq.log.root", folder.resolve("client-logs").toString());
                    // The consumer's rebalance interval. The default of 20 s is fine in production.
                    System.setProperty("rocketmq.client.rebalance.waitInterval", "2000");
                    return new DemoRun(options, folder, out);
                  });
            });
  }
}
