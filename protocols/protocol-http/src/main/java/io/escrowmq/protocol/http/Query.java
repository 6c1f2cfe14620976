package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.http.api.HttpProblemException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The parameters of a request, behind its question mark. What is not properly written is refused: a
 * name or a value must not arrive as another one. Immutable.
 */
final class Query {

  /** A request that needs more sends JSON. */
  private static final int MOST = 256;

  private final Map<String, List<String>> values;

  private Query(Map<String, List<String>> values) {
    this.values = values;
  }

  /**
   * Reads them.
   *
   * @param text as it came, a character for each byte
   * @throws HttpProblemException if that is not possible
   */
  static Query parse(String text) {
    Map<String, List<String>> values = new LinkedHashMap<>();
    int count = 0;
    for (String part : text.split("&", -1)) {
      if (part.isEmpty()) {
        continue;
      }
      if (count == MOST) {
        throw HttpProblemException.invalid(
            "The request has more than " + MOST + " parameters", "Send the message as JSON.");
      }
      count++;
      int end = part.indexOf('=');
      String name = decode(end < 0 ? part : part.substring(0, end), true);
      values
          .computeIfAbsent(name, _ -> new ArrayList<>())
          .add(end < 0 ? "" : decode(part.substring(end + 1), true));
    }
    return new Query(values);
  }

  /**
   * A part of an address as its author meant it.
   *
   * @param plusIsBlank as forms and most programs write it behind the question mark
   */
  static String decode(String text, boolean plusIsBlank) {
    byte[] bytes = new byte[text.length()];
    int length = 0;
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next == '%') {
        bytes[length++] = hex(text, i + 1);
        i += 2;
      } else if (next > 0xFF) {
        throw unreadable(text);
      } else {
        bytes[length++] = (byte) (next == '+' && plusIsBlank ? ' ' : next);
      }
    }
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, length)).toString();
    } catch (CharacterCodingException e) {
      throw unreadable(text);
    }
  }

  private static byte hex(String text, int from) {
    if (from + 1 >= text.length()
        || !HexFormat.isHexDigit(text.charAt(from))
        || !HexFormat.isHexDigit(text.charAt(from + 1))) {
      throw unreadable(text);
    }
    return (byte) HexFormat.fromHexDigits(text, from, from + 2);
  }

  private static HttpProblemException unreadable(String text) {
    return HttpProblemException.invalid(
        "The address has a part that cannot be read: "
            + text.substring(0, Math.min(text.length(), 80)),
        "Write it in UTF-8, and other characters than letters and digits as % with two hexadecimal"
            + " digits; curl does that with --url-query.");
  }

  boolean has(String name) {
    return values.containsKey(name);
  }

  /** The only value of a parameter. */
  Optional<String> one(String name) {
    List<String> all = all(name);
    if (all.size() > 1) {
      throw HttpProblemException.invalid(
          "'" + name + "' is there " + all.size() + " times", "Send one of them.");
    }
    return all.stream().findFirst();
  }

  List<String> all(String name) {
    return values.getOrDefault(name, List.of());
  }

  /** A whole number within a range, both ends included. */
  long number(String name, long absent, long least, long most) {
    Optional<String> text = one(name);
    if (text.isEmpty()) {
      return absent;
    }
    try {
      long value = Long.parseLong(text.get());
      if (value >= least && value <= most) {
        return value;
      }
    } catch (NumberFormatException e) {
      throw range(name, text.get(), least, most);
    }
    throw range(name, text.get(), least, most);
  }

  private static HttpProblemException range(String name, String text, long least, long most) {
    return HttpProblemException.invalid(
        "'"
            + name
            + "' is '"
            + text
            + "', and has to be a whole number from "
            + least
            + " to "
            + most,
        "Correct it, or leave it out.");
  }

  boolean flag(String name) {
    String text = one(name).orElse("false");
    if (!text.equals("true") && !text.equals("false")) {
      throw HttpProblemException.invalid(
          "'" + name + "' is '" + text + "'", "It is true or false.");
    }
    return text.equals("true");
  }

  /** The parameters whose names begin so, without that beginning. */
  Map<String, String> startingWith(String beginning) {
    Map<String, String> found = new TreeMap<>();
    for (String name : values.keySet()) {
      if (name.startsWith(beginning)) {
        found.put(name.substring(beginning.length()), one(name).orElse(""));
      }
    }
    return found;
  }

  /**
   * Refuses parameters with other names.
   *
   * @param beginning of names that are known, too; empty for none
   */
  void refuseOthers(Set<String> known, String beginning) {
    for (String name : values.keySet()) {
      boolean fits = !beginning.isEmpty() && name.startsWith(beginning);
      if (!fits && !known.contains(name)) {
        throw HttpProblemException.invalid(
            "The request has a parameter '" + name + "' that means nothing here",
            "There are: "
                + String.join(", ", new TreeSet<>(known))
                + (beginning.isEmpty() ? "." : ", " + beginning + "NAME."));
      }
    }
  }
}
