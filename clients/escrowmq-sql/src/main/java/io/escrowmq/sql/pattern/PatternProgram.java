package io.escrowmq.sql.pattern;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A row pattern as a nondeterministic automaton. Execution starts at instruction 0.
 *
 * @param text the pattern in a normal form, for state signatures
 */
public record PatternProgram(List<Instruction> instructions, List<String> variables, String text) {
  /** The instruction index that stands for a complete match. */
  static final int ACCEPT = -1;

  /** One step of the automaton. */
  public sealed interface Instruction {}

  /**
   * Consumes a row that meets the variable's condition, and continues with the next instruction.
   */
  record Take(int variable) implements Instruction {}

  /**
   * Branches without consuming a row. Both branches are followed, and a match through {@code
   * preferred} wins.
   */
  record Fork(int preferred, int other) implements Instruction {}

  int variableAt(int index) {
    return ((Take) instructions.get(index)).variable();
  }

  /**
   * Returns the epsilon closure of an instruction: the indexes of the {@link Take} instructions
   * that can be reached without consuming a row, and {@link #ACCEPT} if the end can be reached. The
   * list is in order of preference.
   */
  List<Integer> closure(int index) {
    List<Integer> found = new ArrayList<>();
    follow(index, new BitSet(), found);
    return found;
  }

  private void follow(int index, BitSet visited, List<Integer> found) {
    if (visited.get(index)) {
      return;
    }
    visited.set(index);
    if (index == instructions.size()) {
      found.add(ACCEPT);
    } else if (instructions.get(index) instanceof Fork fork) {
      follow(fork.preferred(), visited, found);
      follow(fork.other(), visited, found);
    } else {
      found.add(index);
    }
  }

  public boolean canStartWith(int variable) {
    return closure(0).stream().anyMatch(it -> variableAt(it) == variable);
  }

  /**
   * Returns whether, in every possible match, the variable matches at least one row after the
   * match's first row.
   */
  public boolean requiresAfterFirstRow(int variable) {
    Set<Integer> reached = new HashSet<>();
    Deque<Integer> taken = new ArrayDeque<>(closure(0));
    while (!taken.isEmpty()) {
      for (int next : closure(taken.remove() + 1)) {
        if (reached.add(next) && next != ACCEPT && variableAt(next) != variable) {
          taken.add(next);
        }
      }
    }
    return !reached.contains(ACCEPT);
  }
}
