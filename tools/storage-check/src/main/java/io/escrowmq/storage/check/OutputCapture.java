package io.escrowmq.storage.check;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Captures the output of the tests and the engine, such as seeds and warnings, in place of standard
 * output and standard error. Thread-safe.
 */
final class OutputCapture extends OutputStream {

  private static final int MAX_BYTES = 32 * 1024;

  private final ByteArrayOutputStream taken = new ByteArrayOutputStream();
  private final PrintStream out = System.out;
  private final PrintStream err = System.err;

  private OutputCapture() {}

  /** Starts capturing, until the instance is closed. */
  static OutputCapture begin() {
    OutputCapture outputCapture = new OutputCapture();
    PrintStream stream = new PrintStream(outputCapture, true, StandardCharsets.UTF_8);
    System.setOut(stream);
    System.setErr(stream);
    return outputCapture;
  }

  @Override
  public void write(int value) {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] bytes, int from, int length) {
    taken.write(bytes, from, Math.min(length, MAX_BYTES - taken.size()));
  }

  /** Returns the output since the last call, truncated to {@code MAX_BYTES}. */
  synchronized String take() {
    String text = taken.toString(StandardCharsets.UTF_8);
    taken.reset();
    return text;
  }

  @Override
  public void close() {
    System.setOut(out);
    System.setErr(err);
  }
}
