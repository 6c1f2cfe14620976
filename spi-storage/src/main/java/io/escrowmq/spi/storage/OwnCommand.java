package io.escrowmq.spi.storage;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Rewrites the command {@code ./mq} in error messages to the path by which operators run the CLI on
 * this machine. All texts in the code write the command as {@code ./mq}, like the manual; errors,
 * findings and log lines substitute the local form. The launcher script passes that form to its
 * child processes in the environment variable {@code MQ_COMMAND}. A server started without the
 * variable checks whether it is running from an installation.
 */
public final class OwnCommand {

  /** The command as the source code and the manual write it. */
  public static final String IN_TEXTS = "./mq";

  private static final String HERE =
      Optional.ofNullable(System.getenv("MQ_COMMAND")).or(OwnCommand::installed).orElse(IN_TEXTS);

  private OwnCommand() {}

  /**
   * Returns the path of the command if this code runs from an installation. An installation has the
   * program's jar in {@code lib}, and the command in {@code bin}. A class's code source would name
   * the folder in which the AOT cache was created.
   */
  private static Optional<String> installed() {
    String jar = System.getProperty("java.class.path", "").split(File.pathSeparator, 2)[0];
    if (!jar.endsWith(".jar")) {
      return Optional.empty();
    }

    Path command = Path.of(jar).toAbsolutePath().resolve("../../bin/mq");
    return Optional.of(command.normalize()).filter(Files::isExecutable).map(Path::toString);
  }

  /** Returns the local form of the command, for example {@code mq}. */
  public static String here() {
    return HERE;
  }

  /** Returns the text with the command replaced by its local form. */
  public static String in(String text) {
    return in(text, HERE);
  }

  static String in(String text, String here) {
    return here.equals(IN_TEXTS) ? text : text.replace(IN_TEXTS + " ", here + " ");
  }
}
