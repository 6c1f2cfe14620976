package io.escrowmq.broker.filter;

/** Reports an invalid filter expression, with the position, the problem and a remedy. */
final class FilterSyntaxException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private static final int MAX_QUOTED_LENGTH = 40;

  private final int position;
  private final String remedy;

  /**
   * @param position the zero-based position in the expression
   * @param problem a clause that describes the error
   * @param remedy a sentence that says how to correct the error
   */
  FilterSyntaxException(int position, String problem, String remedy) {
    super(problem, null, false, false);
    this.position = position;
    this.remedy = remedy;
  }

  int position() {
    return position;
  }

  String remedy() {
    return remedy;
  }

  /** Truncates user input for use in an error message. */
  static String shortened(String text) {
    return text.length() <= MAX_QUOTED_LENGTH ? text : text.substring(0, MAX_QUOTED_LENGTH) + "...";
  }
}
