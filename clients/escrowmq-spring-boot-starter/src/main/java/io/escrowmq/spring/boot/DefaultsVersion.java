package io.escrowmq.spring.boot;

import io.escrowmq.spring.SetupException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The values of {@code escrowmq.client.defaults}, each with the defaults that it changes. A version
 * includes the changes of the earlier ones. The list of a released version never changes.
 */
enum DefaultsVersion {
  V1_0("1.0"),
  V1_1("1.1"),
  V1_2(
      "1.2",
      Default.withDatabase("transactions", "outbox"),
      Default.withDatabase("send.without-transaction", "refuse"),
      Default.withDatabase("commit.save-round-trips", "true"),
      Default.withDatabase("inbox.clean", "true"),
      Default.withDatabase("listener.refuse-renames", "true"),
      Default.withDatabase("recovery.checkpoints", "true"),
      Default.withDatabase("recovery.keep-sent", "24h"),
      Default.withDatabase("require-tables", "true"),
      Default.always("send.affects-readiness", "true"),
      Default.always("send.delay-from-arrival", "true"),
      Default.always("ssl.verify-host-names", "true"),
      Default.always("require-complete-messages", "true"),
      Default.always("require-primitives", "true"));

  private final String number;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<Default> changes;

  /**
   * The default of one setting.
   *
   * @param setting the name without {@code escrowmq.client.}
   * @param needsDatabase whether an application without a database keeps the former default
   */
  record Default(String setting, String value, boolean needsDatabase) {
    static Default always(String setting, String value) {
      return new Default(setting, value, false);
    }

    static Default withDatabase(String setting, String value) {
      return new Default(setting, value, true);
    }
  }

  DefaultsVersion(String number, Default... changes) {
    this.number = number;
    this.changes = List.of(changes);
  }

  static DefaultsVersion latest() {
    return values()[values().length - 1];
  }

  /** Returns the version with this number; a blank number means the defaults of 1.1. */
  static DefaultsVersion parse(String number) {
    if (number.isBlank()) {
      return V1_1;
    }
    return Stream.of(values())
        .filter(it -> it.number.equals(number.strip()))
        .findFirst()
        .orElseThrow(() ->
            new SetupException(
                "escrowmq.client.defaults is '"
                    + number
                    + "', but this library knows only the versions "
                    + Stream.of(values()).map(it -> it.number).collect(Collectors.joining(", ")),
                "Set escrowmq.client.defaults="
                    + latest()
                    + ", or upgrade the library if you need a later version."));
  }

  /** Returns the changes of this version and of all earlier ones, oldest first. */
  List<Default> defaults() {
    return Stream.of(values())
        .filter(it -> it.compareTo(this) <= 0)
        .flatMap(it -> it.changes.stream())
        .toList();
  }

  @Override
  public String toString() {
    return number;
  }
}
