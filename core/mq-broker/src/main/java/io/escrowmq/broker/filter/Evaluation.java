package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.Expression.And;
import io.escrowmq.broker.filter.Expression.Condition;
import io.escrowmq.broker.filter.Expression.Equal;
import io.escrowmq.broker.filter.Expression.Flag;
import io.escrowmq.broker.filter.Expression.Missing;
import io.escrowmq.broker.filter.Expression.Negation;
import io.escrowmq.broker.filter.Expression.Not;
import io.escrowmq.broker.filter.Expression.OneOf;
import io.escrowmq.broker.filter.Expression.Or;
import io.escrowmq.broker.filter.Expression.Ordered;
import io.escrowmq.broker.filter.Expression.Part;
import io.escrowmq.broker.filter.Expression.Property;
import io.escrowmq.broker.filter.Expression.Real;
import io.escrowmq.broker.filter.Expression.Text;
import io.escrowmq.broker.filter.Expression.Truth;
import io.escrowmq.broker.filter.Expression.Whole;
import java.util.List;

/**
 * Evaluates an expression against one message. The rules, including the surprising ones, are those of Apache RocketMQ 5.x (module {@code filter}, package {@code expression}): evaluation is left to right and short-circuits.
 */
record Evaluation(PropertyValues values) {

  Verdict verdict(Condition condition) {
    return switch (condition) {
      case Truth truth -> truth.verdict();
      case Flag flag -> flag(flag);
      case Not not -> verdict(not.condition()).negated();
      case And and -> joined(and.conditions(), Verdict.TRUE);
      case Or or -> joined(or.conditions(), Verdict.FALSE);
      case Equal equal -> equal(equal);
      case Missing missing -> missing(missing);
      case Ordered ordered -> ordered(ordered);
      case OneOf oneOf -> oneOf(oneOf);
      case Part part -> part(part);
    };
  }

  private Value value(Expression expression) {
    return switch (expression) {
      case Property property -> values.of(property);
      case Text text -> text;
      case Whole whole -> whole;
      case Real real -> real;
      case Negation negation ->
          value(negation.of()) == Verdict.FAILED ? Verdict.FAILED : Verdict.UNKNOWN;
      case Condition condition -> verdict(condition);
    };
  }

  private Verdict flag(Flag flag) {
    return values.of(flag.property()) == Verdict.UNKNOWN ? Verdict.UNKNOWN : Verdict.FALSE;
  }

  /**
   * Evaluates AND or OR. Returns the first result that is neither {@code ifAll} nor unknown; otherwise unknown if any condition is unknown, and {@code ifAll} if none is.
   */
  private Verdict joined(List<Condition> conditions, Verdict ifAll) {
    Verdict result = ifAll;
    for (Condition condition : conditions) {
      Verdict verdict = verdict(condition);
      if (verdict == Verdict.UNKNOWN) {
        result = Verdict.UNKNOWN;
      } else if (verdict != ifAll) {
        return verdict;
      }
    }
    return result;
  }

  /**
   * Not symmetric: a missing left operand yields unknown, and a missing right operand yields false. If both are missing, the result is true.
   */
  private Verdict equal(Equal equal) {
    Value left = value(equal.left());
    if (left == Verdict.FAILED) {
      return Verdict.FAILED;
    }
    Value right = value(equal.right());
    if (right == Verdict.FAILED) {
      return Verdict.FAILED;
    }
    if (left == Verdict.UNKNOWN) {
      return right == Verdict.UNKNOWN ? Verdict.TRUE : Verdict.UNKNOWN;
    }
    return right == Verdict.UNKNOWN ? Verdict.FALSE : equalKnown(left, right);
  }

  private static Verdict equalKnown(Value left, Value right) {
    if (left instanceof Verdict truth) {
      return equalTruth(truth, right);
    }
    if (right instanceof Verdict truth) {
      return left instanceof Text text
          ? Verdict.of(Boolean.parseBoolean(text.value()) == (truth == Verdict.TRUE))
          : Verdict.FALSE;
    }
    if (left instanceof Text text && right instanceof Text other) {
      return Verdict.of(text.value().equals(other.value()));
    }
    int sign = Numbers.compare(left, right);
    return sign == Numbers.FAILED ? Verdict.FAILED : Verdict.of(sign == 0);
  }

  /**
   * A boolean can be compared with a string only if the string is the left operand.
   */
  private static Verdict equalTruth(Verdict left, Value right) {
    return switch (right) {
      case Verdict other -> Verdict.of(left == other);
      case Text _ -> Verdict.FAILED;
      case Whole _, Real _ -> Verdict.FALSE;
    };
  }

  private Verdict missing(Missing missing) {
    Value value = value(missing.of());
    return value == Verdict.FAILED ? Verdict.FAILED : Verdict.of(value == Verdict.UNKNOWN);
  }

  private Verdict ordered(Ordered ordered) {
    Value left = value(ordered.left());
    if (left instanceof Verdict missing) {
      return missing;
    }
    Value right = value(ordered.right());
    if (right instanceof Verdict missing) {
      return missing;
    }
    int sign = Numbers.compare(left, right);
    return sign == Numbers.FAILED ? Verdict.FAILED : Verdict.of(ordered.order().holds(sign));
  }

  private Verdict oneOf(OneOf oneOf) {
    return values.of(oneOf.property()) instanceof Text text
        ? Verdict.of(oneOf.texts().contains(text.value()) != oneOf.negated())
        : Verdict.UNKNOWN;
  }

  /**
   * The result is false, even when negated, if the substring is empty or the value is missing.
   */
  private Verdict part(Part part) {
    if (part.text().isEmpty()) {
      return Verdict.FALSE;
    }
    Value value = value(part.of());
    if (value == Verdict.FAILED) {
      return Verdict.FAILED;
    }
    return value instanceof Text text
        ? Verdict.of(part.place().holds(text.value(), part.text()) != part.negated())
        : Verdict.FALSE;
  }
}
