package io.escrowmq.protocol.coap;

import java.util.Locale;
import org.eclipse.californium.core.coap.MediaTypeRegistry;
import org.jspecify.annotations.Nullable;

/** Maps between CoAP's content formats and media types. Stateless. */
final class ContentFormats {
  /** The media type for a content format without a known name (source: RFC 8075, section 6.2). */
  private static final String NUMBERED = "application/coap-payload;cf=";

  private static final int MAX_FORMAT = 0xFFFF;

  private ContentFormats() {}

  /** Returns null for {@link MediaTypeRegistry#UNDEFINED}. */
  static @Nullable String typeOf(int format) {
    if (format == MediaTypeRegistry.UNDEFINED) {
      return null;
    }
    return MediaTypeRegistry.isKnown(format)
        ? MediaTypeRegistry.toString(format)
        : NUMBERED + format;
  }

  /** Returns {@link MediaTypeRegistry#UNDEFINED} for a media type that has no content format. */
  static int formatOf(@Nullable String type) {
    if (type == null) {
      return MediaTypeRegistry.UNDEFINED;
    }
    int format = MediaTypeRegistry.parse(type);
    if (format != MediaTypeRegistry.UNDEFINED) {
      return format;
    }
    // A UTF-8 charset parameter is ignored, because the text formats of CoAP are always UTF-8.
    String plain =
        type.toLowerCase(Locale.ROOT).replace(" ", "").replaceFirst(";charset=\"?utf-8\"?$", "");
    String number = plain.startsWith(NUMBERED) ? plain.substring(NUMBERED.length()) : "";
    return number.matches("[0-9]{1,5}") && Integer.parseInt(number) <= MAX_FORMAT
        ? Integer.parseInt(number)
        : MediaTypeRegistry.parse(plain);
  }
}
