package io.escrowmq.sql.row;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An immutable sequence of values. {@link ValueKind} lists their classes; null is SQL's NULL. */
public final class Row {
  private final @Nullable Object[] values;

  private Row(@Nullable Object[] values) {
    this.values = values;
  }

  /** Wraps the values without copying them. */
  public static Row of(@Nullable Object... values) {
    return new Row(values);
  }

  public static Row copyOf(Collection<? extends @Nullable Object> values) {
    return new Row(values.toArray());
  }

  public static Row nulls(int size) {
    return new Row(new Object[size]);
  }

  public int size() {
    return values.length;
  }

  public @Nullable Object get(int index) {
    return values[index];
  }

  /** Returns an integer, or the milliseconds of a TIMESTAMP, rounded down. */
  public long getLong(int index) {
    return values[index] instanceof Instant time
        ? time.toEpochMilli()
        : (Long) requireNonNull(values[index]);
  }

  public Row getRow(int index) {
    return (Row) requireNonNull(values[index]);
  }

  public Row select(List<Integer> indexes) {
    return new Row(copyTo(new Object[indexes.size()], indexes));
  }

  public Row selectAndAppend(List<Integer> indexes, Object last) {
    @Nullable Object[] selected = copyTo(new Object[indexes.size() + 1], indexes);
    selected[indexes.size()] = last;
    return new Row(selected);
  }

  private @Nullable Object[] copyTo(@Nullable Object[] target, List<Integer> indexes) {
    for (int i = 0; i < indexes.size(); i++) {
      target[i] = values[indexes.get(i)];
    }
    return target;
  }

  public Row concat(Row other) {
    @Nullable Object[] both = Arrays.copyOf(values, values.length + other.values.length);
    System.arraycopy(other.values, 0, both, values.length, other.values.length);
    return new Row(both);
  }

  /** Returns a copy of the values. */
  public @Nullable Object[] toArray() {
    return values.clone();
  }

  public List<@Nullable Object> asList() {
    return Collections.<@Nullable Object>unmodifiableList(Arrays.<@Nullable Object>asList(values));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Row row && Arrays.equals(values, row.values);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(values);
  }

  @Override
  public String toString() {
    return Arrays.toString(values);
  }
}
