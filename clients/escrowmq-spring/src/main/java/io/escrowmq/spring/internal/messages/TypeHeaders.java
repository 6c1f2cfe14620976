package io.escrowmq.spring.internal.messages;

import static io.escrowmq.spring.internal.messages.PayloadType.CLASS_HEADER;
import static io.escrowmq.spring.internal.messages.PayloadType.HEADER;

import io.escrowmq.json.PayloadOrigin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The headers that name the type of a payload. The library sends the type name together with a
 * class header that confirms it. Such a pair among the application's headers was therefore copied
 * from another message, whereas a type name on its own is the application's choice.
 */
public final class TypeHeaders {
  static final List<String> NAMES =
      List.of(HEADER, CLASS_HEADER, TypeArguments.HEADER, PayloadOrigin.HEADER);

  /** Starts a class header that only repeats a declared name. No receiver takes it for a class. */
  private static final String DECLARED = "@";

  private TypeHeaders() {}

  /**
   * Returns the headers of a payload; none for arrays and the classes of the JDK.
   *
   * @param converted the headers from the converter
   */
  static Map<String, String> of(Object payload, byte[] body, Map<String, String> converted) {
    Map<String, String> headers = new HashMap<>(PayloadType.headersOf(payload.getClass()));
    if (!headers.isEmpty()) {
      headers.putIfAbsent(CLASS_HEADER, DECLARED + headers.get(HEADER));
      TypeArguments.headerOf(payload, body).ifPresent(it -> headers.put(TypeArguments.HEADER, it));
      headers.compute(PayloadOrigin.HEADER, (name, none) -> converted.get(name));
    }
    return headers;
  }

  /**
   * Puts the type headers of a payload into the headers of its message.
   *
   * @param own the payload's headers; if there are none, the message may forward a body with the
   *     headers that describe it
   */
  public static void apply(Map<String, String> own, Map<String, String> headers) {
    if (own.isEmpty()) {
      return;
    }
    String type = headers.get(HEADER);
    boolean chosen =
        type != null
            && !type.equals(own.get(HEADER))
            && !confirms(headers.getOrDefault(CLASS_HEADER, ""), type);
    headers.remove(TypeArguments.HEADER);
    headers.putAll(own);
    if (type != null && chosen) {
      headers.put(HEADER, type);
      headers.put(CLASS_HEADER, DECLARED + type);
    }
  }

  /** Completes the headers of an older sender, so that a copy of them is recognized too. */
  static void confirm(Map<String, Object> received) {
    if (received.get(HEADER) instanceof String type && received.get(CLASS_HEADER) == null) {
      received.put(CLASS_HEADER, DECLARED + type);
    }
  }

  private static boolean confirms(String className, String type) {
    return className.equals(DECLARED + type) || simpleName(className, 0).equals(type);
  }

  /**
   * Returns the simple name of a class (level 0) or of an enclosing class; empty if none exists.
   */
  public static String simpleName(String className, int level) {
    String[] names = className.substring(className.lastIndexOf('.') + 1).split("\\$\\d*", -1);
    return level < names.length ? names[names.length - 1 - level] : "";
  }
}
