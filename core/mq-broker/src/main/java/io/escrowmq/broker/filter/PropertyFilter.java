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

  @Override
  public boolean matches(Message message) {
    return evaluate(message.propertiesText()) == TruthValue.TRUE;
  }

  /** Evaluates the expression against message properties in their text form. */
  TruthValue evaluate(String propertiesText) {
    PropertyValues values = new PropertyValues(parsedFilter.properties(), propertiesText);
    return new ExpressionEvaluator(values).evaluate(parsedFilter.condition());
  }
}
