package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.FilterParser.ParsedFilter;
import io.escrowmq.spi.storage.Message;

/** A compiled SQL92 expression. Selects the messages for which the expression is true. */
record PropertyFilter(ParsedFilter parsedFilter) implements MessageFilter {

  /**
   * @throws FilterSyntaxException if the expression is invalid; the exception gives the position
   */
  static PropertyFilter of(String expression) {
    return new PropertyFilter(FilterParser.parse(expression));
  }

  @Override
  public boolean matchesAll() {
    return false;
  }

  /**
   * A message with an unreadable number matches, so that it is never skipped in silence. Only a
   * {@link MemberFilter} has a group that can take its dead letter.
   */
  @Override
  public boolean matches(Message message) {
    TruthValue value = evaluate(message.propertiesText());
    return value == TruthValue.TRUE || value == TruthValue.FAILED;
  }

  /** Evaluates the expression against message properties in their text form. */
  TruthValue evaluate(String propertiesText) {
    PropertyValues values = new PropertyValues(parsedFilter.properties(), propertiesText);
    return new ExpressionEvaluator(values).evaluate(parsedFilter.condition());
  }
}
