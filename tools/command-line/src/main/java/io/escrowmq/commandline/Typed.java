package io.escrowmq.commandline;

import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** What people typed, as long as it is only text. */
public final class Typed {

  private Typed() {}

  /**
   * What the texts of options mean.
   *
   * @param meaning fails with an {@link IllegalArgumentException} if they mean nothing; the command
   *     then says why, and how it is used
   */
  public static <T> T parse(CommandSpec command, Supplier<T> meaning) {
    try {
      return meaning.get();
    } catch (IllegalArgumentException e) {
      throw new ParameterException(command.commandLine(), String.valueOf(e.getMessage()), e);
    }
  }
}
