package io.escrowmq.server.rest.configuration;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A difference between the file and the server.
 *
 * @param action {@code create}, {@code update} or {@code delete}
 * @param object the section and the name, such as {@code topics/orders}
 * @param removed the settings that only the server has
 * @param added the settings that only the file has
 * @param needsConfirmation whether the change can delete messages, objects or permissions
 * @param messages the number of messages that are lost
 * @param unread the number of these messages that some group has not received yet
 * @param brokers the affected brokers; absent if the change affects all
 * @param version changes with the object's stored settings and with this change
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record ConfigurationChange(
    String action,
    String object,
    List<String> removed,
    List<String> added,
    boolean needsConfirmation,
    long messages,
    long unread,
    @Nullable List<String> brokers,
    String version) {

  static final String DELETE = "delete";

  /** Returns a text such as {@code delete topics/orders}. */
  String title() {
    return action + " " + object;
  }
}
