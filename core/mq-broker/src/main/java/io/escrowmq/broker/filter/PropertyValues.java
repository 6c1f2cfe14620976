package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.FilterExpression.Property;
import io.escrowmq.broker.filter.FilterExpression.Text;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The values of the properties that an expression references, extracted from one message's property
 * text in a single pass. If a name is repeated, the last value wins; a property with an empty value
 * counts as missing (source: Apache RocketMQ 5.x, {@code MessageDecoder.string2messageProperties}).
 */
final class PropertyValues {

  private final @Nullable Text[] found;

  PropertyValues(List<String> names, String text) {
    found = new Text[names.size()];
    int at = 0;
    while (at < text.length()) {
      int end = text.indexOf(MessageProperties.VALUE_END, at);
      if (end < 0) {
        end = text.length();
      }
      int nameEnd = text.indexOf(MessageProperties.NAME_END, at);
      if (nameEnd < 0) {
        return;
      }
      if (nameEnd > at && nameEnd < end - 1) {
        pick(names, text, at, nameEnd, end);
      }
      at = end + 1;
    }
  }

  /** Returns the property's value, or unknown if the message does not have the property. */
  FilterValue of(Property property) {
    Text value = found[property.slot()];
    return value == null ? TruthValue.UNKNOWN : value;
  }

  private void pick(List<String> names, String text, int at, int nameEnd, int end) {
    for (int slot = 0; slot < found.length; slot++) {
      String name = names.get(slot);
      if (name.length() == nameEnd - at && text.startsWith(name, at)) {
        found[slot] = new Text(text.substring(nameEnd + 1, end));
        return;
      }
    }
  }
}
