package io.escrowmq.job.worker.delivery;

import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.SqlOutput;
import io.escrowmq.sql.table.BodyDeclaration;
import io.escrowmq.sql.table.OutputReader;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * One declaration that a delivered table has had, and how its columns relate to the current
 * declaration. Stored as JSON; see {@code docs/internals/formats/jobs.md}.
 *
 * @param script the {@link BodyDeclaration#script}
 * @param written whether the job's queries wrote the table
 * @param untilMs when the next declaration was applied; {@link Long#MAX_VALUE} for the current one
 * @param conflict why results of this declaration have no certain meaning under the current one;
 *     otherwise empty
 */
record TableDeclaration(
    String script, boolean written, List<DeclaredColumn> columns, long untilMs, String conflict) {

  /**
   * A body column.
   *
   * @param target the column's name after all renames
   * @param origin the expressions that last computed the column, by which a rename is recognized
   * @param dropped whether the script has dropped the column, so that the database may lack the
   *     column too
   */
  record DeclaredColumn(
      String target, String type, String origin, boolean key, boolean required, boolean dropped) {
    private DeclaredColumn mappedTo(DeclaredColumn next) {
      return new DeclaredColumn(next.target, type, next.origin, key, required, false);
    }
  }

  static TableDeclaration of(CompiledScript script, String table) {
    SqlOutput output = DeliveredTable.output(script, table);
    OutputReader reader = script.reader(table);
    return new TableDeclaration(
        reader.declaration(),
        output.written(),
        output.columns().stream()
            .map(it ->
                new DeclaredColumn(
                    it.name(),
                    it.type(),
                    reader.origin(it.name()),
                    output.primaryKey().contains(it.name()),
                    !it.nullable(),
                    false))
            .toList(),
        Long.MAX_VALUE,
        "");
  }

  boolean isSameAs(TableDeclaration other) {
    return script.equals(other.script)
        && written == other.written
        && columns.stream()
            .map(DeclaredColumn::key)
            .toList()
            .equals(other.columns.stream().map(DeclaredColumn::key).toList());
  }

  TableDeclaration until(long timeMs) {
    return new TableDeclaration(script, written, columns, timeMs, conflict);
  }

  Optional<DeclaredColumn> column(String target) {
    return columns.stream().filter(it -> it.target.equals(target)).findFirst();
  }

  /** Follows a change of the queries that leaves the table's declaration as it is. */
  TableDeclaration withOriginsOf(TableDeclaration next) {
    return conflict.isEmpty()
        ? withColumns(
            columns.stream()
                .map(it -> next.column(it.target).map(it::mappedTo).orElse(it))
                .toList())
        : this;
  }

  /**
   * Follows a change of the declaration. After a conflict, the columns keep their last certain
   * mapping, so that a return to the earlier script resolves the conflict.
   */
  TableDeclaration mappedTo(TableDeclaration next) {
    if (!written) {
      return this;
    }
    TableDeclaration mapped = withColumns(columns.stream().map(it -> map(it, next)).toList());
    return movedColumn(next)
        .or(() -> mapped.mismatch(next))
        .map(cause -> new TableDeclaration(script, written, columns, untilMs, cause))
        .orElse(mapped);
  }

  private TableDeclaration withColumns(List<DeclaredColumn> mapped) {
    return new TableDeclaration(script, written, mapped, untilMs, "");
  }

  private DeclaredColumn map(DeclaredColumn column, TableDeclaration next) {
    // A new column with a new expression may replace the column, which the database must then keep.
    boolean mayBeReplaced =
        next.columns.stream()
            .anyMatch(added ->
                column(added.target).isEmpty()
                    && columns.stream().noneMatch(it -> it.origin.equals(added.origin)));
    return next.column(column.target)
        .or(() -> successors(column, next).stream().findFirst())
        .map(column::mappedTo)
        .orElse(
            new DeclaredColumn(
                column.target,
                column.type,
                column.origin,
                column.key,
                column.required,
                column.dropped || !mayBeReplaced));
  }

  /** Returns the columns to which the column's expression has moved. */
  private List<DeclaredColumn> successors(DeclaredColumn column, TableDeclaration next) {
    Predicate<DeclaredColumn> sameOrigin = it -> it.origin.equals(column.origin);
    return column.origin.isEmpty() || next.column(column.target).filter(sameOrigin).isPresent()
        ? List.of()
        : next.columns.stream()
            .filter(sameOrigin)
            .filter(it -> column(it.target).filter(sameOrigin).isEmpty())
            .toList();
  }

  private Optional<String> movedColumn(TableDeclaration next) {
    for (DeclaredColumn column : columns) {
      List<String> names = successors(column, next).stream().map(DeclaredColumn::target).toList();
      if (names.size() > (next.column(column.target).isPresent() ? 0 : 1)) {
        return Optional.of(
            "the values of column %1$s could belong in %1$s or in %2$s"
                .formatted(column.target, String.join(" or ", names)));
      }
    }
    return Optional.empty();
  }

  private Optional<String> mismatch(TableDeclaration next) {
    if (!key().isEmpty() && !key().equals(next.key())) {
      return Optional.of("the PRIMARY KEY was " + key() + ", not " + next.key());
    }
    for (DeclaredColumn column : next.columns) {
      List<DeclaredColumn> sources =
          columns.stream().filter(it -> it.target.equals(column.target)).toList();
      if (sources.size() > 1) {
        return Optional.of("two of the former columns could belong in " + column.target);
      } else if (sources.isEmpty() && column.required) {
        return Optional.of("the new column " + column.target + " requires a value");
      } else if (sources.stream()
          .anyMatch(it -> !fieldNames(column.type).containsAll(fieldNames(it.type)))) {
        return Optional.of("column " + column.target + " had other fields");
      }
    }
    return Optional.empty();
  }

  private static List<String> fieldNames(String type) {
    return Pattern.compile("(?:ROW<|, )([^<>,]+) [A-Z]")
        .matcher(type)
        .results()
        .map(it -> it.group(1))
        .toList();
  }

  private List<String> key() {
    return columns.stream()
        .filter(DeclaredColumn::key)
        .map(DeclaredColumn::target)
        .sorted()
        .toList();
  }
}
