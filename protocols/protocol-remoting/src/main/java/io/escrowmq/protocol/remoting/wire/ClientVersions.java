package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.spi.protocol.ClientSoftware;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps the version numbers that clients send to release names. From 4.0.0 on, each release has an
 * odd number and its snapshot has the preceding even number (source: Apache RocketMQ 5.5.0, {@code
 * MQVersion}).
 */
public final class ClientVersions {

  private static final int FIRST = 212;
  private static final int FIRST_MAJOR = 4;
  private static final Pattern RELEASE = Pattern.compile("v?([45])\\.(\\d)\\.(\\d)(-.*)?");

  private ClientVersions() {}

  /**
   * Returns the release name, for example {@code 5.5.0} for 513. Returns {@code unknown} for 0, and
   * the number itself for releases before 4.0.0.
   */
  public static String nameOf(int number) {
    if (number < FIRST) {
      return number <= 0 ? ClientSoftware.UNKNOWN : Integer.toString(number);
    }
    int release = (number - FIRST) / 2;
    String name = (FIRST_MAJOR + release / 100) + "." + release / 10 % 10 + "." + release % 10;
    return (number - FIRST) % 2 == 0 ? name + "-SNAPSHOT" : name;
  }

  /** Returns the number of a release from 4.0.0 to 5.9.9; empty for any other name. */
  public static Optional<Integer> numberOf(String name) {
    return Optional.of(RELEASE.matcher(name))
        .filter(Matcher::matches)
        .map(it -> Integer.parseInt(it.group(1) + it.group(2) + it.group(3)) - 100 * FIRST_MAJOR)
        .map(release -> FIRST + 2 * release + 1);
  }
}
