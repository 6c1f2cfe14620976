package io.escrowmq.server.rest.fields;

import io.escrowmq.broker.filter.DecimalNumbers;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.fields.FieldCondition.Truth;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A recursive-descent parser for a {@link BodyFilter}. Parses one text. */
final class BodyFilterParser {
  private static final int MAX_LENGTH = 4096;
  private static final int MAX_NESTING = 32;
  private static final String WORD_END = "(?![\\p{L}\\p{N}_$.-])";

  private static final Pattern NAME =
      Pattern.compile("@?[\\p{L}_$][\\p{L}\\p{N}_$-]*+|\"(?:[^\"]|\"\")*+\"");
  private static final Pattern TEXT = Pattern.compile("'(?:[^']|'')*+'");

  private static final Pattern NUMBER = Pattern.compile(DecimalNumbers.SYNTAX + WORD_END);

  private static final Pattern OPERATOR = Pattern.compile("<>|!=|<=|>=|[=<>]");

  private final String source;
  private final Set<List<String>> paths = new HashSet<>();
  private int position;

  /** A test of one value of a field. */
  private interface ValueTest {
    Truth apply(String value);
  }

  BodyFilterParser(String source) {
    this.source = source;
  }

  BodyFilter parse() {
    if (source.length() > MAX_LENGTH) {
      throw ApiException.invalid(
          "'where' has more than " + MAX_LENGTH + " characters", "Shorten the condition.");
    }
    position = source.length() - source.stripLeading().length();
    FieldCondition condition = or(0);
    if (position < source.length()) {
      throw expected("AND, OR or the end");
    }
    return new BodyFilter(condition, Set.copyOf(paths));
  }

  private FieldCondition or(int nesting) {
    return joined("OR", () -> joined("AND", () -> not(nesting), Truth::and), Truth::or);
  }

  private FieldCondition joined(
      String keyword, Supplier<FieldCondition> operand, BinaryOperator<Truth> join) {
    List<FieldCondition> all = new ArrayList<>();
    do {
      all.add(operand.get());
    } while (skip(keyword));
    return all.size() == 1
        ? all.getFirst()
        : fields -> all.stream().map(it -> it.evaluate(fields)).reduce(join).orElseThrow();
  }

  private FieldCondition not(int nesting) {
    if (nesting > MAX_NESTING) {
      throw expected("at most " + MAX_NESTING + " levels of nesting");
    }
    if (skip("NOT")) {
      FieldCondition negated = not(nesting + 1);
      return fields -> negated.evaluate(fields).not();
    }
    if (skip("(")) {
      FieldCondition inner = or(nesting + 1);
      require(")");
      return inner;
    }
    return predicate(path());
  }

  private List<String> path() {
    List<String> path = new ArrayList<>();
    do {
      String name = take(NAME).orElseThrow(() -> expected("the name of a field"));
      path.add(name.startsWith("\"") ? unquote(name) : name);
    } while (skip("."));
    paths.add(path);
    return path;
  }

  private FieldCondition predicate(List<String> path) {
    if (skip("IS")) {
      boolean present = skip("NOT");
      require("NULL");
      return fields -> Truth.of(fields.has(path) == present);
    }
    boolean negated = skip("NOT");
    ValueTest test = valueTest();
    return fields ->
        fields.valuesAt(path).stream()
            .map(test::apply)
            .map(it -> negated ? it.not() : it)
            .reduce(Truth::or)
            .orElse(Truth.UNKNOWN);
  }

  private ValueTest valueTest() {
    if (skip("BETWEEN")) {
      ValueTest low = comparison(">=");
      require("AND");
      ValueTest high = comparison("<=");
      return value -> low.apply(value).and(high.apply(value));
    }
    if (skip("IN")) {
      require("(");
      List<ValueTest> choices = new ArrayList<>();
      do {
        choices.add(comparison("="));
      } while (skip(","));
      require(")");
      return value -> choices.stream().map(it -> it.apply(value)).reduce(Truth.FALSE, Truth::or);
    }
    return substring("CONTAINS", String::contains)
        .or(() -> substring("STARTSWITH", String::startsWith))
        .or(() -> substring("ENDSWITH", String::endsWith))
        .or(() -> take(OPERATOR).map(this::comparison))
        .orElseThrow(() ->
            expected(
                "=, <>, <, <=, >, >=, IN, BETWEEN, CONTAINS, STARTSWITH, ENDSWITH or IS NULL"));
  }

  private Optional<ValueTest> substring(String keyword, BiPredicate<String, String> test) {
    if (!skip(keyword)) {
      return Optional.empty();
    }
    String part = unquote(take(TEXT).orElseThrow(() -> expected("a text in single quotes")));
    return Optional.of(value -> Truth.of(test.test(value, part)));
  }

  /** Parses a literal, whose type decides whether values are compared as numbers or as texts. */
  private ValueTest comparison(String operator) {
    Optional<BigDecimal> number = take(NUMBER).flatMap(DecimalNumbers::parse);
    if (number.isPresent()) {
      return value ->
          DecimalNumbers.parse(value)
              .map(it -> holds(operator, it.compareTo(number.get())))
              .orElse(Truth.UNKNOWN);
    }
    String text =
        take(TEXT)
            .map(BodyFilterParser::unquote)
            .or(() -> Stream.of("true", "false").filter(this::skip).findFirst())
            .orElseThrow(() -> expected("a text in single quotes, a number, TRUE or FALSE"));
    return value -> holds(operator, value.compareTo(text));
  }

  private static Truth holds(String operator, int sign) {
    return Truth.of(
        operator.equals("!=")
            ? sign != 0
            : operator.indexOf("<=>".charAt(Integer.signum(sign) + 1)) >= 0);
  }

  private static String unquote(String quoted) {
    String quote = quoted.substring(0, 1);
    return quoted.substring(1, quoted.length() - 1).replace(quote + quote, quote);
  }

  private void require(String token) {
    if (!skip(token)) {
      throw expected(token);
    }
  }

  /** Consumes a keyword or a punctuation mark, if it comes next. */
  private boolean skip(String token) {
    return take(Pattern.compile(
            Pattern.quote(token) + (token.length() > 1 ? WORD_END : ""), Pattern.CASE_INSENSITIVE))
        .isPresent();
  }

  /** Consumes a token and the whitespace after it. */
  private Optional<String> take(Pattern token) {
    Matcher matcher = token.matcher(source).region(position, source.length());
    if (!matcher.lookingAt()) {
      return Optional.empty();
    }
    position = source.length() - source.substring(matcher.end()).stripLeading().length();
    return Optional.of(matcher.group());
  }

  private ApiException expected(String token) {
    return ApiException.invalid(
        "'where' is invalid at character " + (position + 1) + ": expected " + token,
        "Write for example payer.iban = 'DE89' AND amount >= 100.10. A path matches every element of an array, without an index.");
  }
}
