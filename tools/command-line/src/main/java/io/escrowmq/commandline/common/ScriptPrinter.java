package io.escrowmq.commandline.common;

import io.escrowmq.commandline.text.OptionParsing;
import java.io.PrintWriter;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** A mixin for commands that print a script without contacting a server. */
@Command
public final class ScriptPrinter {

  @Spec(Target.MIXEE)
  private CommandSpec command;

  /** Prints a script, or reports invalid options as a usage error. */
  public int print(Supplier<String> text) {
    PrintWriter out = command.commandLine().getOut();
    out.print(OptionParsing.parse(command, text));
    CommandEnvironment.of(command).requireCompleteOutput(out);
    return ExitCode.OK;
  }
}
