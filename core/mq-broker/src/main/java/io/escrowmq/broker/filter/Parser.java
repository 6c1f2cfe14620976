package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.Expression.And;
import io.escrowmq.broker.filter.Expression.Condition;
import io.escrowmq.broker.filter.Expression.Equal;
import io.escrowmq.broker.filter.Expression.Missing;
import io.escrowmq.broker.filter.Expression.Negation;
import io.escrowmq.broker.filter.Expression.Not;
import io.escrowmq.broker.filter.Expression.OneOf;
import io.escrowmq.broker.filter.Expression.Or;
import io.escrowmq.broker.filter.Expression.Order;
import io.escrowmq.broker.filter.Expression.Ordered;
import io.escrowmq.broker.filter.Expression.Part;
import io.escrowmq.broker.filter.Expression.Place;
import io.escrowmq.broker.filter.Expression.Property;
import io.escrowmq.broker.filter.Expression.Real;
import io.escrowmq.broker.filter.Expression.Text;
import io.escrowmq.broker.filter.Expression.Truth;
import io.escrowmq.broker.filter.Expression.Whole;
import io.escrowmq.broker.filter.Token.Kind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A recursive-descent parser for filter expressions (source of the grammar and its precedence: Apache RocketMQ 5.x, {@code filter/.../SelectorParser.jj}). Precedence from lowest to highest: OR, AND, equality and IS NULL, the other comparisons, then NOT and the signs; so {@code NOT a = 5} means {@code (NOT a) = 5}. Unlike RocketMQ's parser, this parser rejects tokens after the end of the expression. An instance parses one expression and is not thread-safe.
 */
final class Parser {

  /**
   * The maximum length of an expression, in characters.
   */
  static final int MAX_LENGTH = 32_768;

  /**
   * The maximum nesting depth of parentheses, NOT and signs.
   */
  static final int MAX_NESTING = 64;

  /**
   * The maximum number of chained comparisons without parentheses, as in {@code a = b = c}.
   */
  static final int MAX_CHAIN = 4;

  /**
   * The maximum number of distinct properties in one expression.
   */
  static final int MAX_PROPERTIES = 128;

  /**
   * The keywords and operators that can begin a primary expression.
   */
  private static final Set<String> VALUES = Set.of("TRUE", "FALSE", "NULL", "(");

  private final Lexer lexer;
  private final Map<String, Property> properties = new LinkedHashMap<>();
  private Token token;
  private int nesting;

  private Parser(String source) {
    this.lexer = new Lexer(source);
    this.token = lexer.next();
  }

  /**
   * The parsed condition, and the names of its properties in slot order.
   */
  record Parsed(Condition condition, List<String> properties) {}

  /**
   * @throws FilterSyntaxException if the expression is invalid; the exception gives the position
   */
  static Parsed parse(String source) {
    if (source.length() > MAX_LENGTH) {
      throw new FilterSyntaxException(
          MAX_LENGTH,
          "the expression has " + source.length() + " characters, more than " + MAX_LENGTH,
          "Shorten the expression, or have the producer set a property to filter on.");
    }
    Parser parser = new Parser(source);
    Condition condition = parser.whole();
    return new Parsed(condition, List.copyOf(parser.properties.keySet()));
  }

  private Condition whole() {
    int start = token.at();
    if (token.kind() == Kind.END) {
      throw new FilterSyntaxException(
          start, "the expression is empty", "Write a condition, for example a > 5 AND b = 'x'.");
    }
    Expression expression = or();
    if (token.kind() != Kind.END) {
      throw new FilterSyntaxException(
          token.at(),
          "a complete condition is followed by " + token.shown(),
          token.kind() == Kind.NAME && token.text().equalsIgnoreCase("LIKE")
              ? "Write CONTAINS, STARTSWITH or ENDSWITH; LIKE is not supported."
              : "Join conditions with AND or OR, and check the parentheses.");
    }
    return Operands.condition(expression, start);
  }

  private Expression or() {
    return joined("OR", this::and, Or::new);
  }

  private Expression and() {
    return joined("AND", this::equality, And::new);
  }

