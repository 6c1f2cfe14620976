package io.escrowmq.commandline.input;

import io.escrowmq.commandline.input.CsvRows.Row;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads CSV with a header: a row's columns are the fields of a message (body, keys and so on). With
 * {@code --whole-record}, the whole row becomes the body, as a JSON object.
 */
final class CsvRecordParser implements RecordParser {

  private static final JsonMapper JSON = new JsonMapper();
  private static final String PROPERTY = "property.";
  private static final Pattern NUMBER_OR_DATE = Pattern.compile("[-+]?\\d[\\d\\s.,:/TZ+-]*");

  private static final String HEADER_HINT =
      "The first line must name every column once. Remove any title above it.";

  private static final String COLUMNS_HINT =
      "A message has the columns body or bodyBase64, keys, tag, orderingKey, deliverAt and"
          + " property.NAME. To send each row as a JSON object, add --whole-record.";

  private final CsvRows rows;
  private final InputOptions options;
  private List<String> names = List.of();
  private int keyColumn = -1;

  CsvRecordParser(StrictTextReader text, InputOptions options) {
    this.rows = new CsvRows(text, options.separator());
    this.options = options;
  }

  @Override
  public @Nullable MessageDraft next() {
    Row row = rows.next();
    if (row != null && names.isEmpty()) {
      readHeader(row);
      row = rows.next();
    }
    if (row == null) {
      return null;
    }
    MessageDraft draft = new MessageDraft(row.line());
    List<String> cells = cells(row, draft);
    return options.wholeRecord() ? asBody(draft, cells) : asDescription(draft, cells);
  }

  private void readHeader(Row row) {
    names = withoutTrailingBlanks(row.cells(), 0).stream().map(StrictTextReader::strip).toList();
    Set<String> seen = new HashSet<>();
    for (String name : names) {
      if (name.isEmpty() || !seen.add(name) || NUMBER_OR_DATE.matcher(name).matches()) {
        throw new InputException(
            row.line(),
            name.isEmpty()
                ? "a column of the header has no name"
                : InputException.quote(name) + " is a value or a repeated name in the header",
            HEADER_HINT);
      }
    }
    if (options.wholeRecord()) {
      checkWholeRecordHeader(row.line());
    } else {
      checkMessageHeader(row.line());
    }
  }

  private void checkWholeRecordHeader(long line) {
    if (!rows.knowsSeparator()) {
      throw new InputException(
          line,
          "the header has only the column " + InputException.quote(names.getFirst()),
          "Remove any title above the header, or name the separator with --separator.");
    }
    String key = options.keyField;
    if (key != null) {
      keyColumn =
          IntStream.range(0, names.size())
              .filter(column ->
                  names.contains(key)
                      ? names.get(column).equals(key)
                      : MessageField.plain(names.get(column)).equals(MessageField.plain(key)))
              .findFirst()
              .orElseThrow(() ->
                  new InputException(
                      line,
                      "the header has no column " + InputException.quote(key),
                      "Correct --key-field. " + HEADER_HINT));
    }
  }

  private void checkMessageHeader(long line) {
    if (names.stream().flatMap(name -> field(name).stream()).noneMatch(MessageField::isBody)) {
      throw new InputException(
          line,
          "the header " + InputException.quote(String.join(",", names)) + " has no column 'body'",
          COLUMNS_HINT + " " + HEADER_HINT);
    }
    for (String name : names) {
      if (!isProperty(name) && field(name).isEmpty()) {
        throw new InputException(
            line, "unknown message column " + InputException.quote(name), COLUMNS_HINT);
      }
    }
  }

  private static Optional<MessageField> field(String name) {
    return MessageField.named(name).filter(field -> field != MessageField.PROPERTIES);
  }

  private static boolean isProperty(String name) {
    return name.regionMatches(true, 0, PROPERTY, 0, PROPERTY.length());
  }

  /** Removes the empty cells that spreadsheets add after the last column. */
  private static List<String> withoutTrailingBlanks(List<String> cells, int keep) {
    int size = cells.size();
    while (size > keep && StrictTextReader.isBlank(cells.get(size - 1))) {
      size--;
    }
    return cells.subList(0, size);
  }

  private List<String> cells(Row row, MessageDraft draft) {
    List<String> cells = withoutTrailingBlanks(row.cells(), names.size());
    if (cells.size() != names.size()) {
      throw draft.invalid(
          "the row has %s cells, but the header has %s".formatted(cells.size(), names.size()),
          "Give each row all cells, and quote a cell that contains the separator. " + HEADER_HINT);
    }
    if (cells.stream().map(StrictTextReader::strip).toList().equals(names)) {
      throw draft.invalid("the row repeats the header", "Remove the row.");
    }
    return cells;
  }

  private MessageDraft asBody(MessageDraft draft, List<String> cells) {
    Map<String, String> object = new LinkedHashMap<>();
    for (int column = 0; column < names.size(); column++) {
      object.put(names.get(column), cells.get(column));
    }
    if (keyColumn >= 0) {
      draft.recordKey(cells.get(keyColumn));
    }
    return draft.set(MessageField.BODY, JSON.writeValueAsString(object));
  }

  private MessageDraft asDescription(MessageDraft draft, List<String> cells) {
    for (int column = 0; column < names.size(); column++) {
      String name = names.get(column);
      String cell = cells.get(column);
      if (cell.isEmpty()) {
        continue;
      }
      if (isProperty(name)) {
        draft.property(name.substring(PROPERTY.length()), cell);
      } else {
        draft.set(field(name).orElseThrow(), cell);
      }
    }
    return draft;
  }

  @Override
  public String interpretation() {
    return options.wholeRecord()
        ? "each row is a body, as a JSON object"
        : "each row describes a message";
  }
}
