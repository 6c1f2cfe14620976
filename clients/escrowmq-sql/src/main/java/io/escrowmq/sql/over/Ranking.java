package io.escrowmq.sql.over;

import io.escrowmq.sql.row.Row;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the top N rows of a partition in a given order.
 *
 * @param newestFirst whether, among rows that compare as equal, the row that arrived last ranks
 *     first
 */
public record Ranking(Comparator<Row> order, int limit, boolean newestFirst) {

  boolean precedes(Row added, Row ranked) {
    return order.compare(added, ranked) < (newestFirst ? 1 : 0);
  }

  /**
   * Returns the ranking with a row inserted, cut to the limit. A ranking is stored as one {@link
   * Row} whose values are the ranked rows, best first.
   */
  public Row add(Row ranking, Row row) {
    int index = ranking.size();
    while (index > 0 && precedes(row, ranking.getRow(index - 1))) {
      index--;
    }
    List<@Nullable Object> rows = new ArrayList<>(ranking.asList());
    rows.add(index, row);
    return Row.copyOf(rows.subList(0, Math.min(limit, rows.size())));
  }

  /** Returns the rows of a ranking, each followed by its rank. */
  public static List<Row> numbered(Row ranking) {
    return IntStream.range(0, ranking.size())
        .mapToObj(i -> ranking.getRow(i).concat(Row.of(i + 1L)))
        .toList();
  }
}
