package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The parsed query of a request. Unknown parameters are rejected, so that a misspelt idempotency
 * key cannot cause a message to be stored twice.
 *
 * @param values the parameters by name, without the properties
 */
record CoapQuery(Map<String, String> values, List<PublishProperties.Property> properties) {

  /** The prefix of the parameters that set message properties. */
  static final String PROPERTY = "p.";

  /**
   * Parses the query options of a request.
   *
   * @param known the allowed names; include {@link #PROPERTY} to allow properties
   */
  static CoapQuery of(List<String> options, List<String> known) {
    Map<String, String> values = new HashMap<>();
    List<PublishProperties.Property> properties = new ArrayList<>();
    for (String option : options) {
      String[] pair = option.split("=", 2);
      if (pair.length < 2 || !option.codePoints().allMatch(DevicePaths::isPrintable)) {
        throw CoapResponses.invalid(
            "a query parameter has no value, or contains a control character",
            "Use the form NAME=VALUE.");
      }
      if (pair[0].startsWith(PROPERTY) && known.contains(PROPERTY)) {
        properties.add(
            new PublishProperties.Property(pair[0].substring(PROPERTY.length()), pair[1]));
      } else if (!known.contains(pair[0]) || values.put(pair[0], pair[1]) != null) {
        throw CoapResponses.invalid(
            "the query has '" + pair[0] + "' twice, or this request has no such parameter",
            "The parameters of this request are " + known + ".");
      }
    }
    return new CoapQuery(values, properties);
  }

  /** Reads a parameter in whole seconds and returns it in milliseconds. */
  long milliseconds(String name, int defaultValue, int min, int max) {
    String text = values.getOrDefault(name, Integer.toString(defaultValue));
    int seconds = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
    if (seconds < min || seconds > max) {
      throw CoapResponses.invalid(
          "'" + name + "' is " + text, "Use " + min + " to " + max + " seconds.");
    }
    return seconds * 1000L;
  }
}
