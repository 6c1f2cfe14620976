package io.escrowmq.sql.script;

import java.util.ArrayList;
import java.util.List;

/** Splits a script into tokens, and drops comments and white space. */
final class ScriptLexer {
  private final String text;
  private final List<ScriptToken> tokens = new ArrayList<>();
  private int offset;
  private int line = 1;
  private int lineStart;

  private ScriptLexer(String script) {
    this.text = script.replaceFirst("^\uFEFF", "").replace("\r\n", "\n").replace('\r', '\n');
  }

  static List<ScriptToken> tokenize(String script) {
    ScriptLexer lexer = new ScriptLexer(script);
    while (lexer.offset < lexer.text.length()) {
      if (!lexer.skipIgnored()) {
        lexer.readToken();
      }
    }
    lexer.add(ScriptToken.Kind.END, lexer.offset);
    return lexer.tokens;
  }

  private boolean skipIgnored() {
    char next = text.charAt(offset);
    if (Character.isWhitespace(next) || Character.isSpaceChar(next)) {
      moveTo(offset + 1);
    } else if (text.startsWith("--", offset)) {
      int end = text.indexOf('\n', offset);
      moveTo(end < 0 ? text.length() : end);
    } else if (text.startsWith("/*+", offset)) {
      throw position().refuse("hints are not supported; remove the hint");
    } else if (text.startsWith("/*", offset)) {
      moveTo(endOf("*/", offset + 2));
    } else if (text.startsWith("//", offset)) {
      throw position().refuse("// is not a comment in SQL; use --");
    } else {
      return false;
    }
    return true;
  }

  private void readToken() {
    switch (text.charAt(offset)) {
      case '\'' -> readQuoted(ScriptToken.Kind.STRING, "'");
      case '`' -> readQuoted(ScriptToken.Kind.QUOTED_NAME, "`");
      case '"', '“', '”', '‘', '’' ->
          throw position()
              .refuse(
                  "this kind of quote is not supported; write a string as 'text' and a name as `name`");
      case '\0' ->
          throw position()
              .refuse("the script contains a NUL character and may be UTF-16; save it as UTF-8");
      default -> {
        int end = offset;
        while (end < text.length()
            && (Character.isLetterOrDigit(text.charAt(end)) || text.charAt(end) == '_')) {
          end++;
        }
        add(
            end > offset ? ScriptToken.Kind.WORD : ScriptToken.Kind.SYMBOL,
            Math.max(end, offset + 1));
      }
    }
  }

  private void readQuoted(ScriptToken.Kind kind, String quote) {
    int end = offset;
    do {
      end = endOf(quote, end + 1);
    } while (text.startsWith(quote, end));
    add(kind, end);
  }

  private int endOf(String closing, int from) {
    int found = text.indexOf(closing, from);
    if (found < 0) {
      throw position().refuse("the closing " + closing + " is missing");
    }
    return found + closing.length();
  }

  private void add(ScriptToken.Kind kind, int end) {
    tokens.add(new ScriptToken(kind, text.substring(offset, end), position()));
    moveTo(end);
  }

  private void moveTo(int end) {
    while (offset < end) {
      if (text.charAt(offset++) == '\n') {
        line++;
        lineStart = offset;
      }
    }
  }

  private ScriptPosition position() {
    return new ScriptPosition(line, offset - lineStart + 1);
  }
}
