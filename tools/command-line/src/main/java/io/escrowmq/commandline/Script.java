package io.escrowmq.commandline;

import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** What a command prints that needs no server. */
@Command
final class Script {

  @Spec(Target.MIXEE)
  private CommandSpec command;

  /** Prints a script, or says why the options make none. */
  int print(Supplier<String> text) {
    command.commandLine().getOut().print(Typed.parse(command, text));
    return ExitCode.OK;
  }
}
