package io.escrowmq.storage.jdbc.rows;

import java.sql.Types;
import java.util.Arrays;
import org.jdbi.v3.core.argument.Argument;
import org.jspecify.annotations.Nullable;

/** The types of columns that bulk statements write. */
public enum ColumnType {
  INT("int4", Types.INTEGER),
  LONG("int8", Types.BIGINT),
  TEXT("text", Types.VARCHAR),
  BYTES("bytea", Types.VARBINARY),
  UUID("uuid", Types.OTHER);

  private final String postgres;
  private final int jdbc;

  ColumnType(String postgres, int jdbc) {
    this.postgres = postgres;
    this.jdbc = jdbc;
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

  public int jdbc() {
    return jdbc;
  }
}
