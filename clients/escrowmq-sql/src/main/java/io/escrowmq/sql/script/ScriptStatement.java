package io.escrowmq.sql.script;

import java.util.List;
import org.apache.calcite.sql.SqlNode;

/** A statement other than SET. */
public sealed interface ScriptStatement
    permits TableDefinition,
        ScriptStatement.CreateView,
        ScriptStatement.Insert,
        ScriptStatement.Select {
  ScriptPosition position();

  /** A view. {@code columns} is empty if the statement lists none. */
  record CreateView(String name, ScriptPosition position, List<String> columns, SqlNode query)
      implements ScriptStatement {}

  /** An INSERT. {@code columns} is empty if the statement lists none. */
  record Insert(String table, ScriptPosition position, List<String> columns, SqlNode query)
      implements ScriptStatement {}

  /** A query without INSERT, which only a trial run accepts. */
  record Select(ScriptPosition position, SqlNode query) implements ScriptStatement {}
}
