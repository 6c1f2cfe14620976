package io.escrowmq.storage.jdbc.rows;

import java.util.Arrays;
import org.jdbi.v3.core.argument.Argument;
import org.jspecify.annotations.Nullable;

/** The types of columns that bulk statements write. */
public enum ColumnType {
  INT("int4"),
  LONG("int8"),
  TEXT("text"),
  BYTES("bytea"),
  UUID("uuid");

  private final String postgres;

  ColumnType(String postgres) {
    this.postgres = postgres;
  }

  static ColumnType named(String postgres) {
    return Arrays.stream(values())
        .filter(type -> type.postgres.equals(postgres))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the values as one array argument, for databases that support arrays. */
  public Argument array(@Nullable Object[] values) {
    return (position, statement, context) ->
        statement.setArray(position, context.getConnection().createArrayOf(postgres, values));
  }

  public String postgres() {
    return postgres;
  }
}
