package io.escrowmq.spring.internal.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URL;
import java.nio.charset.Charset;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.format.support.DefaultFormattingConversionService;
import org.springframework.util.MimeType;

/** Converts header values to the text that a message carries, and back. Stateless. */
public final class HeaderValues {

  /** The types whose {@code toString} is the whole value. */
  private static final List<Class<?>> TEXT_TYPES =
      List.of(
          CharSequence.class,
          MimeType.class,
          Number.class,
          Boolean.class,
          Character.class,
          Enum.class,
          UUID.class,
          TemporalAccessor.class,
          TemporalAmount.class,
          ZoneId.class,
          Currency.class,
          Locale.class,
          Charset.class,
          URI.class,
          URL.class,
          java.sql.Date.class,
          java.sql.Time.class);

  private HeaderValues() {}

  /** Returns the text of a header; null if the value has no text form. */
  static @Nullable String text(Object value) {
    for (Class<?> type : TEXT_TYPES) {
      if (type.isInstance(value)) {
        return value.toString();
      }
    }
    if (value instanceof Date date) {
      return date.toInstant().toString();
    }
    if (value instanceof byte[] bytes) {
      String text = new String(bytes, UTF_8);
      if (Arrays.equals(bytes, text.getBytes(UTF_8))
          && text.chars().noneMatch(Character::isISOControl)) {
        return text;
      }
    }
    return null;
  }

  /**
   * Returns Spring's conversions for {@code @Header} parameters, with the inverse of {@link #text}.
   */
  public static ConversionService conversionService() {
    DefaultFormattingConversionService service = new DefaultFormattingConversionService(false);
    service.addConverter(String.class, byte[].class, text -> text.getBytes(UTF_8));
    service.addConverter(String.class, Date.class, HeaderValues::date);
    // The formatters are added last, so that @DateTimeFormat takes precedence.
    DefaultFormattingConversionService.addDefaultFormatters(service);
    return service;
  }

  private static Date date(String text) {
    try {
      return Date.from(Instant.parse(text));
    } catch (DateTimeParseException e) {
      return Objects.requireNonNull(
          DefaultConversionService.getSharedInstance().convert(text, Date.class));
    }
  }
}
