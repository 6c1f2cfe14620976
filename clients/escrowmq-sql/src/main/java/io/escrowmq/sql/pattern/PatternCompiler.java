package io.escrowmq.sql.pattern;

import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNumericLiteral;

/**
 * Compiles a parsed PATTERN. Running jobs store instruction indexes in their state, so a pattern
 * must always compile to the same instructions.
 */
public final class PatternCompiler {
  private static final int MAX_INSTRUCTIONS = 200;

  private final List<PatternProgram.Instruction> instructions = new ArrayList<>();
  private final List<String> variables = new ArrayList<>();
  private final ScriptPosition position;

  private PatternCompiler(ScriptPosition position) {
    this.position = position;
  }

  public static PatternProgram compile(SqlNode pattern) {
    PatternCompiler compiler = new PatternCompiler(ScriptPosition.of(pattern));
    String text = compiler.emit(pattern);
    if (canBeEmpty(pattern)) {
      throw compiler.position.refuse(
          "the pattern can match no rows at all; make one variable mandatory, as in A+ instead of A*");
    }
    return new PatternProgram(
        List.copyOf(compiler.instructions), List.copyOf(compiler.variables), text);
  }

  /**
   * Appends the instructions for one element of the pattern, and returns the element's normalized
   * text.
   */
  private String emit(SqlNode node) {
    if (!(node instanceof SqlCall call)) {
      String name = node.toString();
      if (!variables.contains(name)) {
        variables.add(name);
      }
      instructions.set(reserve(), new PatternProgram.Take(variables.indexOf(name)));
      return name;
    }
    return switch (call.getKind()) {
      case PATTERN_CONCAT -> emit(call.operand(0)) + " " + emit(call.operand(1));
      case PATTERN_ALTER -> alternation(call);
      case PATTERN_QUANTIFIER -> repetition(call);
      default ->
          throw ScriptPosition.of(call)
              .refuse(
                  "PERMUTE and exclusions are not supported; list the alternatives, as in (A B | B A)");
    };
  }

  private String alternation(SqlCall call) {
    int fork = reserve();
    String left = emit(call.operand(0));
    int jump = reserve();
    String right = emit(call.operand(1));
    instructions.set(fork, new PatternProgram.Fork(fork + 1, jump + 1));
    instructions.set(jump, new PatternProgram.Fork(instructions.size(), instructions.size()));
    return "(" + left + " | " + right + ")";
  }

  private String repetition(SqlCall call) {
    SqlNode body = call.operand(0);
    int min = Math.max(0, bound(call, 1));
    int max = bound(call, 2);
    boolean reluctant = call.<SqlLiteral>operand(3).booleanValue();
    checkRepetition(call, min, max);
    String text = "";
    List<Integer> forks = new ArrayList<>();
    for (int i = 0; i < (max < 0 ? min + 1 : max); i++) {
      if (i >= min) {
        forks.add(reserve());
      }
      text = emit(body);
    }
    if (max < 0) {
      instructions.set(reserve(), new PatternProgram.Fork(forks.get(0), forks.get(0)));
    }
    int end = instructions.size();
    forks.forEach(it ->
        instructions.set(
            it,
            reluctant
                ? new PatternProgram.Fork(end, it + 1)
                : new PatternProgram.Fork(it + 1, end)));
    return "(" + text + "){" + min + "," + (max < 0 ? "" : max) + (reluctant ? "}?" : "}");
  }

  private static void checkRepetition(SqlCall call, int min, int max) {
    if (max >= 0 && max < Math.max(1, min)) {
      throw ScriptPosition.of(call)
          .refuse(
              "the upper bound of a repetition must be at least 1, and not below the lower bound");
    }
    if (max != 1 && canBeEmpty(call.operand(0))) {
      throw ScriptPosition.of(call)
          .refuse("the repeated part can be empty; make one of its variables mandatory");
    }
  }

  /** Returns a bound of a repetition, or -1 if it has none. */
  private static int bound(SqlCall call, int operand) {
    String bound = call.<SqlNumericLiteral>operand(operand).toValue();
    if (!bound.matches("-?\\d{1,9}")) {
      throw ScriptPosition.of(call)
          .refuse("the bound of a repetition must be a small whole number");
    }
    return Integer.parseInt(bound);
  }

  private static boolean canBeEmpty(SqlNode node) {
    return node instanceof SqlCall call
        && switch (call.getKind()) {
          case PATTERN_ALTER -> canBeEmpty(call.operand(0)) || canBeEmpty(call.operand(1));
          case PATTERN_QUANTIFIER -> bound(call, 1) <= 0 || canBeEmpty(call.operand(0));
          default -> call.getOperandList().stream().allMatch(PatternCompiler::canBeEmpty);
        };
  }

  private int reserve() {
    if (instructions.size() == MAX_INSTRUCTIONS) {
      throw position.refuse(
          "the pattern has more than "
              + MAX_INSTRUCTIONS
              + " steps once its repetitions are written out; use A+ with a condition on COUNT(A.*)");
    }
    instructions.add(new PatternProgram.Take(0));
    return instructions.size() - 1;
  }
}
