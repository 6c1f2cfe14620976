package io.escrowmq.storage.jdbc.database;

import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jdbi.v3.core.config.ConfigRegistry;
import org.jdbi.v3.core.statement.DefinedAttributeTemplateEngine;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.TemplateEngine;

/**
 * Rewrites the standard clauses {@code offset ... rows} and {@code fetch first ... rows only},
 * which MySQL lacks, to {@code limit}. Parameters keep their order. Jdbi caches the result for each
 * statement.
 */
record LimitClauseRewriter() implements TemplateEngine.Parsing {

  private static final TemplateEngine ATTRIBUTES = new DefinedAttributeTemplateEngine();
  private static final Pattern FETCH =
      Pattern.compile("(?:offset (\\S+) rows )?fetch first (\\S+) rows only");

  @Override
  public Optional<Function<StatementContext, String>> parse(String sql, ConfigRegistry config) {
    return ATTRIBUTES.parse(rewrite(sql), config);
  }

  static String rewrite(String sql) {
    return FETCH
        .matcher(sql)
        .replaceAll(clause -> clause.group(1) == null ? "limit $2" : "limit $1, $2");
  }
}
