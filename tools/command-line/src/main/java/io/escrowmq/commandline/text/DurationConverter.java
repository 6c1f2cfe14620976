package io.escrowmq.commandline.text;

import io.escrowmq.server.files.DurationParser;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts a duration option such as {@code 90s} to the ISO 8601 form that the REST API expects,
 * {@code PT1M30S}.
 */
public final class DurationConverter implements ITypeConverter<String> {

  @Override
  public String convert(String text) {
    try {
      return DurationParser.parse(text).toString();
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
