package io.escrowmq.commandline.machine;

import io.escrowmq.spi.storage.OwnCommand;

/**
 * The result of one check of {@code mq doctor}.
 * @param what the subject of the check
 * @param ok whether no action is needed
 * @param value the observed value
 * @param advice the recommended action; empty if none is needed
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
