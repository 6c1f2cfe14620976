package io.escrowmq.sql.expression;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import java.util.Iterator;

/**
 * Implements LIKE and the regular expression functions with RE2/J, which takes linear time in the
 * length of the input for one match.
 */
final class RegexFunctions {
  private static final int MAX_PATTERN_LENGTH = 1_000;
  private static final int MAX_EXPANDED_LENGTH = 20_000;
  private static final Pattern ELEMENT =
      Pattern.compile(
          "(?s)\\\\Q.*?\\\\E|\\\\x\\{\\w+\\}|\\\\.|\\[\\^?\\]?(?:\\[:\\^?\\w+:\\]|\\\\.|[^\\]])*\\]|\\{(?:\\d+,)?(\\d{1,4}),?\\}|.");

  private RegexFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("LIKE", call -> like(call, 0));
    functions.implement("ILIKE", call -> like(call, Pattern.CASE_INSENSITIVE));
    functions.define(
        "REGEXP",
        "STRING, STRING",
        SqlTypes.BOOLEAN,
        call -> {
          Pattern pattern = regex(call);
          return call.unary((String text) -> pattern.matcher(text).find());
        });
    functions.define(
        "REGEXP_EXTRACT", "STRING, STRING, INTEGER?", SqlTypes.STRING, RegexFunctions::extract);
    functions.define(
        "REGEXP_REPLACE",
        "STRING, STRING, STRING",
        SqlTypes.STRING,
        call -> {
          Pattern pattern = regex(call);
          return call.strict(it -> replace(pattern, it.text(0), it.text(2)));
        });
  }

  private static Expression like(BoundCall call, int flags) {
    String escape = StringFunctions.requireText(call, 0).size() == 3 ? call.constant(2) : "";
    if (escape.length() > 1) {
      throw call.refuse("ESCAPE takes one character");
    }
    if (call.isConstant(1)) {
      Pattern pattern = likePattern(call.constant(1), escape, flags);
      return call.unary((String text) -> pattern.matches(text));
    }
    return call.binary(
        (String text, String pattern) -> likePattern(pattern, escape, flags).matches(text));
  }

  private static Pattern likePattern(String like, String escape, int flags) {
    checkLength(like);
    StringBuilder regex = new StringBuilder();
    Iterator<String> characters = like.codePoints().mapToObj(Character::toString).iterator();
    while (characters.hasNext()) {
      String next = characters.next();
      if (!next.equals(escape)) {
        regex.append(
            switch (next) {
              case "%" -> ".*";
              case "_" -> ".";
              default -> Pattern.quote(next);
            });
      } else if (characters.hasNext()) {
        regex.append(Pattern.quote(characters.next()));
      } else {
        throw new IllegalArgumentException(
            "the LIKE pattern ends with its escape character; double that character");
      }
    }
    return Pattern.compile(regex.toString(), flags | Pattern.DOTALL);
  }

  private static void checkLength(String pattern) {
    if (pattern.length() > MAX_PATTERN_LENGTH) {
      throw new IllegalArgumentException(
          "the pattern has more than "
              + MAX_PATTERN_LENGTH
              + " characters; split it into several conditions");
    }
  }

  private static Pattern regex(BoundCall call) {
    String regex = call.constant(1);
    checkLength(regex);
    expandedLength(ELEMENT.matcher(regex));
    try {
      return Pattern.compile(regex);
    } catch (PatternSyntaxException e) {
      throw call.refuse(
          e.getMessage() + "; the syntax is RE2's, which has no backreferences or lookaround");
    }
  }

  /**
   * Returns the length that the current group of a regular expression has once counted repetitions
   * such as {@code a{100}} are written out, and throws if it exceeds the limit. RE2/J writes them
   * out when it compiles, and does not limit nested repetitions itself.
   */
  private static long expandedLength(Matcher elements) {
    long total = 0;
    long last = 0;
    while (elements.find() && !elements.group().equals(")")) {
      String count = elements.group(1);
      if (count != null) {
        total -= last;
        last *= Math.max(1, Integer.parseInt(count));
      } else {
        last = elements.group().equals("(") ? expandedLength(elements) + 1 : 1;
      }
      total += last;
      if (total > MAX_EXPANDED_LENGTH) {
        throw new IllegalArgumentException(
            "the repetition counts of the regular expression are too large; use * or +");
      }
    }
    return total;
  }

  private static Expression extract(BoundCall call) {
    Pattern pattern = regex(call);
    long group = call.size() == 3 ? Long.parseLong(call.constant(2)) : 0;
    if (group < 0 || group > pattern.groupCount()) {
      throw call.refuse("the group must be from 0 to " + pattern.groupCount());
    }
    return call.unary((String text) -> {
      Matcher matcher = pattern.matcher(text);
      return matcher.find() ? matcher.group((int) group) : null;
    });
  }

  private static String replace(Pattern pattern, String text, String replacement) {
    StringBuilder result = new StringBuilder();
    Matcher matcher = pattern.matcher(text);
    int copied = 0;
    while (matcher.find()) {
      SqlValues.checkTextLength(
          (long) result.length() + matcher.start() - copied + replacement.length());
      result.append(text, copied, matcher.start()).append(replacement);
      copied = matcher.end();
    }
    SqlValues.checkTextLength((long) result.length() + text.length() - copied);
    return result.append(text, copied, text.length()).toString();
  }
}
