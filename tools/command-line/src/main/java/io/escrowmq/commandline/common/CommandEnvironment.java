package io.escrowmq.commandline.common;

import io.escrowmq.commandline.text.TerminalText;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The standard streams and environment variables that a command uses. Tests supply their own.
 *
 * @param in standard input
 * @param out standard output as bytes; unlike {@code System.out}, this stream reports failures
 * @param terminals the standard streams that are connected to a terminal
 */
public record CommandEnvironment(
    InputStream in,
    OutputStream out,
    Set<StandardStream> terminals,
    Map<String, String> variables) {

  /** The bits of a file's mode that give its type, and two types; see inode(7). */
  private static final int S_IFMT = 0xF000;

  private static final int S_IFIFO = 0x1000;
  private static final int S_IFSOCK = 0xC000;

  /** The standard streams. */
  public enum StandardStream {
    IN("/dev/stdin"),
    OUT("/dev/stdout"),
    ERR("/dev/stderr");

    private final String path;

    StandardStream(String path) {
      this.path = path;
    }

    /**
     * Whether this stream is a terminal. On Linux, checks the name of the stream's device.
     * Elsewhere, falls back to {@link java.io.Console#isTerminal}, which gives the same answer for
     * all three streams.
     */
    private boolean isTerminal() {
      try {
        String device = Path.of(path).toRealPath().toString();
        return device.startsWith("/dev/fd/")
            ? TerminalText.isTerminal()
            : device.startsWith("/dev/pts/") || device.startsWith("/dev/tty");
      } catch (IOException _) {
        return false; // a pipe has no path
      }
    }
  }

  /** A root command that supplies the environment for all its subcommands. */
  public interface Provider {
    CommandEnvironment environment();
  }

  /** Returns the environment of this process. */
  public static CommandEnvironment ofProcess() {
    return new CommandEnvironment(
        new FileInputStream(FileDescriptor.in),
        new FileOutputStream(FileDescriptor.out),
        Arrays.stream(StandardStream.values())
            .filter(StandardStream::isTerminal)
            .collect(Collectors.toUnmodifiableSet()),
        System.getenv());
  }

  /** Returns an environment without input, terminals, variables and saved contexts. */
  public static CommandEnvironment empty() {
    return new CommandEnvironment(
        InputStream.nullInputStream(), OutputStream.nullOutputStream(), Set.of(), Map.of());
  }

  /**
   * Returns the environment in which a command runs; the empty environment if the root command is
   * not a {@code Provider}.
   */
  public static CommandEnvironment of(CommandSpec command) {
    return command.root().userObject() instanceof Provider root ? root.environment() : empty();
  }

  /** Returns a variable's value, unless the variable is missing or empty. */
  public Optional<String> variable(String name) {
    return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
  }

  public boolean isTerminal(StandardStream stream) {
    return terminals.contains(stream);
  }

  /**
   * Returns the exception for a failed write to standard output. A write to a pipe fails when its
   * reader, such as {@code head}, has exited; only the exit code then shows the incomplete output.
   */
  public CliException outputFailure(String message, String hint) {
    return outputFailure(true, message, hint);
  }

  /** Like the other {@code outputFailure}, for a command that may write to a named file instead. */
  public CliException outputFailure(boolean toStandardOutput, String message, String hint) {
    return toStandardOutput && isOutputPipe()
        ? new CliException(ExitCode.FAILED, "", "")
        : new CliException(ExitCode.FAILED, message, hint);
  }

  /**
   * Flushes standard output, and returns whether a write to it has failed, as on a full disk. A
   * pipe does not count, because its reader has chosen to exit.
   */
  public boolean hasLostOutput(PrintWriter standardOutput) {
    return standardOutput.checkError() && !isOutputPipe();
  }

  /** Fails a command whose purpose is its output, if that output is incomplete. */
  public void requireCompleteOutput(PrintWriter standardOutput) {
    if (hasLostOutput(standardOutput)) {
      throw new CliException(
          ExitCode.FAILED,
          "cannot write the output",
          "Discard the incomplete file, check the free space, and repeat the command.");
    }
  }

  /** Whether another program reads standard output, and may exit before the end. */
  public boolean isOutputPipe() {
    return out instanceof FileOutputStream && isPipe(Path.of(StandardStream.OUT.path));
  }

  /** Whether a file is a pipe, or a socket, which some shells and runtimes use in its place. */
  public static boolean isPipe(Path file) {
    try {
      return Files.getAttribute(file, "unix:mode") instanceof Integer mode
          && ((mode & S_IFMT) == S_IFIFO || (mode & S_IFMT) == S_IFSOCK);
    } catch (IOException | UnsupportedOperationException _) {
      return false; // a new file, or a system without file modes
    }
  }
}
