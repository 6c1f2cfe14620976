package io.escrowmq.storage.jdbc.database;

import org.jdbi.v3.core.statement.ParsedParameters;
import org.jdbi.v3.core.statement.ParsedSql;
import org.jdbi.v3.core.statement.SqlParser;
import org.jdbi.v3.core.statement.StatementContext;

/**
 * Passes a statement to the driver unchanged. Used for long lists of literals, which never repeat:
 * Jdbi's default parser would tokenize each list and keep the last 1,000 statements in memory.
 *
 * @param parameterCount the number of positional parameters in the statement
 */
record VerbatimSqlParser(int parameterCount) implements SqlParser {

  @Override
  public ParsedSql parse(String sql, StatementContext context) {
    return ParsedSql.of(sql, ParsedParameters.positional(parameterCount));
  }

  @Override
  public String nameParameter(String name, StatementContext context) {
    throw new UnsupportedOperationException("named parameters are not supported: " + name);
  }
}
