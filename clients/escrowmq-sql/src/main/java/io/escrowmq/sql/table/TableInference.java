package io.escrowmq.sql.table;

import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.script.QueryParser;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Writes a CREATE TABLE statement that fits a sample of messages. */
public final class TableInference {
  private static final long MIN_GRACE_SECONDS = 5;
  private static final long MAX_GRACE_SECONDS = 86_400;

  private final StringBuilder columns = new StringBuilder();
  private final Set<String> names = new HashSet<>();
  private String timeColumn = "";
  private long graceSeconds = MIN_GRACE_SECONDS;

  private TableInference() {}

  /**
   * Returns a CREATE TABLE statement that fits the bodies. They must be in arrival order, because
   * the watermark's delay is derived from how far their timestamps are out of order.
   */
  public static String createTable(String topic, List<byte[]> bodies, boolean hasTags) {
    TableInference table = new TableInference();
    List<byte[]> present = bodies.stream().filter(it -> it.length > 0).toList();
    JsonShape objects = JsonShape.ofObjects(present);
    boolean isJson = objects.count() > 0 && objects.count() * 2 >= present.size();
    if (isJson) {
      table.addMembers(objects, bodies.size());
    } else {
      table.add("body", rawType(present));
    }
    if (hasTags) {
      table.add("tag", "STRING METADATA FROM 'tag'");
    }
    String time =
        table.timeColumn.isEmpty()
            ? table.add("arrived", "TIMESTAMP(3) METADATA FROM 'arrived'")
            : table.timeColumn;
    return "CREATE TABLE "
        + QueryParser.quoteName(topic)
        + " (\n"
        + table.columns
        + "  WATERMARK FOR "
        + time
        + " AS "
        + time
        + " - INTERVAL '"
        + table.graceSeconds
        + "' SECOND\n)"
        + (isJson ? ";" : " WITH ('format' = 'raw');");
  }

  private void addMembers(JsonShape objects, int messages) {
    if (objects.count() < messages) {
      comment(
          (messages - objects.count())
              + " of "
              + messages
              + " messages are not JSON objects; see the setting 'on-error'");
    }
    objects
        .members()
        .forEach((name, shape) -> {
          if (shape.isMixed()) {
            comment(
                QueryParser.quoteName(name)
                    + " has values of mixed types; STRING reads them all as text");
          }
          String column = add(name, shape.type());
          if (timeColumn.isEmpty()
              && shape.type().equals("TIMESTAMP(3)")
              && shape.count() == objects.count()
              && shape.disorderMs() < MAX_GRACE_SECONDS * 1_000) {
            timeColumn = column;
            graceSeconds += shape.disorderMs() / 1_000;
          }
        });
    if (objects.isTruncated()) {
      comment("further members are left out");
    }
  }

  private static String rawType(List<byte[]> bodies) {
    try {
      return JsonShape.ofTexts(bodies.stream().map(ScalarText::decode).toList()).type();
    } catch (IllegalArgumentException e) {
      return "BYTES";
    }
  }

  private String add(String preferredName, String type) {
    if (!names.add(preferredName)) {
      return add("message_" + preferredName, type);
    }
    String quoted = QueryParser.quoteName(preferredName);
    columns.append("  ").append(quoted).append(' ').append(type).append(",\n");
    return quoted;
  }

  private void comment(String text) {
    columns.append("  -- ").append(text).append('\n');
  }
}
