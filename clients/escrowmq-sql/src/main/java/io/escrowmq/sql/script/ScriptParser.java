package io.escrowmq.sql.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Parses the statements of a script. Calcite's stock parser lacks Flink's DDL, and generating an
 * extended one would add a large source file to every build, so only queries go to Calcite.
 */
public final class ScriptParser {
  public static final int MAX_SCRIPT_BYTES = 64 << 10;

  private final TokenCursor in;
  private final ScriptSettings settings = new ScriptSettings();
  private final List<ScriptStatement> statements = new ArrayList<>();
  private final Set<String> declared = new HashSet<>();
  private boolean inStatementSet;

  private ScriptParser(String script) {
    this.in = new TokenCursor(script);
  }

  public static ParsedScript parse(String script) {
    if (script.length() > MAX_SCRIPT_BYTES || script.getBytes(UTF_8).length > MAX_SCRIPT_BYTES) {
      throw ScriptPosition.START.refuse(
          "the script is larger than 64 KiB; split it into several jobs");
    }
    return new ScriptParser(script).script();
  }

  private ParsedScript script() {
    while (!in.atEnd()) {
      if (!in.accept(";") && !statementSetBoundary()) {
        statement();
        if (!in.atEnd()) {
          in.expect(";");
        }
      }
    }
    if (inStatementSet) {
      throw in.expected("the END of the statement set");
    }
    return new ParsedScript(settings, List.copyOf(statements), in.highestTimePrecision());
  }

  /**
   * Consumes the beginning or end of a Flink statement set, and returns whether there was one. A
   * statement set has no effect, because all INSERTs of a script run together anyway.
   */
  private boolean statementSetBoundary() {
    boolean found =
        inStatementSet
            ? in.accept("END")
            : in.accept("EXECUTE", "STATEMENT", "SET", "BEGIN")
                || in.accept("BEGIN", "STATEMENT", "SET");
    inStatementSet ^= found;
    return found;
  }

  private void statement() {
    ScriptPosition position = in.position();
    if (in.accept("SET")) {
      String key = in.string().toLowerCase(Locale.ROOT);
      in.expect("=");
      settings.set(key, in.string(), position);
    } else if (in.accept("CREATE")) {
      statements.add(create(position));
    } else if (in.accept("INSERT")) {
      in.expect("INTO");
      statements.add(
          new ScriptStatement.Insert(
              in.name(), position, columnList(), QueryParser.query(in.until())));
    } else if (atQuery()) {
      statements.add(new ScriptStatement.Select(position, QueryParser.query(in.until())));
    } else {
      throw in.expected("SET, CREATE TABLE, CREATE VIEW, INSERT INTO or SELECT");
    }
  }

  private ScriptStatement create(ScriptPosition position) {
    in.accept("TEMPORARY");
    boolean isTable = in.accept("TABLE");
    if (in.at("FUNCTION")) {
      throw position.refuse(
          "a script cannot load code; an installed SqlFunction is called by its name, without CREATE FUNCTION");
    }
    if (!isTable && in.at("STREAM")) {
      throw position.refuse(
          "a table without a PRIMARY KEY is a stream; write CREATE TABLE, or INSERT INTO for a query");
    }
    if (!isTable && !in.accept("VIEW")) {
      throw in.expected("TABLE or VIEW");
    }
    in.accept("IF", "NOT", "EXISTS");
    String name = in.newName(declared);
    declared.add(name);
    if (isTable) {
      return new TableParser(in).parse(name, position);
    }
    List<String> columns = columnList();
    in.skipComment();
    in.expect("AS");
    return new ScriptStatement.CreateView(name, position, columns, QueryParser.query(in.until()));
  }

  private List<String> columnList() {
    return in.at("(") && !atQuery() ? in.names() : List.of();
  }

  private boolean atQuery() {
    return in.at("SELECT")
        || in.at("WITH")
        || in.at("(", "SELECT")
        || in.at("(", "WITH")
        || in.at("(", "(");
  }
}
