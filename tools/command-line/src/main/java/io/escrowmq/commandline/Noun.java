package io.escrowmq.commandline;

import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A word after which another one says what to do. */
abstract class Noun implements Runnable {

  @Spec private CommandSpec spec;

  @Override
  public final void run() {
    throw wrong(
        spec.parent() == null
            ? "Which command?"
            : "What to do: " + String.join(", ", spec.subcommands().keySet()) + "?");
  }

  /** For what a command prints that asks no server. */
  final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** An error of whoever typed what follows this word. */
  final ParameterException wrong(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
