package io.escrowmq.streams.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.stream.coordinator.Plan;
import java.util.HexFormat;
import java.util.zip.CRC32;

/** The names of the steps that an application does not name. */
public final class StepNames {
  private StepNames() {}

  /** Generates an unnamed step's name, which is the same in every version of the topology. */
  public static String of(String kind, String about) {
    String plain = kind + "-" + about;
    if (Plan.NAME.matcher(plain).matches()) {
      return plain;
    }
    CRC32 sum = new CRC32();
    sum.update(about.getBytes(UTF_8));
    return kind + "-" + HexFormat.of().toHexDigits((int) sum.getValue());
  }
}
