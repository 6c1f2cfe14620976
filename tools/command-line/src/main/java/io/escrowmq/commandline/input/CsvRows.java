package io.escrowmq.commandline.input;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.dataformat.csv.CsvMapper;
import tools.jackson.dataformat.csv.CsvReadFeature;
import tools.jackson.dataformat.csv.CsvSchema;

/**
 * Splits CSV (RFC 4180) into rows. Unless a separator is given, it is detected from the first line.
 */
final class CsvRows {

  private static final String SEPARATORS = ",;\t|";

  /** Matches a first line such as {@code sep=;}, which tells Excel the file's separator. */
  private static final Pattern DECLARATION = Pattern.compile("(?i)\"?sep=([^\"])\"?");

  private final StrictTextReader text;
  private final JsonParser parser;
  private final long firstLine;
  private final boolean knowsSeparator;

  /**
   * A row with at least one cell that is not blank.
   *
   * @param line the line on which the row begins
   */
  record Row(long line, List<String> cells) {}

  CsvRows(StrictTextReader text, Optional<Character> given) {
    this.text = text;
    Optional<Character> separator = given;
    Matcher declaration = DECLARATION.matcher(text.peekLine());
    if (declaration.matches()) {
      String _ = text.nextLine();
      separator = given.or(() -> Optional.of(declaration.group(1).charAt(0)));
    }
    String header = withoutQuoted(text.peekLine());
    firstLine = text.line();
    separator = separator.or(() -> detect(header));
    knowsSeparator = separator.isPresent();
    char chosen = separator.orElse(',');
    parser =
        CsvMapper.builder()
            .configure(CsvReadFeature.TRIM_SPACES, isSpaced(header, chosen))
            .build()
            .reader(CsvSchema.emptySchema().withColumnSeparator(chosen))
            .createParser(text);
  }

  private static String withoutQuoted(String line) {
    return line.replaceAll("\"[^\"]*\"", "x");
  }

  /**
   * Whether every separator in the header is followed by a space, as in a hand-written file. The
   * cells of such a file are trimmed.
   */
  private static boolean isSpaced(String header, char separator) {
    return header.indexOf(separator) >= 0
        && header.replace(separator + " ", "").indexOf(separator) < 0;
  }

  private Optional<Character> detect(String header) {
    int[] found = SEPARATORS.chars().filter(it -> header.indexOf(it) >= 0).toArray();
    if (found.length > 1) {
      throw new InputException(
          firstLine,
          "the header has several possible separators",
          "Name the separator, for example --separator ';'.");
    }
    return found.length == 0 ? Optional.empty() : Optional.of((char) found[0]);
  }

  /**
   * Whether a separator was given, declared or detected. False if the comma is only assumed,
   * because the header has a single column.
   */
  boolean knowsSeparator() {
    return knowsSeparator;
  }

  /** Returns the next row; null at the end of the input. */
  @Nullable Row next() {
    long line = 0;
    try {
      for (text.beginRecord(); parser.nextToken() != null; text.beginRecord()) {
        line = text.lastLine();
        List<String> cells = new ArrayList<>();
        while (parser.nextToken() == JsonToken.VALUE_STRING) {
          cells.add(parser.getString());
        }
        if (!cells.stream().allMatch(StrictTextReader::isBlank)) {
          return new Row(line, cells);
        }
      }
      return null;
    } catch (JacksonException e) {
      throw new InputException(
          Math.max(line, firstLine),
          "the row is not valid CSV: " + e.getOriginalMessage(),
          "Enclose a cell in quotation marks, and double the quotation marks inside it.");
    }
  }
}