  /**
   * Parses operands joined by the given keyword. If the keyword does not follow the first operand, returns that operand.
   */
  private Expression joined(
      String word, Supplier<Expression> part, Function<List<Condition>, Expression> join) {
    int at = token.at();
    Expression first = part.get();
    if (!token.word().equals(word)) {
      return first;
    }
    List<Condition> conditions = new ArrayList<>();
    conditions.add(Operands.condition(first, at));
    while (skip(word)) {
      at = token.at();
      conditions.add(Operands.condition(part.get(), at));
    }
    return join.apply(List.copyOf(conditions));
  }

  private Expression equality() {
    int start = token.at();
    Expression left = comparison();
    for (int links = 0; ; links++) {
      Token operator = token;
      if (skip("IS")) {
        boolean not = skip("NOT");
        expect("NULL", "Write IS NULL or IS NOT NULL.");
        Condition missing = new Missing(left);
        left = not ? new Not(missing) : missing;
      } else if (skip("=") || skip("<>")) {
        int rightAt = token.at();
        Expression right = comparison();
        Operands.checkEqual(left, start);
        Operands.checkEqual(right, rightAt);
        Operands.checkComparable(left, right, operator.at());
        Condition equal = new Equal(left, right);
        left = operator.word().equals("<>") ? new Not(equal) : equal;
      } else {
        return left;
      }
      checkChain(links, operator);
    }
  }

  private Expression comparison() {
    int start = token.at();
    Expression left = unary();
    for (int links = 0; ; links++) {
      Token operator = token;
      Expression longer = comparison(left, start);
      if (longer == null) {
        return left;
      }
      left = longer;
      checkChain(links, operator);
    }
  }

  /**
   * Parses the comparison that has the given left operand, or returns null if no operator follows.
   */
  private @Nullable Expression comparison(Expression left, int start) {
    Token operator = token;
    Order order =
        switch (operator.word()) {
          case "<" -> Order.LESS;
          case "<=" -> Order.LESS_OR_EQUAL;
          case ">" -> Order.GREATER;
          case ">=" -> Order.GREATER_OR_EQUAL;
          default -> null;
        };
    if (order != null) {
      advance();
      int rightAt = token.at();
      return ordered(left, start, order, unary(), rightAt);
    }
    boolean negated = skip("NOT");
    return switch (token.word()) {
      case "CONTAINS" -> part(left, Place.ANYWHERE, negated);
      case "STARTSWITH" -> part(left, Place.START, negated);
      case "ENDSWITH" -> part(left, Place.END, negated);
      case "BETWEEN" -> between(left, start, negated);
      case "IN" -> in(left, start, negated);
      default -> {
        if (negated) {
          throw new FilterSyntaxException(
              operator.at(),
              "NOT is followed by " + token.shown(),
              "Here NOT may only precede IN, BETWEEN, CONTAINS, STARTSWITH or ENDSWITH.");
        }
        yield null;
      }
    };
  }

  private static Ordered ordered(
      Expression left, int leftAt, Order order, Expression right, int rightAt) {
    Operands.checkOrdered(left, order.symbol(), leftAt);
    Operands.checkOrdered(right, order.symbol(), rightAt);
    return new Ordered(left, order, right);
  }

  private Expression part(Expression left, Place place, boolean negated) {
    String operator = token.text();
    advance();
    return new Part(left, place, textAfter(operator), negated);
  }

  private Expression between(Expression value, int start, boolean negated) {
    advance();
    int lowAt = token.at();
    Expression low = unary();
    expect("AND", "Write BETWEEN 1 AND 5.");
    int highAt = token.at();
    Expression high = unary();
    Order ofLow = negated ? Order.LESS : Order.GREATER_OR_EQUAL;
    Order ofHigh = negated ? Order.GREATER : Order.LESS_OR_EQUAL;
    List<Condition> sides =
        List.of(
            ordered(value, start, ofLow, low, lowAt), ordered(value, start, ofHigh, high, highAt));
    if (negated) {
      return new Or(sides);
    }
    Operands.checkBounds(low, high, lowAt);
    return new And(sides);
  }

