package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.Properties;
import java.util.Map;

/**
 * Keeps the application's message properties apart from those reserved for clients and servers.
 */
public final class UserProperties {

  /**
   * The prefix of the properties in which the drivers carry headers that the protocol has no field for.
   */
  public static final String OF_DRIVERS = "OMS_";

  private UserProperties() {}

  /**
   * Adds a user property.
   * @throws DriverException if the name or value is empty, the name is reserved, or the protocol cannot carry the text
   */
  public static void put(Draft message, String name, String value) {
    if (name.isBlank() || value.isEmpty()) {
      throw wrong(name, "is empty: leave it out");
    }
    if (isReserved(name)) {
      throw wrong(name, "has a name that the server uses itself: choose a different name");
    }
    message.put(name, value);
  }

  /**
   * Returns all user properties of a message.
   */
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
