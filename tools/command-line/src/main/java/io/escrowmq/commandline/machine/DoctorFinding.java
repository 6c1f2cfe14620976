package io.escrowmq.commandline.machine;

import io.escrowmq.spi.storage.OwnCommand;

/**
 * The result of one check of {@code mq doctor}.
 *
 * @param what the subject of the check
 * @param ok whether no action is needed
 * @param value the observed value
 * @param advice the recommended action; empty if none is needed
 */
public record DoctorFinding(String what, boolean ok, String value, String advice) {

  public DoctorFinding {
    advice = OwnCommand.in(advice);
  }

  public static DoctorFinding of(String what, boolean ok, String value, String remedy) {
    return new DoctorFinding(what, ok, value, ok ? "" : remedy);
  }

  public static DoctorFinding good(String what, String value) {
    return new DoctorFinding(what, true, value, "");
  }

  public static DoctorFinding bad(String what, String value, String advice) {
    return new DoctorFinding(what, false, value, advice);
  }
}
