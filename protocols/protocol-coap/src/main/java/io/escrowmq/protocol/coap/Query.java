package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.messages.Extras;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The query of a request. What means nothing is refused: a misspelt key must not become a message
 * that is stored twice.
 *
 * @param values by their names, without the properties
 */
record Query(Map<String, String> values, List<Extras.Property> properties) {

  /** What the name of a message's property follows. */
  static final String PROPERTY = "p.";

  /**
   * Reads the options of a request.
   *
   * @param known names; {@link #PROPERTY} among them allows properties
   */
  static Query of(List<String> options, List<String> known) {
    Map<String, String> values = new HashMap<>();
    List<Extras.Property> properties = new ArrayList<>();
    for (String option : options) {
      String[] pair = option.split("=", 2);
      if (pair.length < 2 || !option.codePoints().allMatch(DevicePaths::isPrintable)) {
        throw Answers.invalid(
            "a part of the query has no value, or a control character", "Write NAME=VALUE.");
      }
      if (pair[0].startsWith(PROPERTY) && known.contains(PROPERTY)) {
        properties.add(new Extras.Property(pair[0].substring(PROPERTY.length()), pair[1]));
      } else if (!known.contains(pair[0]) || values.put(pair[0], pair[1]) != null) {
        throw Answers.invalid(
            "the query has '" + pair[0] + "' twice, or it means nothing here",
            "This request takes " + known + ".");
      }
    }
    return new Query(values, properties);
  }

  /** A time in whole seconds, as milliseconds. */
  long milliseconds(String name, int absent, int least, int most) {
    String text = values.getOrDefault(name, Integer.toString(absent));
    int seconds = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
    if (seconds < least || seconds > most) {
      throw Answers.invalid(
          "'" + name + "' is " + text, "Use " + least + " to " + most + " seconds.");
    }
    return seconds * 1000L;
  }
}
