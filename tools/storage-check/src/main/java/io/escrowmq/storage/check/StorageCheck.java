package io.escrowmq.storage.check;

import io.escrowmq.commandline.Cli;
import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.util.regex.Pattern;

/** The program behind {@code ./mq storage check}. */
public final class StorageCheck {

  private static final Pattern PASSWORD =
      Pattern.compile("(?i)((?:password|pwd)=)(?!\\.\\.\\.|'?\\$\\{)[^\\n]*");

  private StorageCheck() {}

  public static void main(String[] args) {
    System.exit(
        run(
            new PrintWriter(System.out, true, System.out.charset()),
            new PrintWriter(System.err, true, System.err.charset()),
            args));
  }

  static int run(PrintWriter out, PrintWriter err, String... args) {
    return Cli.run(new CheckCommand(TimeSource.system()), out, withoutPasswords(err), args);
  }

  /**
   * Masks passwords, because an error about an argument echoes it. The end of a password is
   * unknown, so the rest of the line is masked.
   */
  private static PrintWriter withoutPasswords(PrintWriter err) {
    return new PrintWriter(err, true) {
      @Override
      public void write(String text) {
        super.write(PASSWORD.matcher(text).replaceAll("$1..."));
      }
    };
  }
}
