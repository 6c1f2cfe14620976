package io.escrowmq.spi.storage;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Optional;

/**
 * How the command of this product is typed on this machine. Every text in the code names it as the
 * manual does, {@code ./mq}; errors, findings and log lines put in what can be typed here. The
 * command tells it to the programs that it runs, by the variable {@code MQ_COMMAND}. A server that
 * was started without it looks whether it is in an installation.
 */
public final class OwnCommand {

  /** As all texts name it. */
  public static final String IN_TEXTS = "./mq";

  private static final String HERE =
      Optional.ofNullable(System.getenv("MQ_COMMAND")).or(OwnCommand::installed).orElse(IN_TEXTS);

  private OwnCommand() {}

  /** An installation has this library in {@code lib/lib}, and the command in {@code bin}. */
  private static Optional<String> installed() {
    CodeSource source = OwnCommand.class.getProtectionDomain().getCodeSource();
    if (source == null
        || source.getLocation() == null
        || !source.getLocation().getPath().endsWith(".jar")) {
      return Optional.empty();
    }
    Path command = Path.of(URI.create(source.getLocation().toString())).resolve("../../../bin/mq");
    return Optional.of(command.normalize()).filter(Files::isExecutable).map(Path::toString);
  }

  /** The command itself, for example {@code mq}. */
  public static String here() {
    return HERE;
  }

  /** The text with what can be typed here. */
  public static String in(String text) {
    return in(text, HERE);
  }

  static String in(String text, String here) {
    return here.equals(IN_TEXTS) ? text : text.replace(IN_TEXTS + " ", here + " ");
  }
}
