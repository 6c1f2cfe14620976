package io.escrowmq.storage.check;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;

/** The command, run in this JVM. */
record Run(int code, String out, String err) {

  static Run of(List<String> arguments) {
    return of(new StringWriter(), arguments);
  }

  /** Runs the command with an output that the caller can watch. */
  static Run of(StringWriter out, List<String> arguments) {
    StringWriter err = new StringWriter();
    int code =
        StorageCheck.run(
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            arguments.toArray(String[]::new));
    return new Run(code, out.toString(), err.toString());
  }
}