  private Expression in(Expression left, int start, boolean negated) {
    if (!(left instanceof Property property)) {
      throw new FilterSyntaxException(
          start,
          "IN must be preceded by a property name",
          "Write a IN ('x', 'y') or a NOT IN ('x', 'y').");
    }
    advance();
    String remedy = "Write IN ('x', 'y').";
    expect("(", remedy);
    Set<String> texts = new LinkedHashSet<>();
    do {
      texts.add(textAfter("IN"));
    } while (skip(","));
    expect(")", remedy);
    return new OneOf(property, Set.copyOf(texts), negated);
  }

  private String textAfter(String operator) {
    if (token.kind() != Kind.TEXT) {
      throw new FilterSyntaxException(
          token.at(),
          operator + " requires a string in single quotes, not " + token.shown(),
          "Quote the operand, even if it is a number: '5'. No other kind of operand is" + " supported here.");
    }
    String text = token.text();
    advance();
    return text;
  }

  private Expression unary() {
    if (skip("+")) {
      return nested(this::unary);
    }
    if (skip("-")) {
      return switch (nested(this::unary)) {
        case Whole whole -> new Whole(-whole.value(), whole.wide(), true);
        case Real real -> new Real(-real.value(), true);
        case Expression other -> new Negation(other);
      };
    }
    if (skip("NOT")) {
      int at = token.at();
      return new Not(Operands.condition(nested(this::unary), at));
    }
    return primary();
  }

  private Expression primary() {
    Token first = token;
    if (first.kind() == Kind.END || (first.kind() == Kind.WORD && !VALUES.contains(first.word()))) {
      throw new FilterSyntaxException(
          first.at(),
          "a value is missing before " + first.shown(),
          "Write a property name, a number, a 'string', TRUE, FALSE, NULL or an expression" + " in parentheses.");
    }
    advance();
    return switch (first.kind()) {
      case NAME -> property(first);
      case TEXT -> new Text(first.text());
      case WHOLE -> Operands.whole(first);
      case REAL -> Operands.real(first);
      case WORD, END -> truthOrPart(first.word());
    };
  }

  private Expression truthOrPart(String word) {
    return switch (word) {
      case "TRUE" -> new Truth(Verdict.TRUE);
      case "FALSE" -> new Truth(Verdict.FALSE);
      case "NULL" -> new Truth(Verdict.UNKNOWN);
      default -> {
        Expression inner = nested(this::or);
        expect(")", "Close the parenthesis.");
        yield inner;
      }
    };
  }

  private Property property(Token name) {
    Property known = properties.get(name.text());
    if (known != null) {
      return known;
    }
    if (properties.size() == MAX_PROPERTIES) {
      throw new FilterSyntaxException(
          name.at(),
          "more than " + MAX_PROPERTIES + " different properties are referenced",
          "Have the producer set a single property to filter on.");
    }
    Property property = new Property(name.text(), properties.size());
    properties.put(name.text(), property);
    return property;
  }

  /**
   * Parses one nesting level. The depth limit bounds stack use during both parsing and evaluation.
   */
  private Expression nested(Supplier<Expression> level) {
    if (++nesting > MAX_NESTING) {
      throw new FilterSyntaxException(
          token.at(),
          "the expression is nested more than " + MAX_NESTING + " levels deep",
          "Remove redundant parentheses.");
    }
    Expression inner = level.get();
    nesting--;
    return inner;
  }

  private static void checkChain(int links, Token operator) {
    if (links >= MAX_CHAIN) {
      throw new FilterSyntaxException(
          operator.at(),
          "more than " + MAX_CHAIN + " comparisons are chained",
          "Join comparisons with AND or OR.");
    }
  }

  private void expect(String word, String remedy) {
    if (!skip(word)) {
      throw new FilterSyntaxException(
          token.at(), word + " is missing before " + token.shown(), remedy);
    }
  }

  private boolean skip(String word) {
    if (!token.word().equals(word)) {
      return false;
    }
    advance();
    return true;
  }

  private void advance() {
    token = lexer.next();
  }
}
