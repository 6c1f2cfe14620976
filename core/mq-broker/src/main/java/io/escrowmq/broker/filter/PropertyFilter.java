package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.Parser.Parsed;
import io.escrowmq.spi.storage.Message;

/**
 * A compiled SQL92 expression. Selects the messages for which the expression is true.
 */
record PropertyFilter(Parsed parsed) implements MessageFilter {

  /**
   * @throws FilterSyntaxException if the expression is invalid; the exception gives the position
   */
  static PropertyFilter of(String expression) {
    return new PropertyFilter(Parser.parse(expression));
  }

  @Override
  public boolean wantsAll() {
    return false;
  }

  @Override
  public boolean matches(Message message) {
    return verdict(message.propertiesText()) == Verdict.TRUE;
  }

  /**
   * Evaluates the expression against message properties in their text form.
   */
  Verdict verdict(String propertiesText) {
    PropertyValues values = new PropertyValues(parsed.properties(), propertiesText);
    return new Evaluation(values).verdict(parsed.condition());
  }
}
