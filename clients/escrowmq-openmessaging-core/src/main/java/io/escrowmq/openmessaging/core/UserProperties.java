package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.Properties;
import java.util.Map;

/**
 * Properties that applications give to messages, among those that clients and servers need
 * themselves.
 */
public final class UserProperties {

  /** Of properties that drivers use for what the protocol has no field for. */
  public static final String OF_DRIVERS = "OMS_";

  private UserProperties() {}

  /**
   * Adds one.
   *
   * @throws DriverException if the protocol cannot carry it
   */
  public static void put(Draft message, String name, String value) {
    if (name.isBlank() || value.isEmpty()) {
      throw wrong(name, "is empty: leave it out");
    }
    if (isReserved(name)) {
      throw wrong(name, "has a name that the server uses itself: take another one");
    }
    message.put(name, value);
  }

  /** All of a message. */
  public static Map<String, String> of(Fetched message) {
    Map<String, String> properties = Properties.all(message.stored().properties());
    properties.keySet().removeIf(UserProperties::isReserved);
    return properties;
  }

  private static boolean isReserved(String name) {
    return name.startsWith(OF_DRIVERS)
        || name.equals("__transactionId__")
        || name.equals(Properties.ORDERING_KEY)
        || Properties.isOfTheProtocol(name);
  }

  private static DriverException wrong(String name, String text) {
    return new DriverException(Problem.BAD_MESSAGE, "the property \"" + name + "\" " + text);
  }
}
