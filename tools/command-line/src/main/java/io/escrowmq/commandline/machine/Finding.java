package io.escrowmq.commandline.machine;

import io.escrowmq.spi.storage.OwnCommand;

/**
 * One thing that {@code mq doctor} looked at.
 *
 * @param what it is
 * @param ok whether it may stay as it is
 * @param value what was found
 * @param advice what to change; empty if it is right
 */
public record Finding(String what, boolean ok, String value, String advice) {

  public Finding {
    advice = OwnCommand.in(advice);
  }

  public static Finding of(String what, boolean ok, String value, String remedy) {
    return new Finding(what, ok, value, ok ? "" : remedy);
  }

  public static Finding good(String what, String value) {
    return new Finding(what, true, value, "");
  }

  public static Finding bad(String what, String value, String advice) {
    return new Finding(what, false, value, advice);
  }
}
