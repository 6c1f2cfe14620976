package io.escrowmq.storage.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks whether a history of calls to one register is linearizable: whether each call can have
 * taken effect atomically between its start and its end. Uses the search of Wing and Gong, with
 * memoization.
 */
final class Linearizability {

  private Linearizability() {}

  /**
   * A call to the register, with the state that it expected and the state that it left.
   *
   * @param ended {@link #UNKNOWN} for a change without a response, which may or may not have taken
   *     effect
   * @param found false if the register was in any other state; then nothing was changed
   */
  record Call(long began, long ended, boolean found, String state, String next) {

    /** The end time of a call without a response, which is later than any other time. */
    static final long UNKNOWN = Long.MAX_VALUE;

    /** Returns a read with the given result. */
    static Call read(long began, long ended, String state) {
      return new Call(began, ended, true, state, state);
    }

    /** A compare-and-set that succeeded, or may have. */
    static Call change(long began, long ended, String state, String next) {
      return new Call(began, ended, true, state, next);
    }

    /** A compare-and-set that was refused. */
    static Call refusal(long began, long ended, String state) {
      return new Call(began, ended, false, state, state);
    }

    private boolean isPossible(String now) {
      return found == state.equals(now);
    }

    private boolean changes() {
      return !state.equals(next);
    }
  }

  /** A state of the search: the calls that have taken effect, and the resulting register value. */
  private record Moment(BitSet happened, String state) {

    Moment after(int number, Call call) {
      BitSet more = (BitSet) happened.clone();
      more.set(number);
      return new Moment(more, call.changes() ? call.next() : state);
    }
  }

  /** Whether some order of the calls explains all of their results. */
  static boolean isGiven(String first, List<Call> history) {
    List<Call> calls = history.stream().sorted(Comparator.comparingLong(Call::began)).toList();
    Set<Moment> seen = new HashSet<>();
    Deque<Moment> open = new ArrayDeque<>();
    open.push(new Moment(new BitSet(), first));
    while (!open.isEmpty()) {
      Moment now = open.pop();
      List<Integer> next = next(calls, now.happened());
      if (next.stream().allMatch(number -> calls.get(number).ended() == Call.UNKNOWN)) {
        return true;
      }
      next.removeIf(number -> !calls.get(number).isPossible(now.state()));
      // A call that changes nothing can be placed immediately, without trying other orders.
      List<Integer> chosen =
          next.stream()
              .filter(number -> !calls.get(number).changes())
              .findFirst()
              .map(List::of)
              .orElse(next);
      for (int number : chosen) {
        Moment after = now.after(number, calls.get(number));
        if (seen.add(after)) {
          open.push(after);
        }
      }
    }
    return false;
  }

  /**
   * Returns the calls that may take effect next: those that began before any remaining call ended.
   */
  private static List<Integer> next(List<Call> calls, BitSet happened) {
    List<Integer> next = new ArrayList<>();
    long end = Call.UNKNOWN;
    for (int number = happened.nextClearBit(0);
        number < calls.size() && calls.get(number).began() <= end;
        number = happened.nextClearBit(number + 1)) {
      end = Math.min(end, calls.get(number).ended());
      next.add(number);
    }
    return next;
  }
}
