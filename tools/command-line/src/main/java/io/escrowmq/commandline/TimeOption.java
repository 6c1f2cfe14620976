package io.escrowmq.commandline;

import io.escrowmq.server.files.DurationText;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Durations in options: with a unit, as in the settings. The API gets them in ISO form. */
final class TimeOption implements ITypeConverter<String> {

  @Override
  public String convert(String text) {
    try {
      return DurationText.parse(text).toString();
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
