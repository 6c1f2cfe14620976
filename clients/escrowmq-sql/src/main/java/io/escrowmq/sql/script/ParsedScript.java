package io.escrowmq.sql.script;

import java.util.List;

/**
 * A script's settings, and its other statements in order. Planning modifies the parsed queries in
 * place, so a {@code ParsedScript} must be planned only once.
 *
 * @param timePrecision the highest precision of the TIMESTAMP types and units that the script
 *     names, and at least 3
 */
public record ParsedScript(
    ScriptSettings settings, List<ScriptStatement> statements, int timePrecision) {
  public List<TableDefinition> tables() {
    return statements.stream()
        .filter(TableDefinition.class::isInstance)
        .map(TableDefinition.class::cast)
        .toList();
  }
}
