package io.escrowmq.commandline;

import io.escrowmq.server.files.DurationParser;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts a duration option, which has a unit as in the settings, to the ISO form that the API
 * expects.
 */
final class DurationConverter implements ITypeConverter<String> {

  @Override
  public String convert(String text) {
    try {
      return DurationParser.parse(text).toString();
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
